import { sh } from '../../shell/sh.ts';
import { apiNamesStep } from '../kubeadm/api-certificate.ts';
import { API_CLUES } from '../base/clues.ts';
import { savedEndpoint } from '../endpoint/published.ts';
import { endpointServers, isMoving } from '../endpoint/kubeconfigs.ts';
import { imageSteps } from '../runtime/images.ts';
import { CONTROL_PLANE_CLUES } from './clues.ts';
import { KUBELET_CLUES, KUBELET_DOWN } from './init-clues.ts';
import { knownFlagsSteps } from './known-flags.ts';
import { initSteps } from './init.ts';
import { settingsProbe } from '../kubeadm/cluster-records.ts';
import { controlPlaneErrors, kubeletErrors } from '../base/last-words.ts';
import { check } from '../kinds/check.ts';
import { sinceStart, HAS_READ_FILES } from '../kinds/unit.ts';
import { keptSettings, superAdmin } from './kubeadm-settings.ts';
import { kubeadmConfigStep } from '../kubeadm/config.ts';
import { certificateRenewalStep, renewalTimerStep } from './certificate-renewal.ts';
import { apiProbe, nodeAddress, nodesProbe } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { FILES } from '../base/places.ts';
import { certificateRequestSetup } from './kubelet-certificates.ts';
import type { Step } from '../base/step.ts';
import { addressOnHost } from '../endpoint/virtual-address.ts';

/** From the kubeadm configuration to a ready API server that lists its node. */
export function controlPlaneSteps(scene: Scene): readonly Step[] {
  return [
    ...addressOnHost(scene),
    kubeadmConfigStep(scene),
    ...kubeadmConfigSteps(scene),
    ...initSteps(scene),
    ...readySteps(scene),
  ];
}

/** Validates the kubeadm configuration, and pulls the images that it needs. */
export function kubeadmConfigSteps(scene: Scene): readonly Step[] {
  return [
    check(
      {
        id: 'control-plane/config-valid',
        title: 'Validate the kubeadm configuration',
        why: 'Field names change between versions of kubeadm. The installed version checks every field now, before kubeadm init would fail on one.',
        see: ['https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-config/'],
        after: ['control-plane/kubeadm-config', 'packages/installed'],
        clues: [
          {
            match: /KubeProxyConfiguration/,
            means: 'kube-proxy does not know a field in kubeProxy.config, or its value has the wrong type',
            try: 'correct or remove the field in cluster.yaml',
          },
          {
            match:
              /unknown field|strict decoding error|no kind .* is registered|cannot unmarshal|unknown apiVersion|old API spec/i,
            means: 'the file was written for another version of kubeadm',
            try: 'kubeadm version; compare it with kubernetes: in cluster.yaml and with landfall.lock',
            diagnosis: 'H30',
          },
        ],
      },
      { read: sh`timeout 20 kubeadm config validate --config ${FILES.kubeadm}`, want: 'ok' },
    ),
    ...imageSteps(scene),
    ...(scene.facts.member === true ? [] : knownFlagsSteps(scene)),
  ];
}

const KUBELET = {
  unit: 'kubelet',
  reads: [
    '/var/lib/kubelet/config.yaml',
    '/var/lib/kubelet/kubeadm-flags.env',
    '/etc/default/kubelet',
    '/etc/systemd/system/kubelet.service.d',
    '/usr/lib/systemd/system/kubelet.service.d',
  ],
  program: '/usr/bin/kubelet',
} as const;

/** The step that keeps kubelet running, on a control plane or a worker. */
export function kubeletStep(about: Pick<Step, 'id' | 'why' | 'after'>): Step {
  return {
    ...about,
    title: 'Run kubelet with its current settings',
    see: ['https://kubernetes.io/docs/reference/command-line-tools-reference/kubelet/'],
    disturbs: 'service',
    within: 30,
    awaits: 'kubelet',
    // A kubelet that crashes is active between two crashes. So one that started just now must also answer. 10248 is its healthzPort.
    read: sh`
      state=$(systemctl show -p ActiveState ${KUBELET.unit})
      since=$(systemctl show -p ActiveEnterTimestampMonotonic --value ${KUBELET.unit})
      echo "$state"
      ${sinceStart(KUBELET)}
      if [ "$state" != ActiveState=active ]; then ${kubeletErrors}
      elif [ $(($(cut -d . -f 1 /proc/uptime) - \${since:-0} / 1000000)) -lt 3 ] && ! curl -fs -m 1 -o /dev/null http://127.0.0.1:10248/healthz; then echo 'started just now'; fi`,
    want: `ActiveState=active\n${HAS_READ_FILES}`,
    // kubeadm may have just started kubelet: then it needs no restart.
    make: sh`
      if systemctl -q is-active ${KUBELET.unit} && { ${sinceStart(KUBELET)}; } | grep -qx ${HAS_READ_FILES}; then exit; fi
      systemctl daemon-reload
      systemctl restart ${KUBELET.unit}`,
    clues: [
      ...KUBELET_CLUES,
      // A kubelet that has "started just now" when the time is up has crashed again and again.
      { ...KUBELET_DOWN, match: /^(ActiveState=|started just now)/ },
    ],
  };
}

/** The steps on a control plane whose API server has been started. */
function readySteps(scene: Scene): readonly Step[] {
  const { cluster, lock, node, facts } = scene;
  const settings = {
    clusterName: cluster.name,
    dnsDomain: cluster.network.domain,
    kubernetesVersion: `v${lock.kubernetes}`,
    podSubnet: cluster.network.pods,
    serviceSubnet: cluster.network.services,
  };
  return [
    certificateRenewalStep(scene, {
      id: 'control-plane/certificates',
      after: ['control-plane/kubeadm-config', 'control-plane/no-torn-files', 'control-plane/init'],
    }),
    apiNamesStep(scene, {
      id: 'control-plane/api-names',
      after: ['control-plane/kubeadm-config', 'control-plane/init'],
    }),
    kubeletStep({
      id: 'control-plane/kubelet',
      why: 'kubelet starts all pods of the node, also those of the control plane, and restarts them when they fail. Pods run on without kubelet, so you would notice only when a new pod does not start, or when the node is NotReady.',
      after: ['control-plane/init'],
    }),
    apiReadyStep(scene, { id: 'control-plane/api-ready', after: ['control-plane/init'] }),
    check(
      {
        id: 'control-plane/node',
        title: 'Check that the node is registered',
        why: 'kubelet registers the node with its name, address and version. With a wrong address, other nodes cannot reach this one.',
        see: ['https://kubernetes.io/docs/concepts/architecture/nodes/'],
        after: ['control-plane/kubelet', 'control-plane/api-ready'],
        probes: [nodesProbe(scene)],
        within: 60,
        awaits: 'kubelet to register the node',
        clues: [
          {
            match: /nodes .* not found|NotFound/,
            means:
              'kubelet has not registered the node: it does not run, or its certificate contains another name',
            try: 'systemctl status kubelet; journalctl -u kubelet -n 50',
            diagnosis: 'H97',
          },
          ...API_CLUES,
        ],
      },
      {
        read: sh`
          probe nodes | awk -F '|' -v name=${node.name} '$1 == name { print $1, $2, $3; seen = 1 } END { if (!seen) print "not registered" }'`,
        want: `${node.name} ${nodeAddress(node, facts)} v${lock.kubernetes}`,
      },
    ),
    check(
      {
        id: 'control-plane/settings',
        title: 'Compare the cluster with cluster.yaml',
        why: 'The name, the networks and the DNS domain of a cluster are fixed when it is created. A later change in cluster.yaml has no effect on them, so a difference is reported here.',
        see: ['https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-reconfigure/'],
        after: ['control-plane/api-ready'],
        probes: [settingsProbe(scene)],
        clues: [
          {
            match: /^kubernetesVersion: /,
            means: 'the cluster runs another version than landfall.lock records',
            try: 'restore landfall.lock from git; or, if the cluster is newer, run landfall upgrade --to with its version',
          },
          {
            match: /^(podSubnet|serviceSubnet|dnsDomain|clusterName): /,
            means: 'the cluster was created with another value than cluster.yaml has now',
            try: 'restore the old value in cluster.yaml; another value needs a new cluster',
          },
          ...API_CLUES,
        ],
      },
      {
        read: sh`
          probe kubeadm_settings | tr -d '"' | sed -n 's/^ *\(\('${Object.keys(settings).join('\\|')}'\): .*\)$/\1/p' | sort`,
        want: Object.entries(settings)
          .map(([key, value]) => `${key}: ${value}`)
          .sort()
          .join('\n'),
      },
    ),
    savedEndpoint(scene),
    ...keptSettings(scene),
    ...(isMoving(scene) ? [] : endpointServers(scene)),
    ...certificateRequestSetup(scene, 'control-plane'),
    ...superAdmin(scene),
    renewalTimerStep(scene, { id: 'control-plane/renewal', after: ['control-plane/init'] }),
  ];
}

/** Waits until the API server of this node is ready. */
export function apiReadyStep(scene: Scene, about: Pick<Step, 'id' | 'after'>): Step {
  return check(
    {
      ...about,
      title: 'Wait for the API server',
      why: 'All later steps need the API server. It is ready when it has started completely and reaches etcd. Before that it already accepts connections, but requests fail.',
      see: ['https://kubernetes.io/docs/reference/using-api/health-checks/'],
      within: 240,
      awaits: 'the API server',
      probes: [apiProbe(scene)],
      clues: [...KUBELET_CLUES, ...CONTROL_PLANE_CLUES, ...API_CLUES],
    },
    {
      read: sh`
        probe api | grep . || {
          echo 'not ready'
          ${controlPlaneErrors}
        }`,
      want: 'ok',
    },
  );
}
