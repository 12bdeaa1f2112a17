import { readdirSync } from 'node:fs';

/**
 * The linter's rules, and who may import whom. Rooms take from rooms named before them, never from one named after them:
 * docs/architecture.md says what each holds.
 */

/** The folders of src, each with those it may take from. */
const FOLDERS = {
  model: [],
  shell: ['model'],
  files: ['model'],
  steps: ['model', 'shell'],
  addons: ['model', 'shell', 'steps'],
  plan: ['model', 'shell', 'steps'],
  ssh: ['model', 'shell', 'files'],
  config: ['model', 'files'],
  run: ['model', 'shell', 'steps', 'addons', 'plan', 'ssh', 'files'],
  report: ['model', 'shell', 'steps', 'plan', 'run'],
  lab: ['model', 'shell', 'files'],
  cli: ['model', 'shell', 'files', 'steps', 'addons', 'plan', 'ssh', 'config', 'run', 'report', 'lab'],
};

/** These do no I/O: they import nothing of Node.js. */
const PURE = ['model', 'shell', 'steps', 'addons', 'plan', 'report'];

/** The rooms of a folder, from the lowest to the highest. Files beside the rooms are above all of them. */
const ROOMS = {
  steps: [
    'base',
    'kinds',
    'os',
    'runtime',
    'access',
    'host',
    'kubeadm',
    'endpoint',
    'etcd',
    'control-plane',
    'network',
    'releases',
    'storage',
    'members',
    'settings',
    'recover',
    'proof',
    'upgrade',
    'preflight',
    'defaults',
  ],
  config: ['text', 'schema', 'form', 'checks', 'lock', 'edit'],
  cli: ['base', 'terminal', 'arguments', 'files', 'hosts', 'change', 'interview', 'commands', 'definitions'],
};

const folderRule = (folder, also = []) => {
  const closed = Object.keys(FOLDERS).filter((name) => name !== folder && ![...FOLDERS[folder], ...also].includes(name));
  const allowed = FOLDERS[folder].join(', ') || 'none of its neighbors';
  return [
    ...(closed.length === 0
      ? []
      : [{ regex: `^(\\.\\./)+(${closed.join('|')})/`, message: `src/${folder} may import: ${allowed}` }]),
    ...(PURE.includes(folder) ? [{ regex: '^node:', message: `src/${folder} does no I/O` }] : []),
    ...(folder === 'report'
      ? [{ group: ['../run/*', '!../run/event.ts'], message: 'src/report knows of runs only their events' }]
      : []),
  ];
};

const restricted = (files, patterns) => ({
  files,
  rules: { 'no-restricted-imports': ['error', { patterns }] },
});

const roomRules = Object.entries(ROOMS).flatMap(([folder, rooms]) => {
  const there = readdirSync(new URL(`src/${folder}/`, import.meta.url), { withFileTypes: true });
  const unnamed = there.filter((it) => it.isDirectory() && !it.name.startsWith('__') && !rooms.includes(it.name));
  if (unnamed.length > 0) throw new Error(`oxlint.config.js does not place src/${folder}/${unnamed[0].name}`);
  return rooms.flatMap((room, place) => {
    const above = (up) => ({
      regex: `^${up}(${[...rooms.slice(place + 1), '[^/]+\\.ts$'].join('|')})`,
      message: `src/${folder}/${room} may import rooms below it: ${rooms.slice(0, place).join(', ') || 'none'}`,
    });
    return [
      restricted([`src/${folder}/${room}/*.ts`], [...folderRule(folder), above('\\.\\./')]),
      restricted([`src/${folder}/${room}/*/*.ts`], [...folderRule(folder), above('\\.\\./\\.\\./')]),
    ];
  });
});

export default {
  plugins: ['typescript', 'import', 'unicorn', 'oxc'],
  categories: { correctness: 'error', suspicious: 'error' },
  rules: {
    'typescript/no-explicit-any': 'error',
    'typescript/no-floating-promises': 'error',
    'typescript/no-misused-promises': 'error',
    'import/no-cycle': 'error',
    'import/no-default-export': 'error',
    'no-console': 'off',
    'typescript/consistent-return': 'off',
    'typescript/no-unsafe-type-assertion': 'off',
    'typescript/restrict-template-expressions': 'off',
    'no-control-regex': 'off',
    'import/no-named-as-default-member': 'off',
    'no-unmodified-loop-condition': 'off',
    'typescript/require-array-sort-compare': 'off',
    'no-shadow': 'off',
    'no-underscore-dangle': 'off',
    'no-await-in-loop': 'off',
    'import/no-unassigned-import': 'off',
    'unicorn/no-array-sort': 'off',
    'unicorn/no-array-reverse': 'off',
    'unicorn/consistent-function-scoping': 'off',
    'typescript/no-misused-spread': 'off',
    'unicorn/no-useless-spread': 'off',
    'typescript/no-unnecessary-template-expression': 'off',
    'typescript/no-useless-default-assignment': 'off',
    'typescript/no-unnecessary-type-assertion': 'off',
    'typescript/no-base-to-string': 'off',
  },
  overrides: [
    ...Object.keys(FOLDERS).map((folder) => restricted([`src/${folder}/**/*.ts`], folderRule(folder))),
    ...roomRules,
    // The table of contents is above the add-ons.
    restricted(['src/steps/phases.ts'], folderRule('steps', ['addons'])),
    {
      files: ['src/**/*.test.ts', '*.config.{js,ts}', 'test/**/*.ts', 'bench/**/*.ts'],
      rules: { 'no-restricted-imports': 'off', 'import/no-default-export': 'off' },
    },
  ],
};
