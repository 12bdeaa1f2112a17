import type { Breaks } from '../hands.ts';

const OWN = '/etc/kubernetes/landfall';
const BY_ADOPTION = { cannot: 'it differs only when cluster.yaml changes, which settings.test.ts does' };

/** How to break the steps of src/steps/settings. */
export const SETTINGS_BREAKS: Readonly<Record<string, Breaks>> = {
  'secrets/key': {
    cannot: 'without its keys the cluster is lost; a unit test shows that Landfall creates no new one',
  },
  'secrets/active': BY_ADOPTION,
  'secrets/rewritten': BY_ADOPTION,
  'secrets/purged': [{ how: 'the note is gone', by: 'rm /var/lib/landfall/secrets-purged' }],
  'settings/no-trial': [
    {
      how: 'a change was interrupted',
      by: 'install -D -m 600 /etc/kubernetes/manifests/kube-scheduler.yaml /var/lib/landfall/working-manifests/kube-scheduler.yaml',
      alone: 'it writes a manifest that other breaks remove',
    },
  ],
  'settings/audit-policy': [
    { how: 'a line was added', by: `echo '# by hand' >>${OWN}/apiserver/audit-*.yaml` },
  ],
  'settings/existing-namespaces': BY_ADOPTION,
  'settings/pod-security': [
    { how: 'a line was added', by: `echo '# by hand' >>${OWN}/apiserver/admission-*.yaml` },
  ],
  'settings/metrics-guard': [{ how: 'the table is gone', by: 'nft delete table inet landfall-metrics' }],
  'settings/kubelet': [
    {
      how: 'another limit',
      by: `sed -i 's/4096/9999/' ${OWN}/kubelet/50-landfall.conf`,
      alone: 'its restart of kubelet repairs other steps too',
    },
  ],
  'settings/coredns': [{ how: 'the budget is gone', by: 'kube -n kube-system delete pdb landfall-coredns' }],
  'settings/kube-proxy': BY_ADOPTION,
  'settings/kube-apiserver': BY_ADOPTION,
  'settings/kube-controller-manager': BY_ADOPTION,
  'settings/kube-scheduler': BY_ADOPTION,
  'settings/file-modes': [{ how: 'all users can read a key', by: 'chmod 644 /etc/kubernetes/pki/sa.key' }],
  'network/policies': { cannot: 'it is the same check as network/flannel-runs, for another DaemonSet' },
};
