import { API_CLUES, IMAGE_CLUES } from '../base/clues.ts';
import { CONTROL_PLANE_CLUES } from './clues.ts';
import { PREFLIGHT_ERRORS, PREFLIGHT_WARNINGS } from '../kubeadm/clues.ts';
import type { Clue } from '../base/step.ts';

/** Why kubelet stops right after its start, by its own log. */
export const KUBELET_CLUES: readonly Clue[] = [
  ...PREFLIGHT_ERRORS.filter(({ diagnosis }) => diagnosis === 'H19' || diagnosis === 'H22'),
  {
    match: /failed to parse kubelet flag: unknown flag: (?<FLAG>--[\w-]+)/,
    means: 'kubelet is started with the flag FLAG, which this version does not have',
    try: 'grep -rl -e FLAG /var/lib/kubelet/kubeadm-flags.env /etc/default/kubelet /etc/systemd/system/kubelet.service* shows the file; remove the flag from it',
    diagnosis: 'H32',
  },
  {
    match: /unrecognized feature gate: (?<GATE>\w+)/,
    means: 'the feature gate GATE is set, which this version does not have',
    try: 'grep -rl GATE /var/lib/kubelet/config.yaml /etc/kubernetes/manifests shows the file; remove the feature gate from it',
    diagnosis: 'H33',
  },
  {
    match: /failed to load kubelet config file.*no such file/,
    means: 'kubelet has no configuration yet: kubeadm writes it when the host becomes a node',
    try: 'landfall apply',
    isConsequence: true,
  },
  {
    match: /failed to initialize top level QOS containers|Failed to start ContainerManager/,
    means:
      'kubelet and the container runtime use different cgroup drivers, or the host has no cgroups for them',
    try: 'grep cgroupDriver /var/lib/kubelet/config.yaml must say systemd; landfall apply --only runtime checks the runtime',
    diagnosis: 'H50',
  },
];

/**
 * kubeadm has waited for kubelet without success. It prints the address that it asks, http://127.0.0.1:10248, before the first request: that
 * address does not show whether kubelet answers.
 */
export const KUBELET_DOWN: Clue = {
  match: /kubelet is not healthy|failed while waiting for the kubelet to start/,
  means: 'kubelet does not start, or stops again',
  try: 'journalctl -u kubelet -n 50 --no-pager shows why: swap, cgroups, a flag, or the runtime',
  diagnosis: 'H31',
  isConsequence: true,
};

/** What kubeadm init says when it cannot continue, and what it means. */
export const INIT_CLUES: readonly Clue[] = [
  ...PREFLIGHT_ERRORS,
  {
    match: /could not fetch a Kubernetes version|remote version is much newer/,
    means: 'kubeadm looked for the newest version on the internet, because its configuration names none',
    try: 'grep kubernetesVersion /etc/kubernetes/landfall/kubeadm.yaml',
    diagnosis: 'H10',
  },
  ...KUBELET_CLUES,
  ...CONTROL_PLANE_CLUES,
  KUBELET_DOWN,
  {
    match:
      /failed while waiting for the control plane|control plane (component|components).*not (healthy|ready)|kube-(apiserver|controller-manager|scheduler) is not healthy/i,
    means: 'a part of the control plane does not become healthy',
    try: 'crictl ps -a | grep -e apiserver -e etcd; crictl logs ID of the one that exited',
    diagnosis: 'H34',
    isConsequence: true,
  },
  ...IMAGE_CLUES,
  {
    match: /(:6443|\/(healthz|livez|api\/v1)\b).*(no route to host|i\/o timeout)/,
    means:
      'the endpoint of the cluster cannot be reached: its name points elsewhere, or its load balancer does not forward yet',
    try: 'on the node: getent hosts NAME of the endpoint in cluster.yaml',
    diagnosis: 'H35',
  },
  {
    match: /cannot list resource|User "kubernetes-admin" cannot/,
    means:
      'the administrator has no rights in the cluster yet: kubeadm init was interrupted before it granted them',
    try: 'landfall apply; if it stays: kubectl --kubeconfig /etc/kubernetes/super-admin.conf get clusterrolebinding kubeadm:cluster-admins',
    diagnosis: 'H73',
  },
  ...API_CLUES,
  ...PREFLIGHT_WARNINGS,
];
