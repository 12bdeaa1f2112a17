import { type Shell, sh } from '../../shell/sh.ts';
import type { KubernetesObject } from '../kinds/manifest.ts';
import type { Clue, Probe } from '../base/step.ts';

/** The namespace of the cluster test. Deleting it removes everything that the test has created. */
export const PROOF_NAMESPACE = 'landfall-proof';

/** The test pods run as root, which `admission.podSecurity: restricted` would refuse. */
export const TEST_NAMESPACE: KubernetesObject = {
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name: PROOF_NAMESPACE, labels: { 'pod-security.kubernetes.io/enforce': 'baseline' } },
};

/** The late value that passes the NodePort from the cluster to this machine. */
export const NODE_PORT = 'proof-node-port';

export const WEB_IMAGE = 'docker.io/library/nginx:1.28.0';
/** The image that Kubernetes uses for its own tests; the tag is that of version 1.36. */
const CLIENT_IMAGE = 'registry.k8s.io/e2e-test-images/agnhost:2.63.0';

export const SERVICES = 'https://kubernetes.io/docs/concepts/services-networking/service/';

/** The service account of the test pods. A new namespace gets its default account only after a moment, and rejects pods until then. */
export const ACCOUNT = 'proof';

export const DNS_CLUES: readonly Clue[] = [
  {
    match: /DNS: /,
    means: 'CoreDNS does not resolve the name, although the Service answers by its address',
    try: 'kubectl -n kube-system logs deployment/coredns; kubectl -n kube-system get endpointslices -l k8s-app=kube-dns',
    diagnosis: 'H52',
  },
];

/** Other reasons why a Service does not answer by its name. */
export const SILENT_DNS: readonly Clue[] = [
  {
    match: /TIMEOUT|REFUSED|OTHER: /,
    means: 'the name is resolved, but its address does not answer: this is not a DNS problem',
    try: 'look at the results of proof/service and proof/pod-to-pod',
  },
  {
    match: /^no answer/,
    means: 'the pod got no answer from any DNS server within half a minute',
    try: 'kubectl -n kube-system get pods -l k8s-app=kube-dns -o wide; UDP and TCP port 53 must pass between pods and nodes',
    diagnosis: 'H52',
  },
];

function pod(name: string, container: Readonly<Record<string, unknown>>): KubernetesObject {
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: PROOF_NAMESPACE, labels: { app: name, proof: 'pod' } },
    spec: {
      serviceAccountName: ACCOUNT,
      automountServiceAccountToken: false,
      // The pods run on different nodes if two accept pods, so that the test covers the network between nodes.
      topologySpreadConstraints: [
        {
          maxSkew: 1,
          topologyKey: 'kubernetes.io/hostname',
          whenUnsatisfiable: 'DoNotSchedule',
          nodeTaintsPolicy: 'Honor',
          labelSelector: { matchLabels: { proof: 'pod' } },
        },
      ],
      containers: [{ name, ...container }],
    },
  };
}

/** The port where the client pod listens, for requests to itself. */
const CLIENT_PORT = 8080;

/** A web server with a NodePort Service, and a client pod with a Service that leads back to it. */
export function testObjects(): readonly KubernetesObject[] {
  return [
    TEST_NAMESPACE,
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: ACCOUNT, namespace: PROOF_NAMESPACE } },
    pod('web', {
      image: WEB_IMAGE,
      ports: [{ containerPort: 80 }],
      readinessProbe: { httpGet: { path: '/', port: 80 }, periodSeconds: 1 },
    }),
    pod('client', { image: CLIENT_IMAGE, args: ['netexec', `--http-port=${CLIENT_PORT}`, '--udp-port=-1'] }),
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'web', namespace: PROOF_NAMESPACE },
      spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] },
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata: { name: 'client', namespace: PROOF_NAMESPACE },
      spec: { selector: { app: 'client' }, ports: [{ port: 80, targetPort: CLIENT_PORT }] },
    },
  ];
}

export const PULL_CLUES: readonly Clue[] = [
  {
    match: /toomanyrequests|pull rate limit/,
    means: 'the registry limits how many images an address may pull without a login',
    try: 'wait an hour, or set a mirror or a login for docker.io under registries in cluster.yaml',
    diagnosis: 'H26',
  },
  {
    match: /ErrImagePull|ImagePullBackOff/,
    means: 'the image cannot be pulled from this node',
    try: 'on the node: crictl pull docker.io/library/nginx:1.28.0 shows whether the name, the network or the registry is the cause',
  },
  {
    match: /untolerated taint.*node-role\.kubernetes\.io\/control-plane/,
    means: 'no node accepts ordinary workloads: control planes have a taint that keeps them away',
    try: 'set workloads: true on the node in cluster.yaml, or add a worker',
    diagnosis: 'H39',
  },
];

/** Why kubectl exec fails. */
export const EXEC_CLUES: readonly Clue[] = [
  {
    match: /dial tcp .*:10250|unable to upgrade connection|error dialing backend/,
    means: 'the API server cannot reach kubelet on the node, which runs commands in pods and returns logs',
    try: 'from the control plane: curl -k https://NODE:10250/healthz; if it does not answer, a firewall on the node blocks it, or the cluster has a wrong address for the node (kubectl get nodes -o wide)',
    diagnosis: 'H99',
  },
  {
    match: /remote error: tls: internal error/,
    means:
      'kubelet on the node has no certificate yet: its certificate signing request has not been approved',
    try: 'landfall apply approves requests with the right name and address; kubectl get csr shows which are pending, and journalctl -u landfall-approve on a control plane shows why',
    diagnosis: 'H69',
  },
];

export const POD_CLUES: readonly Clue[] = [
  ...EXEC_CLUES,
  {
    match: /TIMEOUT|OTHER: .*no route/,
    means:
      'packets to pods are lost between nodes or at the bridge: packet forwarding is off, or a firewall drops the traffic of the network plugin',
    try: 'sysctl net.ipv4.ip_forward; nft list ruleset | grep -B 2 -e drop -e reject; a firewall must allow UDP 8472 (flannel) between nodes',
    diagnosis: 'H44',
  },
];

export const SERVICE_CLUES: readonly Clue[] = [
  ...EXEC_CLUES,
  {
    match: /TIMEOUT|REFUSED|OTHER: |timed out|refused|no answer/i,
    means:
      'if the pod itself answers (see above), the rules for its Service are missing: kube-proxy has not written them, or something has deleted them',
    try: 'kubectl -n kube-system logs daemonset/kube-proxy; nft list table ip kube-proxy | head; a firewall that deletes all rules when it reloads also deletes these',
  },
];

/** Prints one line for each pod and Service of the test. {@link fieldOf} reads the fields. */
export function testState(kube: Shell): Probe {
  const line = [
    '{.kind}|{.metadata.name}|{.status.podIP}{.spec.clusterIP}|',
    '{.status.conditions[?(@.type=="Ready")].status}{.spec.ports[0].nodePort}|',
    '{.status.phase} {.status.conditions[?(@.type=="PodScheduled")].message} ',
    '{.status.containerStatuses[0].state.waiting.reason} {.status.containerStatuses[0].state.waiting.message}',
  ].join('');
  return {
    name: 'proof_things',
    run: sh`${kube} -n ${PROOF_NAMESPACE} get pods,services -o ${`jsonpath={range .items[*]}${line}{"\\n"}{end}`}`,
  };
}

/** A field of a test pod or Service: its address (3), whether the pod is Ready or the NodePort (4), or why the pod is not Ready (5). */
export function fieldOf(kind: 'Pod' | 'Service', name: string, field: 3 | 4 | 5): Shell {
  return sh`"$(probe proof_things | awk -F '|' -v kind=${kind} -v name=${name} -v field=${field} '$1 == kind && $2 == name { print $field }')"`;
}

/**
 * Prints whether a pod is Ready. If not, adds the message of its container or the scheduler.
 * @param taints prints the taints of the nodes.
 */
export function ready(name: string, taints: Shell): Shell {
  return sh`
    if [ ${fieldOf('Pod', name, 4)} = True ]; then echo Ready
    else
      words=${fieldOf('Pod', name, 5)}
      case $words in *'untolerated taint(s)'*) words="$words (taints of $(${taints}))" ;; esac
      echo "not Ready: $words"
    fi`;
}

/** Requests a page, and prints its status and whether it is the page of nginx. Uses bash where curl is missing. */
export function page(host: Shell, port: Shell): Shell {
  return sh`
    { if command -v curl >/dev/null 2>&1; then curl -sS -i -m 5 "http://"${host}":"${port}"/" 2>&1
    else timeout 5 bash -c 'exec 3<>"/dev/tcp/$0/$1" && printf "GET / HTTP/1.0\r\n\r\n" >&3 && cat <&3' ${host} ${port} 2>&1; fi; } | tr -d '\r' | awk '
      NR == 1 { first = $0; if ($1 ~ /^HTTP/) first = $2 " " $3 }
      /Welcome to nginx!/ { first = first ", Welcome to nginx!" ; exit }
      END { print first == "" ? "no answer" : first }'`;
}

export const WELCOME = '200 OK, Welcome to nginx!';

/** Runs `agnhost connect` in the client pod and sets `$said` to its output, which is empty on success. */
export function connect(kube: Shell, target: Shell, seconds = 4): Shell {
  return sh`said=$(${kube} -n ${PROOF_NAMESPACE} exec client -- /agnhost connect ${target} --timeout=${seconds}s 2>&1)`;
}

/** Prints whether the client pod can connect to a target. */
export function connected(kube: Shell, target: Shell, seconds = 4): Shell {
  return sh`
    ${connect(kube, target, seconds)} && echo answers || { echo no answer; printf '%s\n' "$said" | tail -n 3; }`;
}
