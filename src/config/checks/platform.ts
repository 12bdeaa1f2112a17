import { overlap, parseRange, specialUse, toAddress } from '../../model/network.ts';
import { ADDON_NAMES } from '../../model/platform.ts';
import type { Problem } from '../../model/problem.ts';
import { valueProblem } from '../form/page.ts';
import { NETWORK_DEFAULTS } from '../schema/network-defaults.ts';
import { treeAt } from '../text/tree.ts';
import { type Draft, isWritten, listPaths, nodeAddresses, nodeTitle, textAt } from './draft.ts';
import { checkStorage } from './storage.ts';

/** Checks that the parts of the section `platform` fit together, and that its addresses are free. */
export function checkPlatform(draft: Draft): readonly Problem[] {
  return isWritten(draft, ['platform'])
    ? [
        ...checkPool(draft),
        ...checkNeeds(draft),
        ...checkStorage(draft),
        ...checkSecretSources(draft),
        ...checkChartNames(draft),
      ]
    : [];
}

/** The addresses and networks that the rest of cluster.yaml uses. */
function usedAddresses(draft: Draft): readonly (readonly [what: string, text: string | undefined])[] {
  return [
    ...nodeAddresses(draft).map(
      ({ node, address }) => [`the address of ${nodeTitle(draft, node)}`, address] as const,
    ),
    ['endpoint.virtualIP', textAt(draft, ['endpoint', 'virtualIP'])],
    ['endpoint.address', textAt(draft, ['endpoint', 'address'])?.split(':')[0]],
    ['network.pods', textAt(draft, ['network', 'pods']) ?? NETWORK_DEFAULTS.pods],
    ['network.services', textAt(draft, ['network', 'services']) ?? NETWORK_DEFAULTS.services],
  ];
}

function checkPool(draft: Draft): readonly Problem[] {
  const used = [...usedAddresses(draft)];
  return listPaths(draft, ['platform', 'loadBalancer', 'addresses']).flatMap((path) => {
    const text = textAt(draft, path);
    if (text === undefined) return [];
    const range = parseRange(text);
    if (
      range === undefined ||
      [range.first, range.last].some((end) => specialUse(toAddress(end)) !== undefined)
    )
      return valueProblem(draft.page, path, {
        code: 'platform/range',
        summary: `${text} is not a range of addresses that machines can have`,
        why: 'a range has two complete addresses, the lower one first',
        try: 'write it like 10.0.0.240-10.0.0.250 or 10.0.0.240/28',
      });
    const taken = used.find(([, other = '']) => {
      const parsed = parseRange(other);
      return parsed !== undefined && overlap(range, parsed);
    });
    used.push(['an earlier range', text]);
    if (taken === undefined) return [];
    return valueProblem(draft.page, path, {
      code: 'platform/overlap',
      summary: `the address pool overlaps ${taken[0]}, ${taken[1]}`,
      why: 'a Service would get an address that is in use, and take its connections',
      try: 'choose addresses that no machine uses and that DHCP does not assign',
    });
  });
}

function checkNeeds(draft: Draft): readonly Problem[] {
  const has = (field: string): boolean => isWritten(draft, ['platform', ...field.split('.')]);
  const at = (field: string, summary: string, why: string, remedy: string): Problem =>
    valueProblem(draft.page, ['platform', ...field.split('.')], {
      code: 'platform/incomplete',
      summary,
      why,
      try: remedy,
    });
  const problems: Problem[] = [];
  if (has('https') && !has('loadBalancer'))
    problems.push(
      at(
        'https',
        'platform.https needs platform.loadBalancer',
        'without it, no request reaches Traefik',
        'add loadBalancer: { addresses: [10.0.0.240-10.0.0.250] } with free addresses, or loadBalancer: hostNetwork',
      ),
    );
  if (has('https.acme') && !has('https.email'))
    problems.push(
      at(
        'https.acme',
        'platform.https.acme needs platform.https.email',
        'without an e-mail address, a CA of the cluster signs the certificates',
        'add email, or remove acme',
      ),
    );
  if (has('monitoring') && textAt(draft, ['metrics', 'listen']) === 'localhost')
    problems.push(
      at(
        'monitoring',
        'platform.monitoring needs metrics.listen: cluster',
        'with localhost, Prometheus cannot reach etcd, kube-proxy, the scheduler and the controller manager',
        'remove metrics.listen',
      ),
    );
  if (has('addons.gateway-api.values'))
    problems.push(
      at(
        'addons.gateway-api.values',
        'gateway-api takes no values',
        'it is a manifest, not a chart',
        'remove values',
      ),
    );
  return problems;
}

function checkSecretSources(draft: Draft): readonly Problem[] {
  return ['webhook', 'slack', 'pagerduty', 'telegram.token', 'email.password', 'heartbeat'].flatMap(
    (field) => {
      const path = ['platform', 'monitoring', 'alerts', ...field.split('.')];
      const given = ['file', 'variable'].filter((key) => isWritten(draft, [...path, key]));
      if (treeAt(draft.page.tree, path)?.is !== 'map' || given.length === 1) return [];
      return valueProblem(draft.page, path, {
        code: 'alerts/secret-source',
        summary: `${path.join('.')} needs either file or variable`,
        why: 'Landfall reads the secret from one place',
        try: 'write { file: PATH } or { variable: NAME }',
      });
    },
  );
}

/** The limit of Helm for the name of a release. */
const LONGEST_NAME = 53;

function checkChartNames(draft: Draft): readonly Problem[] {
  const taken = new Set<string>([
    // Before platform.monitoring existed, users listed its chart themselves.
    ...ADDON_NAMES.filter((name) => name !== 'kube-prometheus-stack'),
    'metallb-pool',
    'https',
    'https-certificate',
    'manifests',
    'shared',
    'ceph-status',
    'lvm-class',
    ...(isWritten(draft, ['platform', 'monitoring']) ? ['kube-prometheus-stack', 'alert-rules'] : []),
    ...(isWritten(draft, ['platform', 'logging']) ? ['logging'] : []),
  ]);
  return listPaths(draft, ['platform', 'charts']).flatMap((chart) => {
    const name = textAt(draft, [...chart, 'name']);
    if (name === undefined) return [];
    const isTaken = taken.has(name);
    taken.add(name);
    if (!isTaken && name.length <= LONGEST_NAME) return [];
    return valueProblem(draft.page, [...chart, 'name'], {
      code: 'platform/chart-name',
      summary: isTaken
        ? `the name ${name} is already in use`
        : `the name has more than ${LONGEST_NAME} characters`,
      why: isTaken
        ? 'Landfall finds the objects of each chart and add-on by its name'
        : 'Helm accepts no longer name',
      try: `choose another name, and add chart: ${name}`,
    });
  });
}
