import { httpsPageSteps, httpsRouteSteps } from '../addons/https/proof.ts';
import { logTestSteps } from '../addons/logging/release.ts';
import { metricsApiSteps, metricsServerSteps, metricsTestSteps } from '../addons/metrics-server/steps.ts';
import { targetTestSteps } from '../addons/monitoring/proof.ts';
import { addonChecks, addonHostSteps, addonNodeSteps, addonSteps } from '../addons/steps.ts';
import { controlPlanes, isFirstControlPlane, joiningControlPlanes, workers } from '../model/cluster.ts';
import { isBetweenNodes, isToUpgrade, workerBatches } from '../model/upgrade.ts';
import { hostComparisonSteps } from './preflight/compare-hosts.ts';
import { capacitySteps } from './preflight/capacity.ts';
import { controlPlaneSteps } from './control-plane/control-plane.ts';
import { defaultRoute } from './preflight/default-route.ts';
import { existingInstallSteps } from './preflight/existing-install.ts';
import { runtimeReplacementSteps } from './members/exchange.ts';
import { clusterInfo } from './endpoint/published.ts';
import { endpointReachable, joinedNames, noOldName } from './endpoint/names.ts';
import { endpointServers, isMoving } from './endpoint/kubeconfigs.ts';
import { etcdDiskSteps } from './etcd/disk.ts';
import { quorumSteps } from './etcd/members.ts';
import { etcdSteps } from './etcd/etcd.ts';
import { networkManagerSteps } from './host/network-managers.ts';
import { firewallLoginSteps } from './access/firewall-proof.ts';
import { saveFirewallSteps, firewallRules, nftablesSteps } from './access/firewall.ts';
import { firewallCheck } from './access/foreign-rules.ts';
import { forwardingStep } from './host/ip-forwarding.ts';
import { conflictSteps } from './preflight/conflicts.ts';
import { ownDataStep } from './etcd/identity.ts';
import { ipv6Steps } from './host/ipv6.ts';
import { joinControlPlaneSteps } from './members/join-control-plane.ts';
import { joinNetworkSteps, joinSteps } from './members/join.ts';
import { tokenCleanupSteps, joinTokenSteps } from './members/join-token.ts';
import { journalSteps } from './host/journal.ts';
import { apiServerFlagSteps } from './control-plane/kubeadm-settings.ts';
import { kernelSteps } from './host/kernel.ts';
import { kubeletFlags, packagedUnits } from './runtime/kubelet-unit.ts';
import { caExpirySteps } from './control-plane/certificate-renewal.ts';
import { loginChecks, loginSteps, closeOldPortSteps } from './access/login.ts';
import { loginTestSteps } from './access/login-proof.ts';
import { loginSettings } from './access/login-settings.ts';
import { machineSteps } from './preflight/machine.ts';
import { nameSteps } from './host/names.ts';
import { networkEndSteps, networkSteps, pluginUpgradeSteps } from './network/network.ts';
import { nodeDns } from './network/node-dns.ts';
import { labelAndTaintSteps } from './control-plane/labels-and-taints.ts';
import { oldRulesStep } from './access/old-rules.ts';
import { packageSourcesCheck, packageSteps } from './host/packages.ts';
import { syncStep } from './host/disk-sync.ts';
import type { Phase, Scene } from './base/phase.ts';
import { pluginUnchangedStep } from './network/installed-plugin.ts';
import { withApiRetry } from './base/api-retry.ts';
import { connectionSteps } from './preflight/connections.ts';
import { freeAddresses } from './network/pod-addresses.ts';
import { podMtuSteps } from './network/pod-mtu.ts';
import { originalStateSteps, prepareSteps } from './host/prepare.ts';
import { testDeleted, testCleanupSteps, outsideTestSteps, insideTestSteps } from './proof/proof.ts';
import { outboundSteps } from './preflight/outbound.ts';
import {
  ownCertificateSteps,
  certificateApprovalSteps,
  certificateCheckSteps,
} from './control-plane/kubelet-certificates.ts';
import { recordSteps } from './control-plane/record-applied.ts';
import { runtimeSteps } from './runtime/runtime.ts';
import { swapSteps } from './host/swap.ts';
import { systemSteps } from './host/system.ts';
import { clockStep, timeSteps } from './host/time.ts';
import { trustSteps } from './host/trust.ts';
import { whenOthersAreReady } from './members/one-at-a-time.ts';
import { virtualAddressSteps } from './endpoint/virtual-address.ts';
import { virtualAddressChecks } from './endpoint/virtual-address-checks.ts';
import { runtimeFor } from './runtime/runtimes.ts';
import { osFamilyOf } from './os/families.ts';
import { workloadSteps } from './control-plane/workloads.ts';
import { etcdBefore37Steps } from './upgrade/etcd.ts';
import { clusterGateSteps, hostGateSteps } from './upgrade/gate/gate.ts';
import { planesAnswer } from './upgrade/gate/health.ts';
import { besidesUpgrade } from './upgrade/later-phases.ts';
import { nodeUpgradeSteps } from './upgrade/node.ts';
import { beforeWorkersSteps } from './upgrade/before-workers.ts';
import { upgradePreparationSteps } from './upgrade/prepare.ts';
import { knownFlagsSteps } from './control-plane/known-flags.ts';
import { policyTestSteps } from './proof/policies.ts';
import { apiFileSteps } from './settings/api-files.ts';
import { componentSteps, interruptedChangeStep } from './settings/components.ts';
import { coreDnsSteps } from './settings/coredns.ts';
import { encryptionSteps, purgeSteps } from './settings/encryption.ts';
import { fileModeSteps } from './settings/file-modes.ts';
import { keyCopySteps, keySteps } from './settings/keys.ts';
import { kubeProxySettingsSteps } from './settings/kube-proxy.ts';
import { kubeletCheckSteps, kubeletSettingsStep } from './settings/kubelet.ts';
import { metricsGuardSteps } from './settings/metrics.ts';
import { whenCephIsHealthy } from './members/wait-for-ceph.ts';
import { volumeTestSteps } from './proof/volumes.ts';
import { recordOsdSteps, STORAGE_END, takeStorageSteps } from './storage/hosts.ts';
import { osdSteps } from './storage/osds.ts';

const allNodes: Phase['on'] = (cluster) => cluster.nodes;
const firstControlPlane: Phase['on'] = (cluster) => controlPlanes(cluster).slice(0, 1);
const isSingleControlPlane = ({ cluster }: Scene): boolean => joiningControlPlanes(cluster).length === 0;

/** The phases in which a host becomes a node. */
const JOINING_PHASES = ['control-plane', 'join-control-plane', 'join'];

/** Whether the programs that will get the user's settings are already on the host, and can check them before any change. */
const hasItsPrograms = ({ facts, lock }: Scene): boolean =>
  facts.member === true && !isToUpgrade(facts, lock);

/** Steps for nodes with an older version than landfall.lock. */
const ifToUpgrade =
  (steps: Phase['steps']): Phase['steps'] =>
  (scene) =>
    isToUpgrade(scene.facts, scene.lock) ? steps(scene) : [];

/** Everything Landfall does, in order: read this first. Each phase has one reason, and each subject has its own file. */
const TABLE: readonly Phase[] = [
  {
    id: 'preflight',
    title: 'Run preflight checks',
    why: 'Landfall first finds what only you can fix: a machine that is too small, or a port that is in use. Nothing has been changed yet.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [
      ...machineSteps(scene),
      ...capacitySteps(scene),
      ...etcdDiskSteps(scene),
      ...conflictSteps(scene),
      defaultRoute(),
      kubeletFlags(),
      ...hostComparisonSteps(scene),
      ...existingInstallSteps(scene),
      ...ownDataStep(scene),
      packageSourcesCheck(scene),
      ...outboundSteps(scene),
      pluginUnchangedStep(scene),
      ...podMtuSteps(scene),
      ...endpointReachable(scene),
      ...virtualAddressChecks(scene),
      firewallCheck(scene),
      ...connectionSteps(scene),
      ...loginChecks(scene),
      ...addonChecks(scene),
      ...(hasItsPrograms(scene) ? [...kubeletCheckSteps(scene), ...knownFlagsSteps(scene)] : []),
    ],
  },
  {
    id: 'upgrade-check',
    title: 'Check whether the cluster can be upgraded',
    why: 'Whatever would stop an upgrade halfway is found here, all at once and before anything is changed.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: clusterGateSteps,
  },
  {
    id: 'upgrade-hosts',
    title: 'Check whether the hosts can be upgraded',
    why: 'With a full disk, an expired certificate or a removed flag, a node would not start again after its upgrade.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: hostGateSteps,
  },
  {
    id: 'system',
    title: 'Update the operating system',
    why: 'Landfall records the state of the host, so that reset can restore it. Updates, and a reboot if one is needed, come before Kubernetes is installed: later they would interrupt the cluster.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [
      ...originalStateSteps(scene),
      ...trustSteps(scene),
      ...osFamilyOf(scene.facts).proxySteps(scene),
      ...systemSteps(scene),
    ],
  },
  {
    id: 'prepare',
    title: 'Prepare the hosts',
    why: 'kubelet and the pod network need certain kernel modules and settings. They must be permanent, or the node fails after its next reboot.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [
      ...prepareSteps(scene),
      ...timeSteps(scene),
      ...nameSteps(scene),
      ...swapSteps(scene),
      ...ipv6Steps(scene),
      ...journalSteps(scene),
      ...kernelSteps(scene.cluster.host),
      forwardingStep(scene),
      oldRulesStep(),
      ...networkManagerSteps(),
      ...virtualAddressSteps(scene),
      ...nftablesSteps(scene),
    ],
  },
  {
    id: 'login',
    title: 'Open the new SSH access',
    why: 'sshd listens on the port set in cluster.yaml, in addition to the old one. Nothing is closed yet, so a mistake cannot lock you out.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [...firewallRules(scene), ...loginSteps(scene)],
  },
  {
    id: 'login-proof',
    title: 'Test SSH from this machine',
    why: 'A firewall between this machine and the host can block the new port. Only a login from here shows that it works.',
    stage: 'operator',
    on: allNodes,
    when: 'always',
    steps: (scene) => [...firewallLoginSteps(scene), ...loginTestSteps(scene)],
  },
  {
    id: 'login-end',
    title: 'Close the old SSH access',
    why: 'The new SSH access works, so the old port is closed. Logins that cluster.yaml does not allow, such as passwords, are refused from now on.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [...saveFirewallSteps(scene), ...closeOldPortSteps(scene), ...loginSettings(scene)],
  },
  {
    id: 'secrets-key',
    title: 'Create the key for Secrets',
    why: 'The key is created on one control plane. It reaches the others through SSH, and is never stored on this machine.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    neededBy: JOINING_PHASES,
    steps: keySteps,
  },
  {
    id: 'api-files',
    title: 'Write the files of the API server',
    why: 'The API server does not start if a file that its flags name is missing. kubeadm does not create or copy these files.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    neededBy: JOINING_PHASES,
    steps: (scene) => [interruptedChangeStep(), ...keyCopySteps(scene), ...apiFileSteps(scene)],
  },
  {
    id: 'upgrade-prepare',
    title: 'Prepare the upgrade',
    why: 'All nodes download the packages and images of the new version first. So nothing that cannot be downloaded stops the upgrade halfway, and each node is out of service only for a short time.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: ifToUpgrade((scene) => [...upgradePreparationSteps(scene), ...knownFlagsSteps(scene)]),
  },
  {
    id: 'upgrade-network',
    title: 'Upgrade the network plugin',
    why: 'If the present release of the plugin does not support the new Kubernetes, it is replaced first. Its next release supports both versions.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: (scene) => (isBetweenNodes(scene.hosts, scene.lock) ? pluginUpgradeSteps(scene) : []),
  },
  {
    id: 'upgrade-etcd',
    title: 'Prepare etcd for its next version',
    why: 'The members of etcd get their new version one after the other, so two versions must work together for a while.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    pace: 'one by one',
    steps: ifToUpgrade(etcdBefore37Steps),
  },
  {
    id: 'upgrade',
    title: 'Upgrade the control planes',
    why: 'A kubelet must not be newer than its API server, so the control planes come first. One at a time is drained and upgraded, and the next one follows only when it works again.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    pace: 'one by one',
    steps: ifToUpgrade(nodeUpgradeSteps),
  },
  {
    id: 'upgrade-service',
    title: 'Prepare the upgrade of the workers',
    why: 'Services must follow the pods that leave a worker. After its upgrade, each worker must show that its pods can be reached.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: beforeWorkersSteps,
  },
  {
    id: 'upgrade-workers',
    title: 'Upgrade the workers',
    why: 'Your workloads run on while a few workers at a time are drained and upgraded.',
    stage: 'nodes',
    on: workers,
    when: 'always',
    batches: workerBatches,
    steps: ifToUpgrade((scene) => {
      const missing = planesAnswer(scene);
      return missing.length > 0 ? missing : nodeUpgradeSteps(scene);
    }),
  },
  {
    id: 'packages',
    title: 'Install packages',
    why: 'kubeadm, kubelet, kubectl and the container runtime come from the repositories of their projects. landfall.lock records their exact versions, so every node gets the same ones.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: packageSteps,
  },
  {
    id: 'runtime',
    title: 'Start the container runtime',
    why: 'kubelet runs all pods through the container runtime, those of the control plane included. Without it, nothing starts.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [
      packagedUnits(scene),
      ...runtimeSteps(scene),
      ...runtimeFor(scene).repairs(scene),
      ...freeAddresses(scene),
    ],
  },
  {
    id: 'node-settings',
    title: 'Protect the nodes',
    why: 'kubelet gets its limits for pods before the first pod runs. The metrics ports are closed before anything listens on them.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    neededBy: JOINING_PHASES,
    steps: (scene) => [
      ...metricsGuardSteps(scene),
      ...(hasItsPrograms(scene) ? [] : kubeletCheckSteps(scene)),
      kubeletSettingsStep(scene),
    ],
  },
  {
    id: 'storage-hosts',
    title: 'Prepare the hosts for volumes',
    why: 'Each host records which disks and folders have volumes. reset keeps them, and names them.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    neededBy: [...JOINING_PHASES, 'addons'],
    steps: takeStorageSteps,
  },
  {
    id: 'clock',
    title: 'Check the clocks',
    why: 'Certificates are created from here on. If the clock of this host is ahead, other hosts reject them as not yet valid.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [clockStep(scene)],
  },
  {
    id: 'control-plane',
    title: 'Initialize the control plane',
    why: 'The control plane consists of etcd, the API server, the controller manager and the scheduler. Without it there is no cluster to join.',
    stage: 'nodes',
    on: firstControlPlane,
    when: 'always',
    steps: controlPlaneSteps,
  },
  {
    id: 'endpoint-names',
    title: 'Add endpoint names to the certificates',
    why: "Every API server's certificate must list the endpoint name, or clients reject it. So the names are added before any client uses them.",
    stage: 'nodes',
    on: joiningControlPlanes,
    when: 'always',
    pace: 'one by one',
    steps: joinedNames,
  },
  {
    id: 'endpoint-told',
    title: 'Publish the API endpoint',
    why: 'A joining host has only a token. The cluster-info ConfigMap, readable without login, tells it where the API server is.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: (scene) => [clusterInfo(scene)],
  },
  {
    id: 'updates',
    title: 'Enable security updates',
    why: 'Automatic updates start only now, because they could interrupt an installation. They do not change the Kubernetes packages, which are on hold.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => osFamilyOf(scene.facts).securityUpdates(scene),
  },
  {
    id: 'serving-first',
    title: "Approve the first kubelet's certificate",
    why: 'Landfall runs etcdctl in the etcd pod, through kubelet. This fails until kubelet has its certificate, which the controller manager signs some seconds after it has started.',
    stage: 'nodes',
    on: firstControlPlane,
    when: 'always',
    steps: (scene) => (isSingleControlPlane(scene) ? [] : ownCertificateSteps(scene, 'control-plane')),
  },
  {
    id: 'join-ticket',
    title: 'Create join tokens',
    why: 'A host can join only with a token from the cluster. Before another control plane joins, all members of etcd must be healthy.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: (scene) => [...quorumSteps(scene), ...joinTokenSteps(scene)],
  },
  {
    id: 'join-control-plane',
    title: 'Join the control planes',
    why: 'With three control planes, the cluster keeps working when one of them fails. They join one at a time: the next one waits until etcd has given the previous one a vote.',
    stage: 'nodes',
    on: joiningControlPlanes,
    when: 'always',
    pace: 'one by one',
    steps: joinControlPlaneSteps,
  },
  {
    id: 'join',
    title: 'Join the workers',
    why: 'Workers run your workloads. They do not depend on each other, so all of them join at the same time.',
    stage: 'nodes',
    on: workers,
    when: 'always',
    steps: joinSteps,
  },
  {
    id: 'join-end',
    title: 'Revoke join tokens',
    why: 'Anyone with a join token can add a machine to the cluster. The nodes that have joined no longer need their tokens.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    closes: 'join-ticket',
    steps: tokenCleanupSteps,
  },
  {
    id: 'endpoint',
    title: 'Move nodes to the new endpoint',
    why: 'Some nodes still use another endpoint than the one in cluster.yaml. They move one at a time, and only if the new endpoint answers from that node. Otherwise the node would become NotReady.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    pace: 'one by one',
    steps: (scene) => (isMoving(scene) ? endpointServers(scene) : []),
  },
  {
    id: 'network',
    title: 'Install the network plugin',
    why: 'The network plugin gives pods their addresses and connects them. Without it no node becomes Ready, and your pods stay Pending.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    // With a single control plane, no step before this phase runs etcdctl. So the wait for the kubelet
    // certificate can overlap with the start of the plugin.
    steps: (scene) => [
      ...coreDnsSteps(scene),
      ...kubeProxySettingsSteps(scene),
      ...networkSteps(scene, isSingleControlPlane(scene) ? ownCertificateSteps(scene, 'control-plane') : []),
    ],
  },
  {
    id: 'serving',
    title: 'Approve kubelet certificates',
    why: 'The kubelets of the workers have requested certificates. Until Landfall approves them, kubectl logs and kubectl exec fail for pods on these nodes.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: certificateApprovalSteps,
  },
  {
    id: 'serving-end',
    title: 'Check kubelet certificates',
    why: 'kubectl logs, kubectl exec and metrics go through kubelet. They fail with a TLS error until kubelet has its certificate.',
    stage: 'nodes',
    on: workers,
    when: 'always',
    steps: certificateCheckSteps,
  },
  {
    id: 'components',
    title: 'Configure the control plane',
    why: 'kubeadm sets the flags of the control plane only when a host joins. Later changes in cluster.yaml are applied here, one control plane at a time.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    steps: componentSteps,
  },
  {
    id: 'insistence',
    title: 'Require signed kubelet certificates',
    why: 'By default the API server accepts any certificate from a kubelet, so another machine could pretend to be a node. All kubelets have signed certificates now, so the API server can require them. It also gets a setting with which it restarts within seconds.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    pace: 'one by one',
    steps: apiServerFlagSteps,
  },
  {
    id: 'join-network',
    title: 'Connect new nodes',
    why: 'The network plugin must write its configuration on each node. Without it, a new node stays NotReady.',
    stage: 'nodes',
    on: (cluster) => [...joiningControlPlanes(cluster), ...workers(cluster)],
    when: 'always',
    steps: joinNetworkSteps,
  },
  {
    id: 'exchange',
    title: 'Replace the container runtime',
    why: 'cluster.yaml names another container runtime than some nodes use. One node at a time is drained and switched to the new runtime, while the cluster keeps running.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    pace: 'one by one',
    steps: runtimeReplacementSteps,
  },
  {
    id: 'workloads',
    title: 'Set labels and taints',
    why: 'Labels and taints of the nodes decide where pods may run. Without them, pods run on the wrong nodes or stay Pending.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: (scene) => [
      ...workloadSteps(scene),
      ...labelAndTaintSteps(scene),
      testDeleted(scene, {
        id: 'workloads/no-proof',
        title: 'Remove an interrupted cluster test',
        why: 'A run that was interrupted during the cluster test leaves its pods and an open port behind.',
        after: ['control-plane/api-ready'],
      }),
      ...caExpirySteps(scene),
    ],
  },
  {
    id: 'metrics-server',
    title: 'Install metrics-server',
    why: 'Without it, kubectl top fails, and autoscalers never change the number of pods.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: metricsServerSteps,
  },
  {
    id: 'secrets-use',
    title: 'Encrypt Secrets',
    why: 'All control planes have the key now. They begin to use it without a restart, and existing Secrets are written again.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    steps: encryptionSteps,
  },
  {
    id: 'etcd',
    title: 'Configure etcd',
    why: 'etcd stores the whole state of the cluster. By default there are no snapshots of it, and it rejects writes once its database has reached 2 GB.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    pace: 'one by one',
    steps: (scene) => [...purgeSteps(scene), ...etcdSteps(scene)],
  },
  {
    id: 'network-end',
    title: 'Check the pod network',
    why: 'Every node must be Ready, pods must start, and CoreDNS must run. Otherwise you would find the fault only in your own workloads.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: networkEndSteps,
  },
  {
    id: 'endpoint-end',
    title: 'Remove the old endpoint',
    why: 'The old endpoint name is removed once no node uses it. Left in /etc/hosts, it would hide that the name is no longer valid.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [...noOldName(scene), ...nodeDns(scene)],
  },
  {
    id: 'disk',
    title: 'Write new files to disk',
    why: 'Linux keeps new files in memory for about half a minute. A power cut in this time would leave them empty, and the node would not start again.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: (scene) => [
      ...fileModeSteps(scene),
      syncStep(isFirstControlPlane(scene.cluster, scene.node) ? 'control-plane/init' : 'join/member'),
    ],
  },
  {
    id: 'metrics-api',
    title: 'Enable the metrics API',
    why: 'metrics-server has started during the last phases. Now the API server can use it.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: metricsApiSteps,
  },
  {
    id: 'addons-hosts',
    title: 'Prepare the hosts for monitoring',
    why: 'Some facts that alerts need can be read only by root on the host.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    neededBy: ['addons'],
    steps: addonNodeSteps,
  },
  {
    id: 'addons',
    title: 'Install add-ons',
    why: 'Kubernetes itself has no load balancer, no ingress controller, no certificates for applications and no storage. Each add-on is installed when the one before it works.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: addonSteps,
  },
  {
    id: 'addons-end',
    title: 'Prepare the control planes for add-ons',
    why: 'Every control plane can request certificates and update add-ons, so that one of them can fail.',
    stage: 'nodes',
    on: controlPlanes,
    when: 'always',
    steps: addonHostSteps,
  },
  {
    id: 'storage',
    title: 'Update the disks of Ceph',
    why: 'Rook only adds disks. Without this phase, a disk that you remove from cluster.yaml would keep its data and its daemon.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: osdSteps,
  },
  {
    id: STORAGE_END,
    title: 'Record the disks of Ceph',
    why: 'With this record, a disk can be replaced after it has failed.',
    stage: 'nodes',
    on: allNodes,
    when: 'always',
    steps: recordOsdSteps,
  },
  {
    id: 'record',
    title: 'Record the applied configuration',
    why: 'The cluster keeps a copy of the applied cluster.yaml. With it, Landfall stops another operator from undoing your changes with an older file.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'always',
    steps: recordSteps,
  },
  {
    id: 'proof',
    title: 'Test the cluster from inside',
    why: 'Every component can report that it is healthy while pods cannot reach each other. So Landfall starts a web server in a pod and requests its page from another pod and from a node.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'changed',
    steps: (scene) => [
      ...insideTestSteps(scene),
      ...httpsRouteSteps(scene),
      ...volumeTestSteps(scene),
      ...metricsTestSteps(scene),
      ...targetTestSteps(scene),
      ...logTestSteps(scene),
    ],
  },
  {
    id: 'proof-outside',
    title: 'Test it from outside',
    why: 'A firewall can block your users although everything works inside the cluster. So Landfall requests the page from this machine too.',
    stage: 'operator',
    on: firstControlPlane,
    when: 'changed',
    steps: (scene) => [...outsideTestSteps(scene), ...httpsPageSteps(scene)],
  },
  {
    id: 'proof-policies',
    title: 'Test NetworkPolicies',
    why: 'A cluster that ignores NetworkPolicies reports no error. So Landfall blocks a connection that has worked, and allows it again.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'changed',
    steps: policyTestSteps,
  },
  {
    id: 'proof-end',
    title: 'Clean up the test',
    why: 'The test pods and their open port are no longer needed.',
    stage: 'seat',
    on: firstControlPlane,
    when: 'changed',
    steps: testCleanupSteps,
  },
];

/**
 * The phases in order. Their steps are tried again while the API server is busy, and interrupt a control plane only while all others are
 * ready. They interrupt a node only while Ceph is healthy.
 */
export const PHASES: readonly Phase[] = TABLE.map((phase) => ({
  ...phase,
  steps: (scene) =>
    besidesUpgrade(phase, scene, phase.steps(scene))
      .map(withApiRetry)
      .map((step) =>
        phase.stage === 'nodes' ? whenCephIsHealthy(scene, whenOthersAreReady(scene, step)) : step,
      ),
}));
