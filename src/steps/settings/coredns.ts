import { chosenSettings, settingsOf } from '../../model/settings.ts';
import { yamlText } from '../../model/yaml-text.ts';
import { heredoc, lines, type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { API_NOT_ANSWERING, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { configuredProbe, DNS_BUDGET } from '../kubeadm/cluster-records.ts';

const selector = { matchLabels: { 'k8s-app': 'kube-dns' } };
const HOSTNAME = 'kubernetes.io/hostname';

/** Only nodes that accept the pods count. So both pods run on one node while there is no other, which an anti-affinity would not allow. */
const CONSTRAINT = {
  maxSkew: 1,
  topologyKey: HOSTNAME,
  whenUnsatisfiable: 'DoNotSchedule',
  nodeTaintsPolicy: 'Honor',
  labelSelector: selector,
  matchLabelKeys: ['pod-template-hash'],
};

const patch = (isSpread: boolean): string =>
  JSON.stringify({
    spec: { template: { spec: { topologySpreadConstraints: isSpread ? [CONSTRAINT] : null } } },
  });

const BUDGET = {
  apiVersion: 'policy/v1',
  kind: 'PodDisruptionBudget',
  metadata: { name: DNS_BUDGET },
  spec: { maxUnavailable: 1, unhealthyPodEvictionPolicy: 'AlwaysAllow', selector },
};

/** Sets `$patches` to a folder for `kubeadm upgrade`, which replaces the Deployment of CoreDNS and keeps only its number of pods. */
export function dnsPatches(scene: Scene): Shell {
  return lines(
    sh`patches=$(mktemp -d "\${tmp:-/run}/patches.XXXXXX")`,
    ...(settingsOf(scene, 'coredns').spread
      ? [sh`echo ${patch(true)} >"$patches/corednsdeployment+merge.json"`]
      : []),
  );
}

/** On the seat. In a new cluster this comes before the network plugin, while no pod of CoreDNS has started. */
export function coreDnsSteps(scene: Scene): readonly Step[] {
  const { spread, replicas } = chosenSettings(scene, 'coredns');
  if (spread === undefined && replicas === undefined) return [];
  const kube = sh`${kubectl(scene)} -n kube-system`;
  const answer = spread === true ? 'yes' : 'no';
  const wanted = {
    ...(replicas !== undefined && { replicas }),
    ...(spread !== undefined && { 'on different nodes': answer, 'disruption budget': answer }),
  };
  const budget =
    spread === true
      ? sh`${kube} apply --server-side --field-manager=landfall --force-conflicts -f - ${heredoc(yamlText(BUDGET))}`
      : sh`${kube} delete poddisruptionbudget ${DNS_BUDGET} --ignore-not-found`;
  return [
    {
      id: 'settings/coredns',
      title: 'Set where CoreDNS runs',
      why: 'By default, all pods of CoreDNS may run on one node, and a drain may stop them together. No pod can resolve names until they are back.',
      see: ['https://kubernetes.io/docs/concepts/scheduling-eviction/topology-spread-constraints/'],
      after: ['control-plane/api-ready'],
      probes: [configuredProbe(scene)],
      read: sh`
        probe configured | awk -F '|' -v key=${HOSTNAME} '$1 == "dns" {
          print "replicas: " $2; print "on different nodes: " (index($3, key) ? "yes" : "no"); print "disruption budget: " ($4 == "" ? "no" : "yes")
        }' | grep -E ${`^(${Object.keys(wanted).join('|')})`} || echo ${API_NOT_ANSWERING}`,
      want: Object.entries(wanted)
        .map(([name, value]) => `${name}: ${value}`)
        .join('\n'),
      make: lines(
        ...(spread === undefined
          ? []
          : [sh`${kube} patch deployment coredns --type=merge -p ${patch(spread)}`, budget]),
        ...(replicas === undefined ? [] : [sh`${kube} scale deployment coredns --replicas=${replicas}`]),
      ),
      clues: API_CLUES,
    },
  ];
}
