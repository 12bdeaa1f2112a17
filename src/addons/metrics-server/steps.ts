import { settingsOf } from '../../model/settings.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../../steps/base/clues.ts';
import { API_NOT_ANSWERING, answeringNodes, apiProbe, apiQuery, kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Clue, Probe, Step } from '../../steps/base/step.ts';
import { manifest, SERVER_SIDE } from '../../steps/kinds/manifest.ts';
import { rolledOut } from '../../steps/network/rollout.ts';
import {
  API_SERVICE,
  apiService,
  LABELS,
  metadataOf,
  NAME,
  NAMESPACE,
  SERVER_OBJECTS,
  TLS_SECRET,
  VERSION,
} from './objects.ts';

const see = ['https://kubernetes.io/docs/tasks/debug/debug-cluster/resource-metrics-pipeline/'];
const OURS = Object.entries(LABELS)
  .map((pair) => pair.join('='))
  .join(',');

const CLUES: readonly Clue[] = [
  {
    match: /ErrImagePull|ImagePullBackOff|pulling image/,
    means: 'a node cannot download the image of metrics-server',
    try: 'check its access to registry.k8s.io, or set metrics.server: false in cluster.yaml',
  },
  {
    match: /^no metrics of |^\d+ of \d+ ready/,
    means: 'metrics-server does not run, or cannot reach a kubelet on port 10250',
    try: `kubectl -n ${NAMESPACE} logs -l k8s-app=${NAME}`,
    isConsequence: true,
  },
];

/** Whether Landfall installs metrics-server. It does not if cluster.yaml has another one among its charts or manifests. */
function isWanted(scene: Scene): boolean {
  const { charts = [], manifests } = scene.cluster.platform ?? {};
  const hasOwn =
    charts.some(({ name, chart = name }) => chart === NAME) ||
    manifests?.text.includes(`name: ${API_SERVICE}`) === true;
  return settingsOf(scene, 'metrics').server && !hasOwn;
}

/** A line `KIND|managed-by|certificate` for the APIService and the Secret, if they exist. Then `answered`. */
function stateProbe(scene: Scene): Probe {
  const line = String.raw`{{.kind}}|{{with .metadata.labels}}{{index . "app.kubernetes.io/managed-by"}}{{end}}|{{with .data}}{{index . "tls.crt"}}{{end}}{{with .spec}}{{.caBundle}}{{end}}{{"\n"}}`;
  const objects = [`apiservice/${API_SERVICE}`, `secret/${TLS_SECRET}`];
  const template = `go-template={{range .items}}${line}{{end}}`;
  return apiQuery(
    scene,
    'metrics_server',
    sh`${kubectl(scene)} -n ${NAMESPACE} get ${objects} --ignore-not-found -o ${template} && echo answered`,
  );
}

/** Makes a step ok while the APIService belongs to another installation. @param isOnlyBefore it is also ok once Landfall's exists. */
function unlessRegistered(scene: Scene, step: Step, isOnlyBefore = false): Step {
  return {
    ...step,
    probes: [...(step.probes ?? []), stateProbe(scene)],
    read: sh`
      case $(probe metrics_server) in
        *'APIService|landfall|'*answered) is_done=${isOnlyBefore ? 'yes' : 'no'} ;;
        *'APIService|'*answered) is_done=yes ;;
        *answered) is_done=no ;;
        *) is_done= ;;
      esac
      if [ "$is_done" = yes ]; then echo ${step.want}
      elif [ -z "$is_done" ]; then echo ${API_NOT_ANSWERING}
      else
        ${step.read}
      fi`,
  };
}

/** Prints the certificate of metrics-server, in base64. */
const CERTIFICATE = sh`probe metrics_server | sed -n 's/^Secret|landfall|//p'`;

/** Prints an object as JSON. Each `%s` in it is replaced by the next word. */
const printObject = (object: object, words: Shell): Shell => sh`printf ${JSON.stringify(object)} ${words}`;

function certificateStep(scene: Scene): Step {
  const host = `${NAME}.${NAMESPACE}.svc`;
  const data = { 'tls.crt': '%s', 'tls.key': '%s' };
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    type: 'kubernetes.io/tls',
    metadata: metadataOf(TLS_SECRET),
    data,
  };
  const part = (name: string): Shell =>
    sh`"$(printf '%s\n' "$pair" | sed -n ${`/BEGIN ${name}/,/END ${name}/p`} | base64 -w0)"`;
  return {
    id: 'metrics-server/certificate',
    title: 'Create the certificate of metrics-server',
    why: 'Without it, the API server could not tell metrics-server from another pod. Its key is stored only in a Secret.',
    see,
    after: ['control-plane/api-ready'],
    read: sh`if ${CERTIFICATE} | base64 -d | openssl x509 -noout -checkend 31536000 >/dev/null 2>&1; then echo 'valid for a year or more'; else echo 'missing, or near its end'; fi`,
    want: 'valid for a year or more',
    make: sh`
      pair=$(openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -days 3650 -subj ${`/CN=${host}`} -addext ${`subjectAltName=DNS:${host}`})
      ${printObject(secret, sh`${part('CERTIFICATE')} ${part('PRIVATE KEY')}`)} | ${kubectl(scene)} apply ${SERVER_SIDE} -f -
      ${kubectl(scene)} -n ${NAMESPACE} delete pods -l ${`k8s-app=${NAME}`} --wait=false`,
    clues: API_CLUES,
  };
}

/** The APIService goes first: while it has no pod, no namespace can be deleted. */
function removalStep(scene: Scene): Step {
  const kube = sh`${kubectl(scene)} -n ${NAMESPACE}`;
  const kinds = ['APIService', ...new Set(SERVER_OBJECTS.map(({ kind }) => kind)), 'Secret'].join(',');
  return {
    id: 'metrics-server/removed',
    title: 'Remove metrics-server',
    why: 'cluster.yaml turns it off, or lists another installation. Only the objects that Landfall has created are deleted.',
    see,
    after: ['control-plane/api-ready'],
    probes: [stateProbe(scene)],
    read: sh`
      case $(probe metrics_server) in
        *'|landfall|'*) echo installed ;;
        *answered) echo 'not installed' ;;
        *) echo ${API_NOT_ANSWERING} ;;
      esac`,
    want: 'not installed',
    make: sh`${kube} delete ${kinds} -l ${OURS}`,
    clues: API_CLUES,
  };
}

/** Starts metrics-server, or removes it. */
export function metricsServerSteps(scene: Scene): readonly Step[] {
  if (!isWanted(scene))
    return scene.cluster.metrics?.server !== undefined || settingsOf(scene, 'metrics').server
      ? [removalStep(scene)]
      : [];
  const install = manifest(
    {
      id: 'metrics-server/installed',
      title: `Install metrics-server ${VERSION}`,
      why: 'It asks each kubelet how much CPU and memory its pods use. It verifies their certificates, so it needs no insecure flag.',
      see,
      after: ['control-plane/api-ready'],
      long: true,
      clues: API_CLUES,
    },
    { ask: kubectl(scene), ready: apiProbe(scene) },
    SERVER_OBJECTS,
  );
  return [certificateStep(scene), install].map((step) => unlessRegistered(scene, step));
}

/** Connects the API server to metrics-server, once that runs. */
export function metricsApiSteps(scene: Scene): readonly Step[] {
  if (!isWanted(scene)) return [];
  const ready = rolledOut(scene, {
    id: 'metrics-server/ready',
    title: 'Wait for the first metrics',
    why: 'While a registered API does not answer, no namespace can be deleted. So metrics-server must run before it is registered.',
    see,
    after: ['metrics-server/certificate', 'metrics-server/installed'],
    what: `${NAMESPACE}/Deployment/${NAME}`,
    label: `k8s-app=${NAME}`,
    clues: CLUES,
  });
  const certificate = sh`"$(${kubectl(scene)} -n ${NAMESPACE} get secret ${TLS_SECRET} -o ${String.raw`jsonpath={.data.tls\.crt}`})"`;
  const register: Step = {
    id: 'metrics-server/registered',
    title: 'Register the metrics API',
    why: 'kubectl top and autoscalers ask the API server. An APIService tells it to pass these requests on to metrics-server.',
    see,
    after: ['control-plane/api-ready', 'metrics-server/certificate'],
    read: sh`if probe metrics_server | grep -qxF "APIService|landfall|$(${CERTIFICATE})"; then echo registered; else echo 'missing, or with another certificate'; fi`,
    want: 'registered',
    make: sh`${printObject(apiService('%s'), certificate)} | ${kubectl(scene)} apply ${SERVER_SIDE} -f -`,
    clues: API_CLUES,
  };
  return [unlessRegistered(scene, ready, true), unlessRegistered(scene, register)];
}

/** The part of the cluster test that runs `kubectl top`. */
export function metricsTestSteps(scene: Scene): readonly Step[] {
  if (!isWanted(scene)) return [];
  return [
    {
      id: 'proof/top',
      title: 'Read the load of every node',
      why: 'metrics-server is ready even if it reaches only one kubelet. Autoscalers would then ignore the pods on other nodes.',
      see,
      read: sh`
        loads=$(${kubectl(scene)} top nodes --no-headers | awk '$2 ~ /^[0-9]/ { print $1 }')
        printf '%s\n' ${answeringNodes(scene).map(({ name }) => name)} | grep -vxF -e "$loads" | sed 's/^/no metrics of /' | grep . || echo 'metrics of all nodes'`,
      want: 'metrics of all nodes',
      within: 180,
      awaits: 'metrics-server to read every node',
      clues: CLUES,
    },
  ];
}
