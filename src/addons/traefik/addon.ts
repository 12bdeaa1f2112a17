import type { Cluster } from '../../model/cluster.ts';
import type { UpstreamFields } from '../../model/settings.ts';
import { sh } from '../../shell/sh.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import type { Addon } from '../addon.ts';
import { firstAddress } from '../metallb/pool.ts';
import { DISPOSABLE_POD, placementOf } from '../placement.ts';

export const TRAEFIK_NAMESPACE = 'traefik';

const isOnHosts = ({ platform }: Cluster): boolean => platform?.loadBalancer === 'hostNetwork';

/** The ports on which the program listens. The listeners of a Gateway must name these, not those of the Service. */
export function entryPorts(cluster: Cluster): { readonly http: number; readonly https: number } {
  return isOnHosts(cluster) ? { http: 80, https: 443 } : { http: 8000, https: 8443 };
}

/** Two pods on different nodes, behind the first address of the pool. */
function behindAddress(cluster: Cluster): UpstreamFields {
  const replicas = placementOf(cluster).nodes.length < 2 ? 1 : 2;
  const apart = {
    topologyKey: 'kubernetes.io/hostname',
    labelSelector: { matchLabels: { 'app.kubernetes.io/name': 'traefik' } },
    // During an update, a new pod may start beside an old one.
    matchLabelKeys: ['pod-template-hash'],
  };
  return {
    deployment: { kind: 'Deployment', replicas, podLabels: DISPOSABLE_POD },
    affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [apart] } },
    podDisruptionBudget: { enabled: replicas > 1, maxUnavailable: 1 },
    service: {
      annotations: { 'metallb.io/loadBalancerIPs': firstAddress(cluster) },
      // With Local, applications see the address of the client, and no request goes to the pod on a dead node.
      spec: { type: 'LoadBalancer', externalTrafficPolicy: 'Local', allocateLoadBalancerNodePorts: false },
    },
  };
}

/** A pod in the network of each node. Only root can listen on port 80 there. */
const ON_HOSTS: UpstreamFields = {
  hostNetwork: true,
  deployment: { kind: 'DaemonSet', dnsPolicy: 'ClusterFirstWithHostNet' },
  updateStrategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: 0 } },
  service: { spec: { type: 'ClusterIP' } },
  securityContext: { capabilities: { add: ['NET_BIND_SERVICE'] } },
  podSecurityContext: { runAsNonRoot: false, runAsUser: 0, runAsGroup: 0 },
};

function values(cluster: Cluster): UpstreamFields {
  const { http, https } = entryPorts(cluster);
  return {
    ...(isOnHosts(cluster) ? ON_HOSTS : behindAddress(cluster)),
    providers: { kubernetesGateway: { enabled: true } },
    gateway: { enabled: false },
    ports: {
      web: {
        port: http,
        allowACMEByPass: true,
        http: { redirections: { entryPoint: { to: 'websecure', scheme: 'https', permanent: true } } },
      },
      websecure: { port: https, asDefault: true },
      // On a host, other programs often have the chart's ports, 8080 and 9100.
      traefik: { port: 9180 },
      metrics: { port: 9181 },
    },
    tolerations: placementOf(cluster).tolerations,
    priorityClassName: 'system-cluster-critical',
    resources: { requests: { cpu: '50m', memory: '96Mi' } },
    global: { checkNewVersion: false },
  };
}

function freePorts({ cluster, node }: Scene): readonly Step[] {
  if (!isOnHosts(cluster) || !placementOf(cluster).nodes.some(({ name }) => name === node.name)) return [];
  return [
    {
      id: 'preflight/web-ports',
      title: 'Check ports 80 and 443',
      why: 'With hostNetwork, Traefik listens on these ports of the host. It cannot start while another program has one of them.',
      read: sh`ss -Hltnp 'sport = :80 or sport = :443' | awk '{ split($6, user, "\"") } user[2] != "traefik" { print user[2] " listens on " $4 }' | grep . || echo free`,
      want: 'free',
      clues: [
        {
          match: /^(?<PROGRAM>.*) listens on /,
          means: 'PROGRAM has a port that Traefik needs',
          try: 'stop and disable PROGRAM, or move it to another port',
        },
      ],
    },
  ];
}

/** Traefik, for the Gateway API and for Ingresses. */
export const traefik: Addon = {
  isWanted: ({ https }) => https !== undefined,
  versions: [{ version: '41.3.0', minors: [32, 37] }],
  image: 'traefik',
  release: (cluster, version) => ({
    title: `Traefik (chart ${version})`,
    why: 'HTTPRoutes and Ingresses only describe where requests go. Traefik accepts the connections, shows the certificate, and passes each request to a pod.',
    see: ['https://doc.traefik.io/traefik/'],
    namespace: TRAEFIK_NAMESPACE,
    podSecurity: isOnHosts(cluster) ? 'privileged' : 'restricted',
    source: {
      is: 'chart',
      repository: 'https://traefik.github.io/charts',
      chart: 'traefik',
      version,
      values: values(cluster),
    },
  }),
  preflight: freePorts,
};
