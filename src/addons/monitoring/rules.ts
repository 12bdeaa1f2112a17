import type { Cluster } from '../../model/cluster.ts';
import { CEPH_NAMESPACE, usesCeph } from '../../model/storage.ts';
import { HEALTH_DETAIL } from '../../steps/storage/health.ts';
import { HEARTBEAT } from './receivers.ts';

/** An alert. In its texts, `<node>` stands for the value of that label. */
interface Alert {
  readonly name: string;
  /** PromQL. */
  readonly when: string;
  readonly lasts: string;
  /** Whether it cannot wait until the morning. */
  readonly isCritical?: true;
  readonly summary: string;
  readonly why: string;
  readonly try: string;
}

/** The jobs of Prometheus that must have a target. */
export function requiredJobs({ network }: Cluster): readonly string[] {
  const proxy = network.kubeProxy === 'keep' ? ['kube-proxy'] : [];
  return [
    'apiserver',
    'kube-etcd',
    'kube-scheduler',
    'kube-controller-manager',
    ...proxy,
    'kubelet',
    'coredns',
    'node-exporter',
    'kube-state-metrics',
  ];
}

const DISKS = '{fstype=~"ext[234]|xfs|btrfs|zfs"}';
const WRITABLE = 'and node_filesystem_readonly == 0';
const OWN =
  '{namespace=~"kube-.*|.*-system|tigera-operator|cert-manager|traefik|rook-ceph|openebs|local-path-storage|monitoring|logging"}';

/** The part of all requests that have failed. */
const failing = (metric: string, failed: string): string =>
  `sum(rate(${metric}{${failed}}[5m])) / sum(rate(${metric}[5m]))`;

const HOSTS: readonly Alert[] = [
  {
    name: 'NodeDown',
    when: 'max by (node) (kube_node_status_condition{condition="Ready",status="true"} == 0 or up{job="kubelet"} == 0)',
    lasts: '3m',
    isCritical: true,
    summary: '<node> is not Ready',
    why: 'The host is down, or its kubelet has stopped. Its pods get no requests.',
    try: 'landfall status; landfall apply repairs a host that answers',
  },
  {
    name: 'DiskFull',
    when: `min by (node, device) (node_filesystem_avail_bytes${DISKS} / node_filesystem_size_bytes ${WRITABLE}) < 0.15`,
    lasts: '2m',
    isCritical: true,
    summary: 'Less than 15% of <device> on <node> is free',
    why: 'kubelet evicts pods, and etcd stops when it cannot write.',
    try: 'landfall disks shows what is mounted from it; du -xh -d 2 there shows what has grown',
  },
  {
    name: 'InodesLow',
    when: `min by (node, device) (node_filesystem_files_free${DISKS} / node_filesystem_files ${WRITABLE}) < 0.15`,
    lasts: '10m',
    summary: 'Less than 15% of the inodes of <device> on <node> are free',
    why: 'Without inodes, no file can be created, although the disk has free space.',
    try: 'landfall disks shows what is mounted from it; du -x --inodes -d 2 there shows where the files are',
  },
  {
    name: 'ClockWrong',
    when: 'abs(node_timex_offset_seconds) > 0.1 or node_timex_sync_status == 0',
    lasts: '15m',
    summary: 'The clock of <node> is not synchronized',
    why: 'A host with a wrong clock rejects certificates and tokens.',
    try: 'landfall apply --node <node>',
  },
  {
    name: 'ConnectionTableFull',
    when: 'node_nf_conntrack_entries / node_nf_conntrack_entries_limit > 0.8',
    lasts: '5m',
    summary: 'The connection table of <node> is more than 80% full',
    why: 'When it is full, the kernel drops new connections.',
    try: 'raise kubeProxy.config.conntrack.maxPerCore in cluster.yaml, then run landfall apply',
  },
  {
    name: 'RebootRequired',
    when: 'landfall_reboot_required == 1',
    lasts: '1d',
    summary: '<node> needs a reboot',
    why: 'An installed update takes effect only after a reboot.',
    try: 'landfall patch',
  },
];

const CONTROL_PLANE: readonly Alert[] = [
  {
    name: 'EtcdMemberDown',
    when: 'up{job="kube-etcd"} == 0 or etcd_server_has_leader == 0',
    lasts: '3m',
    isCritical: true,
    summary: 'etcd at <instance> is down or has no leader',
    why: 'Without a majority of etcd, nothing in the cluster can change.',
    try: 'landfall status; if most control planes are lost: landfall recover',
  },
  {
    name: 'EtcdDiskSlow',
    when: 'histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.5',
    lasts: '10m',
    summary: 'etcd at <instance> waits more than half a second for its disk',
    why: 'A slow disk causes elections and timeouts of the API server.',
    try: 'move other writers off that disk; landfall explain preflight/etcd-disk',
  },
  {
    name: 'EtcdFull',
    when: 'etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.8',
    lasts: '10m',
    isCritical: true,
    summary: 'etcd at <instance> has used 80% of its quota',
    why: 'At its quota, etcd rejects all writes.',
    try: 'raise etcd.quota in cluster.yaml, then run landfall apply',
  },
  {
    name: 'ApiErrors',
    when: `${failing('apiserver_request_total', 'code=~"5.."')} > 0.05`,
    lasts: '10m',
    isCritical: true,
    summary: 'More than 5% of the requests to the API server fail',
    why: 'Controllers cannot replace pods or update Services.',
    try: 'landfall status',
  },
  {
    name: 'ApiSlow',
    when: 'histogram_quantile(0.99, sum by (le) (rate(apiserver_request_sli_duration_seconds_bucket{verb!~"WATCH|CONNECT|LIST"}[5m]))) > 1',
    lasts: '15m',
    summary: 'The API server takes more than a second for some requests',
    why: 'A control plane is overloaded, or etcd is slow. Controllers may lose their leases.',
    try: 'landfall status; landfall open monitoring shows the load',
  },
  {
    name: 'KubeletCertificatePending',
    when: 'kube_certificatesigningrequest_cert_length == 0 and on (certificatesigningrequest) kube_certificatesigningrequest_created{signer_name="kubernetes.io/kubelet-serving"}',
    lasts: '1h',
    summary: 'The request <certificatesigningrequest> of a kubelet is not approved',
    why: 'When its old certificate expires, kubectl logs and metrics fail for that node.',
    try: 'landfall apply',
  },
];

function workloads(cluster: Cluster): readonly Alert[] {
  const missing = (kind: string, difference: string): string =>
    `max by (namespace, name) (label_replace(${difference}, "name", "$1", "${kind}", "(.*)"))`;
  return [
    {
      name: 'AddonDown',
      when: [
        missing('deployment', `kube_deployment_status_replicas_unavailable${OWN} > 0`),
        missing('daemonset', `kube_daemonset_status_number_unavailable${OWN} > 0`),
        missing('statefulset', `kube_statefulset_replicas${OWN} > kube_statefulset_status_replicas_ready`),
      ].join(' or '),
      lasts: '15m',
      summary: 'Pods of <namespace>/<name> are not ready',
      why: 'Your applications may depend on this add-on for their network, certificates or volumes.',
      try: 'landfall status; kubectl -n <namespace> describe pods',
    },
    {
      name: 'TargetDown',
      when: requiredJobs(cluster)
        .map((job) => `up{job="${job}"} == 0 or absent(up{job="${job}"})`)
        .join(' or '),
      lasts: '10m',
      summary: 'Prometheus gets no metrics from <job> <instance>',
      why: 'The component is down, or Prometheus cannot reach it. Its other alerts cannot fire.',
      try: 'landfall status',
    },
    {
      name: 'DnsErrors',
      when: `${failing('coredns_dns_responses_total', 'rcode="SERVFAIL"')} > 0.05`,
      lasts: '10m',
      summary: 'CoreDNS cannot answer more than 5% of its queries',
      why: 'Usually the name servers of the hosts do not answer, so pods cannot resolve external names.',
      try: 'landfall status --prove',
    },
    {
      name: 'VolumeFull',
      when: 'kubelet_volume_stats_available_bytes / kubelet_volume_stats_capacity_bytes < 0.15',
      lasts: '5m',
      summary: 'Less than 15% of the volume <namespace>/<persistentvolumeclaim> is free',
      why: 'Writes of its pods fail when it is full.',
      try: 'landfall status shows the free storage; then enlarge the claim, or delete data',
    },
    {
      name: 'AlertsNotDelivered',
      when: 'sum by (integration) (increase(alertmanager_notifications_failed_total{receiver_name!="test"}[30m])) > 0',
      lasts: '5m',
      summary: 'Alertmanager cannot deliver to <integration>',
      why: 'That receiver misses alerts.',
      try: 'landfall alerts test',
    },
  ];
}

/** Alerts whose limits follow from cluster.yaml. */
function upkeep({ certificates, etcd, platform }: Cluster): readonly Alert[] {
  const days = Math.min(30, Math.floor(certificates.renewBefore / 2));
  const hours = etcd.snapshots.every === 'hourly' ? 2 : 26;
  const certificate: Alert = {
    name: 'CertificateExpiring',
    when: `landfall_certificate_expiry_seconds - time() < ${days} * 86400`,
    lasts: '0s',
    isCritical: true,
    summary: `<file> on <node> expires within ${days} days`,
    why: 'It should have been renewed by now. With an expired certificate, the component stops working.',
    try: 'landfall apply',
  };
  const snapshot: Alert = {
    name: 'SnapshotOld',
    when: `time() - landfall_etcd_snapshot_seconds > ${hours} * 3600`,
    lasts: '15m',
    summary: `The last snapshot of etcd on <node> is older than ${hours} hours`,
    why: 'After a recovery, all changes since that snapshot would be lost.',
    try: 'landfall apply --only etcd',
  };
  const https: Alert = {
    name: 'HttpsCertificateExpiring',
    when: '(certmanager_certificate_expiration_timestamp_seconds > 0) - time() < 7 * 86400',
    lasts: '1h',
    isCritical: true,
    summary: 'The Certificate <namespace>/<name> expires within 7 days',
    why: 'cert-manager could not renew it. Browsers will refuse the page.',
    try: 'landfall status; kubectl -n <namespace> describe certificate <name>',
  };
  return [
    certificate,
    ...(etcd.snapshots.every === 'never' ? [] : [snapshot]),
    ...(platform?.https === undefined ? [] : [https]),
  ];
}

const CEPH: readonly Alert[] = [
  {
    name: 'CephUnhealthy',
    when: `max(ceph_health_status == 2 or ceph_osd_up == 0 or ceph_mon_quorum_status == 0 or ceph_pg_degraded > 0) or absent(ceph_health_status{namespace="${CEPH_NAMESPACE}"})`,
    lasts: '15m',
    isCritical: true,
    summary: 'Ceph lacks copies or daemons, or does not report',
    why: 'One more failure could stop all volumes.',
    try: `landfall status; ${HEALTH_DETAIL}`,
  },
  {
    name: 'CephFull',
    when: 'ceph_osd_stat_bytes_used / ceph_osd_stat_bytes > 0.8',
    lasts: '10m',
    isCritical: true,
    summary: 'The disk of <ceph_daemon> is more than 80% full',
    why: 'When one disk is 95% full, Ceph rejects all writes.',
    try: 'landfall disks shows empty disks; add one to platform.storage.disks',
  },
];

/** The alerts of a cluster, as the rules of a group of Prometheus. */
export function alertRules(cluster: Cluster): readonly object[] {
  const withLabels = (text: string): string => text.replaceAll(/<(\w+)>/g, '{{ $$labels.$1 }}');
  const alerts = [
    ...HOSTS,
    ...CONTROL_PLANE,
    ...upkeep(cluster),
    ...workloads(cluster),
    ...(usesCeph(cluster) ? CEPH : []),
  ];
  return [
    ...alerts.map((one) => ({
      alert: one.name,
      expr: one.when,
      for: one.lasts,
      labels: { severity: one.isCritical ? 'critical' : 'warning' },
      annotations: { summary: withLabels(one.summary), why: one.why, try: withLabels(one.try) },
    })),
    {
      alert: HEARTBEAT,
      expr: 'vector(1)',
      labels: { severity: 'none' },
      annotations: { summary: 'Monitoring works' },
    },
  ];
}
