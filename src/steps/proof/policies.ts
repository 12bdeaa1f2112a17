import { yamlText } from '../../model/yaml-text.ts';
import { heredoc, type Shell, sh } from '../../shell/sh.ts';
import { kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { enforcesPolicies } from '../network/policies.ts';
import { connect, connected, EXEC_CLUES, fieldOf, PROOF_NAMESPACE, testState } from './probe-pods.ts';

const DOCS = 'https://kubernetes.io/docs/concepts/services-networking/network-policies/';

/** Lets only pods with this label reach the web server. */
function allowOnly(kube: Shell, app: string): Shell {
  const policy = {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'web', namespace: PROOF_NAMESPACE },
    spec: {
      podSelector: { matchLabels: { app: 'web' } },
      ingress: [{ from: [{ podSelector: { matchLabels: { app } } }] }],
    },
  };
  return sh`${kube} apply --server-side --field-manager=landfall -f - ${heredoc(yamlText(policy))}`;
}

/** Tests a NetworkPolicy on a connection that has worked. These steps come after all others that use the web server. */
export function policyTestSteps(scene: Scene): readonly Step[] {
  if (!enforcesPolicies(scene)) return [];
  const kube = kubectl(scene);
  const web = sh`${fieldOf('Pod', 'web', 3)}:80`;
  const shared = {
    see: [DOCS],
    probes: [testState(kube)],
    within: 60,
    awaits: 'the NetworkPolicy to take effect',
  };
  const logs =
    'look at the logs of the network plugin; with flannel: kubectl -n kube-flannel logs daemonset/kube-network-policies';
  return [
    {
      ...shared,
      id: 'proof/policy-denies',
      title: 'Block a connection with a NetworkPolicy',
      why: 'The API server accepts a NetworkPolicy even if nothing enforces it. Only a connection that fails shows that your policies protect anything.',
      read: sh`
        if ${connect(kube, web, 2)}; then echo 'still answers'
        else case $said in TIMEOUT* | REFUSED*) echo blocked ;; *) printf '%s\n' "$said" ;; esac; fi`,
      want: 'blocked',
      make: allowOnly(kube, 'another'),
      clues: [
        {
          match: /^still answers/,
          means:
            'nothing enforces NetworkPolicies on the node of the pod; kube-network-policies needs the kernel module nft_queue',
          try: logs,
        },
        ...EXEC_CLUES,
      ],
    },
    {
      ...shared,
      id: 'proof/policy-allows',
      title: 'Allow the connection with a NetworkPolicy',
      why: 'A policy must recognize the pods that it allows, also on other nodes. Otherwise your first NetworkPolicy would block all connections to its pods.',
      read: connected(kube, web, 1),
      want: 'answers',
      make: allowOnly(kube, 'client'),
      clues: [
        ...EXEC_CLUES,
        {
          match: /^no answer/,
          means:
            'the policy blocks a pod that it allows: its packets may arrive with the address of its node',
          try: logs,
        },
      ],
    },
  ];
}
