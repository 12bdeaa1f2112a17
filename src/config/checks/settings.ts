import { parseCidr } from '../../model/network.ts';
import type { Problem } from '../../model/problem.ts';
import { keyProblem, valueProblem } from '../form/page.ts';
import { pathName } from '../schema/fields.ts';
import { type Path, treeAt } from '../text/tree.ts';
import { type Draft, isWritten, listPaths, nodePaths, textAt, valueAt } from './draft.ts';
import { RESERVED, type Reserved } from './reserved-settings.ts';

/** Checks that the settings of the components contradict no other field, and do not break the cluster. */
export function checkSettings(draft: Draft): readonly Problem[] {
  const kubelets = [[], ...nodePaths(draft)].map((path) => [...path, 'kubelet']);
  return [
    ...(['apiServer', 'controllerManager', 'scheduler'] as const).flatMap((name) =>
      reserved(draft, [name, 'args'], RESERVED[name]),
    ),
    ...kubelets.flatMap((path) => reserved(draft, [...path, 'config'], RESERVED.kubelet)),
    ...reserved(draft, ['kubeProxy', 'config'], RESERVED.kubeProxy),
    ...reserved(
      draft,
      ['apiServer', 'args'],
      textAt(draft, ['apiServer', 'anonymous']) === 'health' ? [OWN_AUTHENTICATION] : [],
    ),
    ...kubelets.flatMap((path) => tooFewPids(draft, [...path, 'podPids'])),
    ...listPaths(draft, ['metrics', 'from']).flatMap((path) => invalidNetwork(draft, path)),
    ...withoutEffect(draft),
  ];
}

const OWN_AUTHENTICATION: Reserved = {
  names: 'authentication-config|oidc-.*',
  why: 'apiServer.anonymous: health writes an authentication file, and the API server accepts no other source of these settings',
};

function reserved(draft: Draft, section: Path, rules: readonly Reserved[]): readonly Problem[] {
  const tree = treeAt(draft.page.tree, section);
  if (tree?.is !== 'map') return [];
  return [...tree.entries.keys()].flatMap((key) => {
    const path = [...section, key];
    const rule = rules.find(({ names }) => new RegExp(`^(${names})$`).test(key));
    if (rule === undefined || rule.unless?.(valueAt(draft, path)) === true) return [];
    const parts =
      'field' in rule
        ? {
            code: 'settings/has-field',
            summary: `${pathName(path)} has a field of its own`,
            why: 'the two values could contradict each other',
            try: `remove it, and set ${rule.field}`,
          }
        : {
            code: 'settings/breaks',
            summary: `${pathName(path)} cannot be set${rule.unless === undefined ? '' : ' to this value'}`,
            why: rule.why,
            try: 'remove it',
          };
    return [keyProblem(draft.page, path, parts)];
  });
}

function tooFewPids(draft: Draft, path: Path): readonly Problem[] {
  const limit = valueAt(draft, path);
  if (typeof limit !== 'number' || limit === -1 || limit >= 256) return [];
  return [
    valueProblem(draft.page, path, {
      code: 'settings/breaks',
      summary: `${pathName(path)} is less than 256`,
      why: 'the limit also applies to the threads of the control plane and the network plugin',
      try: 'podPids: 4096   or, for no limit: podPids: -1',
    }),
  ];
}

function invalidNetwork(draft: Draft, path: Path): readonly Problem[] {
  const text = textAt(draft, path);
  if (text === undefined || typeof parseCidr(text) !== 'string') return [];
  return [
    valueProblem(draft.page, path, {
      code: 'settings/network',
      summary: `${text} is not a network`,
      why: 'a network is written with its first address',
      try: 'for a single host, write its address and /32',
    }),
  ];
}

function withoutEffect(draft: Draft): readonly Problem[] {
  const problem = (path: Path, why: string): Problem =>
    keyProblem(draft.page, path, {
      code: 'settings/no-effect',
      summary: `${pathName(path)} would have no effect`,
      why,
      try: 'remove it',
    });
  const plugin = textAt(draft, ['network', 'plugin']);
  const isIgnored = textAt(draft, ['network', 'policies']) === 'ignore';
  return [
    ...(isIgnored && (plugin === 'calico' || plugin === 'cilium')
      ? [problem(['network', 'policies'], `${plugin} always enforces NetworkPolicies`)]
      : []),
    ...(plugin === 'none' && isWritten(draft, ['network', 'policies'])
      ? [problem(['network', 'policies'], 'your own network plugin decides about NetworkPolicies')]
      : []),
    ...(textAt(draft, ['network', 'kubeProxy']) === 'replace' && isWritten(draft, ['kubeProxy'])
      ? [problem(['kubeProxy'], 'Cilium replaces kube-proxy in this cluster')]
      : []),
  ];
}
