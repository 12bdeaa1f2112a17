import { STORAGE_CLASSES, storageClasses, usesCeph } from '../../model/storage.ts';
import { upgradePolicy } from '../../model/upgrade.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { answeringNodes, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Clue, Step } from '../base/step.ts';
import { type KubernetesObject, SERVER_SIDE } from '../kinds/manifest.ts';
import { healthyStep } from '../storage/health.ts';
import { ACCOUNT, PROOF_NAMESPACE, PULL_CLUES, WEB_IMAGE } from './probe-pods.ts';

const WRITE =
  'for volume in /volumes/*; do cd $volume; head -c 1M /dev/urandom >data; sha256sum data >sum; sync data sum .; done';
const READ = 'for volume in /volumes/*; do cd $volume; sha256sum -c sum; done';

function claim(name: string): KubernetesObject {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name, namespace: PROOF_NAMESPACE },
    spec: {
      storageClassName: name,
      accessModes: [name === STORAGE_CLASSES.shared ? 'ReadWriteMany' : 'ReadWriteOnce'],
      resources: { requests: { storage: '64Mi' } },
    },
  };
}

function pod(
  name: string,
  script: string,
  claims: readonly string[],
  affinity: object = {},
): KubernetesObject {
  const volumeMounts = claims.map((one) => ({ name: one, mountPath: `/volumes/${one}` }));
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: PROOF_NAMESPACE },
    spec: {
      serviceAccountName: ACCOUNT,
      automountServiceAccountToken: false,
      restartPolicy: 'Never',
      affinity,
      containers: [
        {
          name,
          image: WEB_IMAGE,
          command: ['sh', '-ec', script],
          volumeMounts,
          terminationMessagePolicy: 'FallbackToLogsOnError',
        },
      ],
      volumes: claims.map((one) => ({ name: one, persistentVolumeClaim: { claimName: one } })),
    },
  };
}

/** The shell puts the node of the writer in the place of WRITER. */
const ELSEWHERE = {
  nodeAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: {
      nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'NotIn', values: ['WRITER'] }] }],
    },
  },
};

const CLUES: readonly Clue[] = [
  {
    match: /^Failed /,
    means: 'the volume was mounted, but the data could not be written or read back',
    try: 'landfall status shows whether the storage is full or damaged',
  },
  {
    match: /^(FailedMount|FailedAttachVolume): /,
    means: 'the node cannot mount the volume',
    try: 'check that the pod of the CSI driver runs on that node; dmesg there shows errors of the kernel',
  },
  {
    match: /^(ExternalProvisioning|ProvisioningFailed): /,
    means: 'no volume was created for the claim',
    try: 'landfall status; kubectl get pods -A shows whether the provisioner runs',
  },
  ...PULL_CLUES,
  ...API_CLUES,
];

/** Prints `done` if a pod has succeeded. Otherwise its state, and the last event of the pod and of each claim. */
function outcome(kube: Shell, name: string, done: string): Shell {
  return sh`
    state=$(${kube} get pod ${name} --ignore-not-found -o jsonpath='{.status.phase} {.status.containerStatuses[0].state.terminated.message}')
    case $state in
      Succeeded*) echo ${done} ;;
      '') echo 'no pod' ;;
      *)
        printf '%s\n' "$state"
        ${kube} get events --sort-by .lastTimestamp -o jsonpath='{range .items[*]}{.involvedObject.kind}/{.involvedObject.name} {.reason}: {.message}{"\n"}{end}' |
          awk -v pod=${`Pod/${name}`} '$1 == pod || /^PersistentVolumeClaim/ { last[$1] = substr($0, length($1) + 2) } END { for (one in last) print last[one] }' ;;
    esac`;
}

/** A pod writes to a volume of each class, and another pod reads it: on another node, if the storage and the nodes allow that. */
export function volumeTestSteps(scene: Scene): readonly Step[] {
  const classes = storageClasses(scene.cluster);
  if (classes.length === 0) return [];
  const kube = sh`${kubectl(scene)} -n ${PROOF_NAMESPACE}`;
  const isCeph = usesCeph(scene.cluster);
  const moves =
    isCeph &&
    answeringNodes(scene).filter(({ workloads, taints = [] }) => workloads && taints.length === 0).length > 1;
  const print = (objects: readonly KubernetesObject[]): Shell =>
    sh`printf '%s\n' ${objects.map((one) => JSON.stringify(one))}`;
  const common = {
    see: ['https://kubernetes.io/docs/concepts/storage/persistent-volumes/'],
    within: 600,
    awaits: 'the pod to get its volumes',
    clues: CLUES,
  };
  return [
    {
      ...common,
      id: 'proof/volume-written',
      title: `Write to ${classes.length > 1 ? 'a volume of each class' : 'a volume'}`,
      why: 'A claim needs a provisioner, free space, and a driver on the node. If one is missing, your pods stay Pending.',
      read: outcome(kube, 'writer', 'written'),
      want: 'written',
      make: sh`${print([...classes.map(claim), pod('writer', WRITE, classes)])} | ${kube} apply ${SERVER_SIDE} -f -`,
    },
    {
      ...common,
      id: 'proof/volume-read',
      title: `Read it ${moves ? 'on another node' : 'in another pod'}`,
      why: 'The data must outlast its pod. With Ceph it must also follow the pod to another node, as it has to after a drain.',
      after: ['proof/volume-written'],
      read: outcome(kube, 'reader', 'same checksum'),
      want: 'same checksum',
      make: sh`
        writer=$(${kube} get pod writer -o jsonpath='{.spec.nodeName}')
        ${print([pod('reader', READ, classes, moves ? ELSEWHERE : {})])} | sed "s/WRITER/$writer/" | ${kube} apply ${SERVER_SIDE} -f -`,
    },
    ...(isCeph && scene.away === undefined && !upgradePolicy(scene.cluster).ignore.includes('storage')
      ? [
          healthyStep(scene, {
            id: 'proof/ceph',
            why: 'Volumes also work while a copy is missing. Only the next failure would show it.',
          }),
        ]
      : []),
  ];
}
