import type { Cluster } from '../../model/cluster.ts';
import type { UpstreamFields } from '../../model/settings.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { AUDIT_FOLDER } from '../../steps/base/places.ts';
import type { KubernetesObject } from '../../steps/kinds/manifest.ts';
import { CONTAINER_RUNTIMES } from '../../steps/runtime/runtimes.ts';
import { LOGIN, PAGES } from '../pages.ts';
import { placementOf } from '../placement.ts';
import { FIELDS } from './query.ts';
import { confined, NAMESPACE, PASSWORD, VICTORIA_LOGS_VERSION, workload } from './workload.ts';

/* vlagent reads the logs of containers, and files. Small containers print the journal and the events, so that it collects those too. */

const RBAC = 'rbac.authorization.k8s.io';

/** How far the collector has read, and what it could not send yet. reset deletes it together with the folder of kubelet. */
const STATE = { path: '/var/lib/kubelet/landfall-logs', type: 'DirectoryOrCreate' };
const STATE_MOUNT = { name: 'state', mountPath: '/state' };

function account(name: string, resources: readonly string[]): readonly KubernetesObject[] {
  const metadata = { name: `${NAMESPACE}-${name}` };
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name, namespace: NAMESPACE } },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'ClusterRole',
      metadata,
      rules: [{ apiGroups: [''], resources, verbs: ['get', 'list', 'watch'] }],
    },
    {
      apiVersion: `${RBAC}/v1`,
      kind: 'ClusterRoleBinding',
      metadata,
      roleRef: { apiGroup: RBAC, kind: 'ClusterRole', ...metadata },
      subjects: [{ kind: 'ServiceAccount', name, namespace: NAMESPACE }],
    },
  ];
}

const hostMount = (name: string, mountPath: string): UpstreamFields => ({ name, mountPath, readOnly: true });

/** A container that repeats a script. It stops at once when its pod is deleted. */
function looping(name: string, script: Shell, volumeMounts: readonly UpstreamFields[]): UpstreamFields {
  const loop = sh`
    trap exit TERM
    while :; do
      ${script}
      sleep 10
    done &
    wait`;
  return {
    name,
    image: 'docker.io/library/busybox:1.37.0',
    command: ['sh', '-c', loop.text],
    volumeMounts,
    ...confined('5m', [16, 256]),
  };
}

/** Prints new lines of systemd units as JSON. Only the journalctl of the host can read every version of its journal. */
function journal(name: string, units: readonly string[]): UpstreamFields {
  const cursor = `${STATE_MOUNT.mountPath}/${name}.cursor`;
  const script = sh`
    set -- /host/usr/lib/*-linux-gnu/ld-linux*.so.*
    first=; [ -s ${cursor} ] || first=--since=-1h
    "$1" --library-path "\${1%/*}:\${1%/*}/systemd:/host/usr/lib/systemd" /host/usr/bin/journalctl --merge --quiet --all --utc --no-hostname \
      --output short-iso-precise --cursor-file ${cursor} $first ${units.map((unit) => `--unit=${unit}`)} |
      sed -e 's/[\\"]/\\&/g' -e 's/[[:cntrl:]]/ /g' -e 's/^\([0-9T:.-]*\)+[0:]* [^ ]* \(.*\)/{"time":"\1Z","message":"\2"}/'`;
  return looping(name, script, [
    hostMount('programs', '/host/usr'),
    hostMount('logs', '/var/log'),
    hostMount('journal', '/run/log'),
    STATE_MOUNT,
  ]);
}

function agent(): UpstreamFields {
  const { service, port } = PAGES.logs;
  const audit = { [FIELDS.namespace]: NAMESPACE, [FIELDS.container]: 'audit', [FIELDS.node]: '$(NODE)' };
  return {
    name: 'vlagent',
    image: `docker.io/victoriametrics/vlagent:${VICTORIA_LOGS_VERSION}`,
    args: [
      // Without a password, it accepts lines from every pod.
      `-httpAuth.username=${LOGIN.user}`,
      `-httpAuth.password=file://${PASSWORD.file}`,
      `-tmpDataPath=${STATE_MOUNT.mountPath}`,
      `-remoteWrite.url=http://${service}:${port}/insert/native`,
      `-remoteWrite.basicAuth.username=${LOGIN.user}`,
      `-remoteWrite.basicAuth.passwordFile=${PASSWORD.file}`,
      '-remoteWrite.maxDiskUsagePerURL=1GiB',
      '-kubernetesCollector',
      '-kubernetesCollector.msgField=message,msg,log,object.message',
      '-kubernetesCollector.timeField=time,timestamp,ts,object.lastTimestamp,object.series.lastObservedTime,object.eventTime',
      '-kubernetesCollector.ignoreFields=object.metadata.managedFields',
      // With a plain path, it warns every ten seconds on nodes without this file.
      `-fileCollector.glob=${AUDIT_FOLDER}/audit.l?g`,
      '-fileCollector.msgField=requestURI',
      '-fileCollector.timeField=stageTimestamp',
      `-fileCollector.extraFields=${JSON.stringify(audit)}`,
    ],
    env: [{ name: 'NODE', valueFrom: { fieldRef: { fieldPath: 'spec.nodeName' } } }],
    // It exits when the disk is full. The runtime may then fail to record that, and kubelet would never restart it.
    livenessProbe: { httpGet: { path: '/health', port: 9429 }, periodSeconds: 20, timeoutSeconds: 10 },
    volumeMounts: [hostMount('logs', '/var/log'), STATE_MOUNT, PASSWORD.mount],
    ...confined('20m', [48, 512]),
  };
}

/** vlagent on every node, with the journals of kubelet and of the container runtime. */
export function collectorObjects(): readonly KubernetesObject[] {
  const runtimes = Object.values(CONTAINER_RUNTIMES).map(({ unit }) => unit);
  return [
    ...account('collector', ['pods', 'nodes', 'namespaces']),
    workload('DaemonSet', 'collector', {
      serviceAccountName: 'collector',
      // Only root can read the logs of a node.
      securityContext: { runAsUser: 0 },
      priorityClassName: 'system-node-critical',
      tolerations: [{ operator: 'Exists' }],
      containers: [agent(), journal('kubelet', ['kubelet']), journal('runtime', runtimes)],
      volumes: [
        { name: 'logs', hostPath: { path: '/var/log' } },
        { name: 'journal', hostPath: { path: '/run/log' } },
        { name: 'programs', hostPath: { path: '/usr' } },
        { name: 'state', hostPath: STATE },
        PASSWORD.volume,
      ],
    }),
  ];
}

/** The API server ends a watch after some time. The next one continues after the last version that was seen. */
const WATCH_EVENTS = sh`
  touch /state/version
  /host/kubectl get --raw "/api/v1/events?watch=1&resourceVersion=$(cat /state/version)" | while IFS= read -r line; do
    case $line in
      '{"type":"ERROR"'*) : >/state/version; continue ;;
      '{"type":"DELETED"'*) ;;
      *) printf '%s\n' "$line" ;;
    esac
    rest=\${line#*'"resourceVersion":"'}
    echo "\${rest%%\"*}" >/state/version
  done`;

/** A pod that prints the events of the cluster, with the kubectl of its node. */
export function eventObjects(cluster: Cluster): readonly KubernetesObject[] {
  return [
    ...account('events', ['events']),
    workload('Deployment', 'events', {
      serviceAccountName: 'events',
      securityContext: { runAsUser: 1000 },
      tolerations: placementOf(cluster).tolerations,
      containers: [looping('events', WATCH_EVENTS, [hostMount('kubectl', '/host/kubectl'), STATE_MOUNT])],
      volumes: [
        { name: 'kubectl', hostPath: { path: '/usr/bin/kubectl', type: 'File' } },
        { name: 'state', emptyDir: {} },
      ],
    }),
  ];
}
