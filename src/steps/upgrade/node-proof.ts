import { yamlStream, yamlText } from '../../model/yaml-text.ts';
import { heredoc, type Shell, sh } from '../../shell/sh.ts';
import { API_RETRY } from '../base/api-retry.ts';
import { API_CLUES } from '../base/clues.ts';
import { kubeadmImages } from '../base/kubeadm-images.ts';
import { apiProbe, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { MANIFEST_FOLDER } from '../etcd/local.ts';
import type { KubernetesObject } from '../kinds/manifest.ts';
import { testedNote } from '../kinds/node-ready.ts';
import { PROOF_NAMESPACE, SERVICES, TEST_NAMESPACE } from '../proof/probe-pods.ts';

const NAME = 'upgraded-node';
const PORT = 1053;

/** A Service that leads only to a pod on the same node. */
const OBJECTS: readonly KubernetesObject[] = [
  TEST_NAMESPACE,
  {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: NAME, namespace: PROOF_NAMESPACE },
    spec: { selector: { app: NAME }, ports: [{ port: PORT }], internalTrafficPolicy: 'Local' },
  },
];

/** The namespace of an earlier test may still be terminating, and then accepts no new objects. */
function createService(scene: Scene): Shell {
  const kube = kubectl(scene);
  return sh`
    tries=0
    while [ "$(${namespacePhase(scene)})" = Terminating ] && [ "$tries" -lt 120 ]; do tries=$((tries + 1)); sleep 1; done
    ${kube} apply --server-side --field-manager=landfall --force-conflicts -f - ${heredoc(yamlStream(OBJECTS))}`;
}

const namespacePhase = (scene: Scene): Shell =>
  sh`${kubectl(scene)} get namespace ${PROOF_NAMESPACE} --ignore-not-found -o 'jsonpath={.status.phase}'`;

/** The Service through which a pod on each worker must answer. Workers may not create it; control planes do it themselves. */
export function testServiceStep(scene: Scene): Step {
  return {
    id: 'upgrade/test-service',
    title: 'Create a Service to test each worker',
    why: 'A node can report that it is Ready while its pods cannot be reached. So after its restart, a pod on the node must answer through this Service. It is deleted at the end.',
    see: [SERVICES],
    probes: [apiProbe(scene)],
    read: sh`
      if [ "$(probe api)" = ok ] && [ "$(${namespacePhase(scene)})" = Active ] && ${kubectl(scene)} -n ${PROOF_NAMESPACE} get service ${NAME} >/dev/null 2>&1
      then echo exists; else echo missing; fi`,
    want: 'exists',
    make: createService(scene),
    clues: API_CLUES,
  };
}

/** A new pod on this node answers through the Service. kubelet starts it from a manifest, because no other pods may start here yet. */
export function answersStep(
  scene: Scene,
  { note, ...about }: Pick<Step, 'id' | 'after'> & { readonly note: string },
): Step {
  const pod = yamlText({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: NAME, namespace: PROOF_NAMESPACE, labels: { app: NAME } },
    spec: {
      containers: [
        {
          name: NAME,
          image: 'IMAGE',
          args: [`-dns.port=${PORT}`],
          readinessProbe: { tcpSocket: { port: PORT }, periodSeconds: 1 },
        },
      ],
    },
  });
  const path = `${MANIFEST_FOLDER}/${NAME}.yaml`;
  return {
    ...about,
    title: 'Test the node with a pod',
    why: 'A node can report that it is Ready while its pods cannot be reached. So a pod on this node must answer through a Service before your own pods come back, and before the next node is drained. The pod is CoreDNS, whose image every node has.',
    see: [SERVICES],
    ...API_RETRY,
    read: sh`if [ -e ${note} ] && ! [ -e ${testedNote(note)} ]; then echo 'not tested yet'; else echo answers; fi`,
    want: 'answers',
    make: sh`
      ${scene.node.role === 'worker' ? sh`:` : createService(scene)}
      address=$(${kubectl(scene)} -n ${PROOF_NAMESPACE} get service ${NAME} -o 'jsonpath={.spec.clusterIP}')
      image=$(${kubeadmImages(scene).run} | grep /coredns:)
      sed "s#IMAGE#$image#" >/run/${NAME}.yaml ${heredoc(pod)}
      cp /run/${NAME}.yaml ${path}
      tries=0
      until timeout 2 bash -c ": </dev/tcp/$address/${PORT}" 2>/dev/null; do
        tries=$((tries + 1))
        if [ "$tries" -ge 90 ]; then
          rm -f ${path}
          echo "no pod on this node answers at $address"
          crictl ps -a --name ${`^${NAME}$`}
          exit 1
        fi
        sleep 1
      done
      rm -f ${path} /run/${NAME}.yaml
      : >${testedNote(note)}
      sync -f ${MANIFEST_FOLDER}`,
    undo: sh`rm -f ${path}`,
    clues: [
      {
        match: /^no pod on this node answers/,
        means:
          'the node runs pods, but they cannot be reached through a Service: kube-proxy or the network plugin does not work here',
        try: 'on the node: crictl ps -a; journalctl -u kubelet -n 50; then run the same command again. The node stays cordoned until then',
        diagnosis: 'H44',
      },
      ...API_CLUES,
    ],
  };
}
