/** Flags or fields of a component that users cannot set freely. */
export type Reserved = {
  /** The names, as a regular expression. */
  readonly names: string;
  /** Whether this value is harmless. */
  readonly unless?: (value: unknown) => boolean;
} & (
  | { /** The field of cluster.yaml that sets them. */ readonly field: string }
  | { /** What would go wrong. */ readonly why: string }
);

const lists = (value: unknown, word: string): boolean => String(value).split(',').includes(word);

const OF_ALL_PARTS: readonly Reserved[] = [
  { names: 'profiling', field: 'metrics.profiling' },
  { names: 'help|version|write-config-to', why: 'the component would exit at once' },
  {
    names:
      '(client-ca|root-ca|tls-cert|tls-private-key|service-account-.*key|requestheader-client-ca|proxy-client-.*|cluster-signing-(cert|key))-file|kubelet-client-.*|(authentication-|authorization-)?kubeconfig',
    why: 'kubeadm creates and renews these files; with others, the components would reject each other',
  },
  { names: 'service-cluster-ip-range', field: 'network.services' },
];

const OF_CONTROLLERS: readonly Reserved[] = [
  ...OF_ALL_PARTS,
  { names: 'bind-address', field: 'metrics.listen' },
  { names: 'secure-port', why: 'health checks and firewall rules use the default port' },
  { names: 'leader-elect(-resource-.*)?', why: 'several control planes would work against each other' },
];

/** What is reserved in `args` or `config` of each section. */
export const RESERVED: Readonly<
  Record<'apiServer' | 'controllerManager' | 'scheduler' | 'kubelet' | 'kubeProxy', readonly Reserved[]>
> = {
  apiServer: [
    ...OF_ALL_PARTS,
    { names: 'audit-log-path', field: 'audit.enabled' },
    { names: 'audit-policy-file', field: 'audit.rules' },
    { names: 'audit-log-maxage', field: 'audit.days' },
    { names: 'audit-log-maxbackup', field: 'audit.files' },
    { names: 'audit-log-maxsize', field: 'audit.megabytes' },
    { names: 'encryption-provider-config.*', field: 'secrets.encryption' },
    { names: 'admission-control-config-file', field: 'admission.podSecurity' },
    { names: 'enable-admission-plugins', field: 'admission.plugins' },
    { names: 'anonymous-auth', field: 'apiServer.anonymous' },
    { names: 'default-(not-ready|unreachable)-toleration-seconds', field: 'apiServer.failoverSeconds' },
    { names: 'advertise-address', field: 'nodes[].internalAddress' },
    { names: 'secure-port', field: 'endpoint.address' },
    { names: 'bind-address', field: 'firewall.admins' },
    { names: 'service-account-issuer', field: 'certificates.tokenIssuer' },
    { names: 'kubelet-certificate-authority', field: 'certificates.kubelets' },
    {
      names: 'etcd-(servers.*|prefix|cafile|certfile|keyfile)',
      why: 'the API server would no longer find the objects of the cluster',
    },
    { names: 'enable-bootstrap-token-auth', why: 'no host could join without it' },
    { names: 'allow-privileged', field: 'admission.podSecurity' },
    {
      names: 'shutdown-watch-termination-grace-period',
      why: 'Landfall sets it, so that the API server restarts within seconds',
    },
    {
      names: 'authorization-mode',
      unless: (value) => lists(value, 'Node') && lists(value, 'RBAC') && !lists(value, 'AlwaysAllow'),
      why: 'without Node and RBAC, kubelets and controllers have no rights; with AlwaysAllow, every client has all rights',
    },
    {
      names: 'disable-admission-plugins',
      unless: (value) =>
        !['NodeRestriction', 'PodSecurity', 'ServiceAccount', 'DefaultTolerationSeconds'].some((name) =>
          lists(value, name),
        ),
      why: 'the cluster needs NodeRestriction, PodSecurity, ServiceAccount and DefaultTolerationSeconds',
    },
  ],
  controllerManager: [
    ...OF_CONTROLLERS,
    { names: 'cluster-cidr|allocate-node-cidrs', field: 'network.pods' },
    { names: 'cluster-name', field: 'name' },
    { names: 'node-cidr-mask-size.*', why: 'each node has a /24 of the pod network, and cannot change it' },
    { names: 'use-service-account-credentials', why: 'the controllers have no rights without it' },
    {
      names: 'controllers',
      unless: (value) => ['*', 'bootstrapsigner', 'tokencleaner'].every((name) => lists(value, name)),
      why: 'the list must contain *, bootstrapsigner and tokencleaner, or no host can join',
    },
  ],
  scheduler: OF_CONTROLLERS,
  kubelet: [
    { names: 'apiVersion|kind', why: 'Landfall writes it' },
    { names: 'podPidsLimit', field: 'kubelet.podPids' },
    { names: 'seccompDefault', field: 'kubelet.seccomp' },
    { names: 'shutdownGracePeriod.*', field: 'kubelet.shutdownSeconds' },
    { names: 'serializeImagePulls|maxParallelImagePulls', field: 'kubelet.parallelPulls' },
    { names: 'imageGCHighThresholdPercent', field: 'kubelet.imageCleanupPercent' },
    { names: 'maxPods', field: 'kubelet.maxPods' },
    { names: 'containerLogMax(Size|Files)', field: 'host.containerLogs' },
    { names: 'serverTLSBootstrap|tlsCertFile|tlsPrivateKeyFile', field: 'certificates.kubelets' },
    { names: 'clusterDomain', field: 'network.domain' },
    { names: 'containerRuntimeEndpoint|cgroupDriver', field: 'runtime' },
    { names: 'staticPodPath', why: 'kubelet would stop the control plane' },
    { names: 'rotateCertificates', why: 'the node would lose the API server when its certificate expires' },
    { names: 'registerNode', why: 'the host could not join' },
    {
      names: 'authentication|authorization',
      why: 'a mistake would let every client run commands in pods, or lock the API server out',
    },
    {
      names: 'port|address|enableServer|enableDebuggingHandlers|healthz(Port|BindAddress)',
      why: 'the API server and Landfall could no longer use kubelet',
    },
  ],
  kubeProxy: [
    { names: 'apiVersion|kind', why: 'Landfall writes it' },
    { names: 'metricsBindAddress', field: 'metrics.listen' },
    { names: 'clusterCIDR', field: 'network.pods' },
    { names: 'hostnameOverride', field: 'nodes[].name' },
    {
      names: 'mode',
      unless: (value) => value === 'nftables',
      why: "the settings of Calico and Landfall's checks need the mode nftables; ipvs is deprecated",
    },
  ],
};
