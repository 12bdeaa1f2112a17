import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

/** One that hangs is to leave a whole run in CI time to end. */
const LONG = 30 * 60_000;

/** Tests that take long, the longest first: whoever starts last is waited for by everybody. */
const BY_LENGTH = [
  'storage',
  'monitoring',
  'settings',
  'https',
  'addons',
  'members',
  // These three have no cluster, so they fit beside the three control planes of `members`.
  'failures',
  'lab',
  'two',
  'upgrade',
  'upgrade-planes',
  'upgrade-faults',
  'upgrade-workers',
  'join',
  'break-cluster',
  'create',
  'released',
  'node-truth',
  'break-host',
  'login',
  'control-planes',
  'virtual-ip',
  'firewall-planes',
  'balance',
  'half-member',
  'recover',
  'endpoint',
  'diagnoses',
  'preflight',
  'own-lines',
  'certificates',
  'history',
  'registries',
  'releases',
  'interrupt',
  'firewall',
  'lost-data',
  'undone',
  'system',
  'plugins',
  'host',
]
  .map((name) => `/test/lab/${name}.test.ts`)
  .concat(
    '/src/steps/access/login.test.ts',
    '/src/steps/list.test.ts',
    '/test/install.test.ts',
    '/test/simulate/simulate.test.ts',
    '/test/transport/habits.test.ts',
  );

/** The lab tests of `npm test`. `npm run test:lab` has them all. */
const THREAD = ['test/lab/create.test.ts'];

/**
 * What CI runs in addition: the lab itself, failures, broken steps, two operators,
 * a `kubeadm init` that was interrupted, a cluster of the released version, an
 * upgrade of Kubernetes, https, monitoring, and three control planes that fail, restart, leave and come back.
 */
const CI = ['members', 'upgrade', 'released', 'lab', 'failures', 'break-cluster', 'two'].map(
  (name) => `test/lab/${name}.test.ts`,
);

/** Tests without a lab that take half a minute or more: they repeat their work many times, wait for timeouts, or build a package. */
const SLOW = [
  'src/run/lease-script.test.ts',
  'src/steps/access/{firewall,login}.test.ts',
  'test/install.test.ts',
  'test/simulate/**/*.test.ts',
  'test/transport/{habits,latency,loss}.test.ts',
];

/** `npm test` leaves them to CI. vitest by itself runs them. */
const exclude = process.env['LANDFALL_TEST_QUICK'] === '1' ? SLOW : [];

const ofLab = (name: string, include: string[], exclude: string[] = []) => ({
  test: { name, include, exclude, testTimeout: LONG, hookTimeout: LONG },
});

class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const place = ({ moduleId }: TestSpecification): number => {
      const found = BY_LENGTH.findIndex((path) => moduleId.endsWith(path));
      return found === -1 ? BY_LENGTH.length : found;
    };
    return (await super.sort(files)).toSorted((a, b) => place(a) - place(b));
  }
}

export default defineConfig({
  test: {
    // Each stage of `npm test` would compile all sources again.
    experimental: { fsModuleCache: true },
    sequence: { sequencer: LongestFirst },
    // What was expected and what came is told whole, also where only the message is kept.
    chaiConfig: { truncateThreshold: 2000 },
    projects: [
      {
        test: {
          name: 'unit',
          include: [
            'src/**/*.test.ts',
            'test/*.test.ts',
            'test/depot/**/*.test.ts',
            'test/simulate/**/*.test.ts',
          ],
          exclude,
          testTimeout: 240_000,
          // A process of its own for each file would take as long as what it tests.
          isolate: false,
        },
      },
      {
        test: {
          name: 'transport',
          include: ['test/transport/**/*.test.ts'],
          exclude,
          testTimeout: 120_000,
          hookTimeout: 120_000,
        },
      },
      ofLab('lab', THREAD),
      ofLab('ci', CI),
      ofLab('far', ['test/lab/**/*.test.ts'], [...THREAD, ...CI]),
    ],
  },
});
