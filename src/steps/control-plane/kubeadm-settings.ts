import { isFirstControlPlane, workers } from '../../model/cluster.ts';
import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { settingsProbe } from '../kubeadm/cluster-records.ts';
import { PKI } from '../base/key-files.ts';
import { check } from '../kinds/check.ts';
import { apiServerFlags, days, sharedNames, WATCH_GRACE_PERIOD } from '../kubeadm/config.ts';
import {
  allEtcdFlags,
  COMPONENTS,
  componentFlags,
  FLAGS_VARIABLE,
  flagsRecord,
} from '../kubeadm/components.ts';
import { apiProbe, type StepGroup } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { API_MANIFEST, FILES } from '../base/places.ts';
import type { Step } from '../base/step.ts';

/** On the first control plane: updates the configuration that kubeadm stores in the cluster for joining nodes and upgrades. */
export function keptSettings(scene: Scene): readonly Step[] {
  const { certificates } = scene.cluster;
  const records = COMPONENTS.flatMap(({ section }) => {
    const flags = componentFlags(scene, section);
    return flags.length === 0 ? [] : [`${section}:${flagsRecord(flags)}`];
  });
  const wanted = [
    `certificateValidityPeriod: ${days(certificates.validity)}`,
    ...sharedNames(scene.cluster).map((name) => `- ${name}`),
    ...apiServerFlags(scene.cluster).map(({ name }) => `- name: ${name}`),
    ...allEtcdFlags(scene).flatMap(({ name, value }) => [`- name: ${name}`, `value: ${value}`]),
    ...(certificates.kubelets === 'signed' ? ['serverTLSBootstrap: true'] : []),
  ];
  return [
    ...tokenIssuer(scene),
    {
      id: 'control-plane/kept-settings',
      title: "Update kubeadm's configuration in the cluster",
      why: 'Joining nodes and upgrades use the configuration that kubeadm stores in the cluster, not cluster.yaml. Without this step, they would not get your later changes.',
      see: ['https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-reconfigure/'],
      after: ['control-plane/api-ready', 'control-plane/settings', 'endpoint/kept'],
      probes: [settingsProbe(scene)],
      read: sh`
        probe kubeadm_settings | awk -v wanted=${wanted.join('|')} -v records=${records.join('')} -v variable=${FLAGS_VARIABLE} '
          /^[a-z]/ { section = $1 }
          { gsub(/^ +|"/, ""); there[$0] = 1; if (last == variable) stored = stored section $2; last = $NF }
          END {
            if (stored != records) { print "other flags for the control plane"; bad = 1 }
            n = split(wanted, w, "|")
            for (i = 1; i <= n; i++) if (!(w[i] in there)) { print "missing: " w[i]; bad = 1 }
            if (!bad) print "up to date"
          }'`,
      want: 'up to date',
      make: sh`kubeadm init phase upload-config all --config ${FILES.kubeadm}`,
      clues: API_CLUES,
    },
  ];
}

/** The issuer of tokens is fixed when the cluster is created: a later change would make all existing tokens invalid. */
function tokenIssuer({ cluster }: Scene): readonly Step[] {
  const { tokenIssuer: configured } = cluster.certificates;
  const byDefault = `https://kubernetes.default.svc.${cluster.network.domain}`;
  return [
    check(
      {
        id: 'control-plane/token-issuer',
        title: 'Check the issuer of service account tokens',
        why: 'Other systems that accept service account tokens recognize the cluster by this name. It is part of every token, so it is fixed when the cluster is created. A later change in cluster.yaml has no effect.',
        see: ['https://kubernetes.io/docs/tasks/configure-pod-container/configure-service-account/'],
        after: ['control-plane/init'],
        clues: [
          {
            match: /^https:/,
            means: 'the cluster was created with another issuer than cluster.yaml has now',
            try: 'restore the old value of certificates.tokenIssuer in cluster.yaml; another issuer needs a new cluster',
          },
        ],
      },
      {
        read: sh`sed -n 's/^ *- --service-account-issuer=//p' /etc/kubernetes/manifests/kube-apiserver.yaml 2>/dev/null | head -n 1 | grep . || echo 'none'`,
        want: configured ?? byDefault,
      },
    ),
  ];
}

/** Deletes super-admin.conf after kubeadm init. Root on a control plane can create it again. */
export function superAdmin({ cluster }: Scene): readonly Step[] {
  if (cluster.certificates.superAdmin === 'keep') return [];
  const path = '/etc/kubernetes/super-admin.conf';
  return [
    {
      id: 'control-plane/super-admin',
      title: 'Delete super-admin.conf',
      why: 'kubeadm needs this file only to initialize the cluster. It gives full access, whatever the RBAC rules say, and only a new CA can revoke it. If you need it again, root can create it: kubeadm init phase kubeconfig super-admin.',
      see: ['https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/create-cluster-kubeadm/'],
      after: ['control-plane/init'],
      read: sh`if [ -e ${path} ]; then echo exists; else echo deleted; fi`,
      want: 'deleted',
      make: sh`rm -f ${path}`,
    },
  ];
}

/** Writes the manifest of the API server again with kubeadm, and waits until the API server has restarted. */
const rewriteManifest = sh`
  running() { crictl ps -q --name '^kube-apiserver$'; }
  before=$(running)
  kubeadm init phase control-plane apiserver --config ${FILES.kubeadm}
  sync -f /etc/kubernetes/manifests
  tries=0
  until [ -n "$(running)" ] && [ "$(running)" != "$before" ]; do
    tries=$((tries + 1))
    if [ "$tries" -ge 120 ]; then echo 'the API server did not restart within two minutes'; exit 1; fi
    sleep 1
  done`;

/** On each control plane, after every kubelet has its certificate: the API server verifies it, and stops quickly when it must. */
export function apiServerFlagSteps(scene: Scene): readonly Step[] {
  const { cluster, node } = scene;
  const at = isFirstControlPlane(cluster, node) ? 'control-plane' : 'join';
  return [
    ...(cluster.certificates.kubelets === 'signed' ? [kubeletsVerified(scene, at)] : []),
    watchesClosed(scene, at),
  ];
}

/** Gives the API server a flag, and checks that it is ready with it. @param about the step; `lacking` is what it prints without the flag. */
function apiServerFlag(
  scene: Scene,
  flag: { readonly name: string; readonly value: string },
  about: Pick<Step, 'id' | 'title' | 'why' | 'after' | 'want'> & { readonly lacking: string },
): Step {
  const { lacking, ...step } = about;
  const has = sh`grep -qxE ${` *- --${flag.name}=${flag.value}`} ${API_MANIFEST} 2>/dev/null`;
  return {
    ...step,
    see: ['https://kubernetes.io/docs/reference/command-line-tools-reference/kube-apiserver/'],
    disturbs: 'service',
    within: 240,
    awaits: 'the API server',
    probes: [apiProbe(scene)],
    read: sh`
      if ! ${has}; then echo ${lacking}
      elif [ "$(probe api)" = ok ]; then echo ${step.want}
      else echo 'the API server is not ready'; fi`,
    make: sh`
      if ${has}; then exit; fi
      ${rewriteManifest}`,
    clues: API_CLUES,
  };
}

function kubeletsVerified(scene: Scene, at: StepGroup): Step {
  return apiServerFlag(
    scene,
    { name: 'kubelet-certificate-authority', value: `${PKI}/ca.crt` },
    {
      id: 'serving/insisted',
      title: 'Require signed kubelet certificates',
      why: 'By default the API server accepts any certificate from a kubelet, so another host could pose as a node. Landfall changes this only when every kubelet has a signed certificate: earlier, kubectl logs and kubectl exec would fail on nodes without one.',
      after: [
        `${at}/api-ready`,
        `${at}/serving`,
        ...(workers(scene.cluster).length === 0 ? [] : (['serving/signed'] as const)),
      ],
      lacking: 'accepts any certificate',
      want: 'requires a signed certificate',
    },
  );
}

/**
 * Seen with 1.36.3: an API server that stops accepts no new requests, and waits for a minute until clients end their watches, which they
 * never do. kubelet kills it after half of that time. With the flag it closes the watches itself, and stops within two seconds.
 */
function watchesClosed(scene: Scene, at: StepGroup): Step {
  return apiServerFlag(scene, WATCH_GRACE_PERIOD, {
    id: 'control-plane/api-ends',
    title: 'Let the API server stop quickly',
    why: 'Clients that watch the cluster keep their connections open. Without this flag, an API server that restarts waits for them to close, and answers no requests until kubelet kills it after 30 seconds. With it, the API server closes these connections itself, and clients connect again.',
    after: [`${at}/api-ready`],
    lacking: 'waits too long for open connections',
    want: 'closes open connections',
  });
}
