import { heredoc, type Shell, sh } from '../../shell/sh.ts';
import { bridgeStep } from './flannel-bridge.ts';
import { calicoHealth, calicoSteps, calicoVersion } from './calico.ts';
import { ciliumHealth, ciliumSteps } from './cilium.ts';
import { API_CLUES } from '../base/clues.ts';
import { dnsSpread } from './dns-spread.ts';
import { proxyServer } from '../endpoint/published.ts';
import { namedInPods } from '../endpoint/names.ts';
import { CONFLIST_TEXT, flannelObjects } from './flannel.ts';
import { check } from '../kinds/check.ts';
import { manifest } from '../kinds/manifest.ts';
import {
  apiProbe,
  kubectl,
  nodesProbe,
  rolloutsProbe,
  answeringNodes,
  withoutAwayNodes,
} from '../base/node.ts';
import { networkLoaded } from './runtime-config.ts';
import type { Scene } from '../base/phase.ts';
import {
  CNI_FOLDER,
  type PluginSettings,
  pluginSettings,
  podTrafficText,
  PLUGIN_MARKS,
} from '../base/plugin.ts';
import { pluginClues } from './clues.ts';
import { onePluginStep } from './installed-plugin.ts';
import { enforcesPolicies, POLICY_OBJECTS, policySteps } from './policies.ts';
import { podRoutes } from './pod-routes.ts';
import { rolledOut } from './rollout.ts';
import { serviceRules } from './service-rules.ts';
import type { Clue, Step, StepId } from '../base/step.ts';

/** The steps after which every kubelet reports to the cluster. */
function running({ cluster }: Scene): readonly StepId[] {
  return ['control-plane/kubelet', ...(cluster.nodes.length === 1 ? [] : (['join/node'] as const))];
}

function cluesOf({ cluster }: Scene): readonly Clue[] {
  const { plugin } = cluster.network;
  return pluginClues(plugin === 'none' ? undefined : plugin);
}

/**
 * Installs the pod network, Services and DNS. {@link networkEndSteps} checks that they work.
 * @param meanwhile steps that can wait while the images of the plugin are downloaded.
 */
export function networkSteps(scene: Scene, meanwhile: readonly Step[]): readonly Step[] {
  const release = pluginSettings(scene.cluster, scene.lock);
  const steps = release === undefined ? [] : pluginSteps(scene, release);
  return [
    ...proxyServer(scene),
    ...namedInPods(scene),
    ...(release === undefined
      ? meanwhile
      : [
          onePluginStep(scene),
          ...steps,
          ...meanwhile,
          conflist(scene, release, {
            id: 'network/conflist',
            after: [steps.at(-1)?.id ?? 'control-plane/api-ready'],
          }),
          networkLoaded(scene, release, {
            id: 'network/loaded',
            after: ['runtime/answers', 'network/conflist'],
          }),
          ...bridgeOf(release, { id: 'network/bridge', after: ['runtime/answers', 'network/conflist'] }),
          ...podRoutes(scene, release, { id: 'network/pod-routes', after: ['network/conflist'] }),
        ]),
    ...serviceRules(scene, { id: 'network/service-rules', after: ['control-plane/api-ready'] }),
  ];
}

/** Checks the pod network, after the plugin had time to start on every node. */
export function networkEndSteps(scene: Scene): readonly Step[] {
  const release = pluginSettings(scene.cluster, scene.lock);
  return release === undefined
    ? upSteps(scene, 'control-plane/api-ready', [])
    : [
        ...upSteps(scene, 'network/loaded', release.plugin === 'flannel' ? ['network/bridge'] : []),
        ...healthSteps(scene, release),
      ];
}

/** Brings the plugin of a running cluster to the release in landfall.lock, and waits until that release works. */
export function pluginUpgradeSteps(scene: Scene): readonly Step[] {
  const release = pluginSettings(scene.cluster, scene.lock);
  if (release === undefined) return [];
  return [
    onePluginStep(scene),
    ...pluginSteps(scene, release),
    ...(release.plugin === 'calico' ? [calicoVersion(scene, release)] : []),
    ...healthSteps(scene, release),
  ];
}

/** The bridge of flannel on this node; other plugins have none. */
export function bridgeOf({ plugin }: PluginSettings, about: Pick<Step, 'id' | 'after'>): readonly Step[] {
  return plugin === 'flannel' ? [bridgeStep(about)] : [];
}

/** The steps that install the plugin. The last one starts it. */
function pluginSteps(scene: Scene, release: PluginSettings): readonly Step[] {
  switch (release.plugin) {
    case 'flannel':
      return [flannel(scene, release)];
    case 'calico':
      return calicoSteps(scene, release);
    case 'cilium':
      return ciliumSteps(scene, release);
  }
}

/** These come last: the plugin becomes ready late, and no step before them needs it to be. */
function healthSteps(scene: Scene, { plugin }: PluginSettings): readonly Step[] {
  const runs = rolledOut(scene, {
    id: `network/${plugin}-runs`,
    title: 'Run the network plugin on every node',
    why: 'The network plugin runs as a pod on each node, and installs its program and its configuration there. A node without it stays NotReady.',
    see: ['https://kubernetes.io/docs/concepts/cluster-administration/addons/'],
    after: [...running(scene), `network/${plugin}`, 'network/conflist'],
    what: `${PLUGIN_MARKS[plugin].namespace}/DaemonSet/${PLUGIN_MARKS[plugin].daemonSet}`,
    label: PLUGIN_MARKS[plugin].label,
    clues: cluesOf(scene),
  });
  switch (plugin) {
    case 'flannel':
      return [runs, ...policySteps(scene, cluesOf(scene))];
    case 'calico':
      return [runs, calicoHealth(scene, cluesOf(scene))];
    case 'cilium':
      return [runs, ciliumHealth(scene, cluesOf(scene))];
  }
}

function flannel(scene: Scene, release: PluginSettings): Step {
  return manifest(
    {
      id: 'network/flannel',
      title: `Install ${release.title} ${release.version}`,
      why: `flannel gives each node a subnet of the pod network and connects the pods of all nodes. ${podTrafficText(release)}. Without a network plugin no node becomes Ready.`,
      see: ['https://github.com/flannel-io/flannel'],
      after: ['control-plane/api-ready'],
      long: true,
      clues: API_CLUES,
    },
    { ask: kubectl(scene), ready: apiProbe(scene) },
    [...flannelObjects(scene, release), ...(enforcesPolicies(scene) ? POLICY_OBJECTS : [])],
  );
}

/** Whether the file is unchanged. The exact content is known only for flannel; for other plugins the file must name the plugin. */
function isUnchanged(plugin: PluginSettings['plugin'], path: string): Shell {
  return plugin === 'flannel'
    ? sh`cmp -s - ${path} ${heredoc(CONFLIST_TEXT)}`
    : sh`grep -q ${`"type": *"${plugin}`} ${path}`;
}

/** The pod of the plugin writes this file when it starts. When the file is missing or changed, a new pod writes it again. */
export function conflist(
  scene: Scene,
  { plugin, title }: PluginSettings,
  about: Pick<Step, 'id' | 'after'>,
): Step {
  const { namespace, label, conflist: name, ready } = PLUGIN_MARKS[plugin];
  const path = `${CNI_FOLDER}/${name}`;
  const written = `${path}, as ${title} wrote it`;
  const ask = sh`${kubectl(scene)} -n ${namespace}`;
  const first = sh`ls ${CNI_FOLDER}/*.conf ${CNI_FOLDER}/*.conflist ${CNI_FOLDER}/*.json 2>/dev/null | sort | head -n 1`;
  return {
    ...about,
    title: 'Use the configuration of the network plugin',
    why: `The runtime uses the first file in /etc/cni/net.d. If that is not the one of ${title}, pods get addresses outside the pod network, and pods on different nodes cannot reach each other.`,
    see: ['https://kubernetes.io/docs/concepts/extend-kubernetes/compute-storage-net/network-plugins/'],
    within: plugin === 'flannel' ? 180 : 300,
    awaits: `${title} to write its configuration`,
    clues: [
      {
        match: new RegExp(`^(?!.*${name.replaceAll('.', String.raw`\.`)})\\S*/etc/cni/net\\.d/`),
        means: `the runtime uses another file, because its name comes before the one of ${title}`,
        try: 'landfall apply --only runtime removes it; then delete the pods with wrong addresses',
        diagnosis: 'H16',
      },
      ...cluesOf(scene),
    ],
    read: sh`
      first=$(${first})
      if [ "$first" != ${path} ]; then echo "\${first:-none}"
      elif ${isUnchanged(plugin, path)}
      then echo ${written}
      else echo ${`${path}, changed since ${title} wrote it`}; fi`,
    want: written,
    make: sh`
      case $(${first}) in '' | ${path}) ;; *) exit 1 ;; esac
      ready() {
        ${ask} get pods -l ${label} --field-selector ${`spec.nodeName=${scene.node.name}`} \
          -o ${'jsonpath={range .items[?(@.status.containerStatuses[0].ready==true)]}{.metadata.name} {end}'}
      }
      # When many nodes join at once, the API server may answer late. A request that timed out counts as twelve tries.
      seek() { pods=$(ready) || { pods=; tries=$((tries + 12)); }; }
      # Just after a restart of the runtime, a pod that has already written the file is not ready, like one that has yet to write it.
      tries=0; seek
      while [ -z "$pods" ] && [ "$tries" -lt 150 ] && ! [ -e ${path} ]; do tries=$((tries + 1)); sleep 0.4; seek; done
      if [ -n "$pods" ]; then ${ask} delete pod $pods --wait=false
      else
        echo 'the pod that writes the file is starting'
        # kubelet tries a pod that started too early again only after 10 to 15 seconds, but starts a new pod at once.
        tries=0
        while [ -e ${path} ] && ! [ -e ${ready ?? path} ] && [ "$tries" -lt 100 ]; do tries=$((tries + 1)); sleep 0.2; done
        ${scene.node.role === 'worker' ? sh`:` : sh`${kubectl(scene)} -n kube-system delete pod -l k8s-app=kube-dns --field-selector status.phase=Pending --wait=false`}
      fi`,
  };
}

/** kube-proxy runs on every node, or on none when the plugin replaces it: two programs would overwrite the rules of each other. */
function kubeProxySteps(scene: Scene): readonly Step[] {
  if (scene.cluster.network.kubeProxy === 'keep') {
    return [
      rolledOut(scene, {
        id: 'network/kube-proxy',
        title: 'Run kube-proxy on every node',
        why: 'The address of a Service belongs to no machine. On every node, kube-proxy writes rules that send connections for it to the pods of the Service. Without these rules, Services do not answer.',
        see: ['https://kubernetes.io/docs/reference/networking/virtual-ips/'],
        after: [...running(scene), 'control-plane/api-ready'],
        what: 'kube-system/DaemonSet/kube-proxy',
        label: 'k8s-app=kube-proxy',
        clues: cluesOf(scene),
      }),
    ];
  }
  return [
    check(
      {
        id: 'network/no-kube-proxy',
        title: 'Check that kube-proxy is not installed',
        why: 'Cilium replaces kube-proxy in this cluster. If both run, each has its own rules for the same Services, and connections can fail when the rules differ.',
        see: ['https://docs.cilium.io/en/stable/network/kubernetes/kubeproxy-free/'],
        after: ['control-plane/api-ready'],
        probes: [rolloutsProbe(scene)],
        clues: [
          {
            match: /^kube-proxy is there/,
            means:
              'the cluster was created with kube-proxy, and Landfall does not remove it while connections may use it',
            try: 'set kubeProxy: keep in cluster.yaml; or, once Cilium runs and the cluster is not in use: kubectl -n kube-system delete daemonset,configmap kube-proxy, then reboot the nodes one by one',
          },
          ...API_CLUES,
        ],
      },
      {
        read: sh`
          probe rollouts | awk -F '|' '
            { seen = 1 } $1 == "kube-system/DaemonSet/kube-proxy" { there = 1 }
            END { if (!seen) print "the API server does not answer"; else print there ? "kube-proxy is there" : "none" }'`,
        want: 'none',
      },
    ),
  ];
}

/**
 * @param last the step after which nodes become Ready.
 * @param paths further steps that the connections between pods need.
 */
function upSteps(scene: Scene, last: Step['id'], paths: readonly StepId[]): readonly Step[] {
  const names = answeringNodes(scene).map((n) => n.name);
  return [
    ...kubeProxySteps(scene),
    check(
      {
        id: 'network/nodes-ready',
        title: 'Wait until every node is Ready',
        why: 'A node is Ready when its runtime and its network work. The scheduler places no pods on a node that is not Ready.',
        see: ['https://kubernetes.io/docs/reference/node/node-status/'],
        after: [
          ...running(scene),
          last,
          ...(last === 'network/loaded' && scene.cluster.nodes.length > 1 ? (['join/network'] as const) : []),
        ],
        within: 120,
        awaits: 'the nodes to become Ready',
        probes: [nodesProbe(scene)],
        clues: cluesOf(scene),
      },
      {
        read: sh`
          probe nodes${withoutAwayNodes(scene)} | awk -F '|' -v names=${names.join(' ')} '
            { seen[$1] = 1; if ($4 != "True") { print $1 ": " $7; bad = 1 } }
            END { if (!NR) { print "no nodes found"; exit }
              n = split(names, list, " "); for (i = 1; i <= n; i++) if (!(list[i] in seen)) { print list[i] ": not in the cluster"; bad = 1 }
              if (!bad) print "all ready" }'`,
        want: 'all ready',
      },
    ),
    rolledOut(scene, {
      id: 'network/dns',
      title: 'Run CoreDNS',
      why: 'Pods find Services by name, and CoreDNS resolves these names. Unlike the control plane and kube-proxy, it needs the pod network. So it is also the first sign that pods can start.',
      see: ['https://kubernetes.io/docs/concepts/services-networking/dns-pod-service/'],
      after: ['network/nodes-ready', ...paths],
      what: 'kube-system/Deployment/coredns',
      label: 'k8s-app=kube-dns',
      clues: cluesOf(scene),
    }),
    // While a node is down, CoreDNS cannot always be spread.
    ...(names.length > 1 && scene.away === undefined ? [dnsSpread(scene)] : []),
  ];
}
