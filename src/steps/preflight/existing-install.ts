import { DEFAULT_RUNTIME } from '../../model/runtime.ts';
import { sh } from '../../shell/sh.ts';
import { MANIFEST_FOLDER } from '../etcd/local.ts';
import { check } from '../kinds/check.ts';
import type { Scene } from '../base/phase.ts';
import { FILES, NOTES } from '../base/places.ts';
import { readOwner } from '../host/prepare.ts';
import { foreignNetworks } from '../runtime/runtime.ts';
import { CONTAINER_RUNTIMES, runtimeFor } from '../runtime/runtimes.ts';
import type { Step } from '../base/step.ts';
import { DEFAULT_FAMILY } from '../os/families.ts';

/** Network devices that Kubernetes and its network plugins create. */
const CLUSTER_DEVICES = [
  'cni0',
  'flannel.1',
  'vxlan.calico',
  'cilium_host',
  'kube-ipvs0',
  'nodelocaldns',
] as const;

/** What other tools leave behind: data, and units and programs that take precedence over those of Landfall's packages. */
const LEFTOVERS = [
  '/var/lib/rancher/k3s',
  '/var/lib/rancher/rke2',
  '/etc/k0s',
  '/var/snap/k8s',
  '/var/snap/kubelet',
  '/etc/systemd/system/kubelet.service',
  `/etc/systemd/system/${CONTAINER_RUNTIMES[DEFAULT_RUNTIME].unit}.service`,
  ...['kubeadm', 'kubelet', 'k3s'].flatMap((name) => [`/usr/local/sbin/${name}`, `/usr/local/bin/${name}`]),
] as const;

/** Checks for earlier installations: another cluster, another version of this one, another container runtime. */
export function existingInstallSteps(scene: Scene): readonly Step[] {
  const { cluster, lock } = scene;
  return [
    check(
      {
        id: 'preflight/other-cluster',
        title: 'Check for another cluster',
        why: 'kubeadm would take the keys and data of an earlier cluster for those of the new one. Landfall never removes files that it did not create.',
        see: ['https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-reset/'],
        clues: [
          {
            match: /^the cluster /,
            means: 'this host belongs to another cluster that Landfall created',
            try: 'use another host, or delete that cluster first: landfall reset, with the cluster.yaml of that cluster',
            diagnosis: 'H21',
          },
          {
            match: /^a cluster Landfall did not create/,
            means:
              'Kubernetes or parts of it were installed here without Landfall (by kubeadm, k3s, RKE2, MicroK8s, Kubespray or by hand). The items shown remain',
            try: 'if nothing of it is needed: kubeadm reset (k3s-uninstall.sh, snap remove microk8s), remove the items shown, and reboot to clear network devices and rules. Otherwise use another host',
            diagnosis: 'H21',
          },
        ],
      },
      {
        read: sh`
          ${readOwner}
          found=
          for path in /etc/kubernetes/admin.conf /etc/kubernetes/kubelet.conf /etc/kubernetes/pki/ca.crt \
            /etc/kubernetes/manifests/*.yaml /var/lib/etcd/member /var/lib/kubelet/config.yaml; do
            [ -e "$path" ] && found="$found $path"
          done
          for link in ${CLUSTER_DEVICES}; do
            [ -z "$owner" ] && ip link show dev "$link" >/dev/null 2>&1 && found="$found $link"
          done
          if [ -z "$owner" ]; then
            # A new ext4 file system contains lost+found.
            for path in ${LEFTOVERS} $(find /var/lib/etcd/ -mindepth 1 -maxdepth 1 ! -name lost+found ! -name member 2>/dev/null); do
              [ -e "$path" ] && found="$found $path"
            done
            found="$found$(${foreignNetworks(cluster.network.plugin)} | sed 's/^/ /' | tr -d '\n')"
          fi
          for path in /etc/rancher/k3s /etc/rancher/rke2 /var/snap/microk8s /var/lib/k0s; do
            [ -e "$path" ] && owner='' && found="$found $path"
          done
          if [ "$owner" = ${cluster.name} ] || [ -z "$owner$found" ]; then echo none
          elif [ -n "$owner" ]; then echo "the cluster $owner"
          else echo "a cluster Landfall did not create:$found"; fi`,
        want: 'none',
      },
    ),
    check(
      {
        id: 'preflight/version',
        title: 'Check the version of the cluster',
        why: 'A cluster can be upgraded by one minor version at a time, and cannot go back: older API servers cannot read what a newer one has stored.',
        see: ['https://kubernetes.io/releases/version-skew-policy/'],
        clues: [
          {
            match: /^newer: the cluster runs (?<VERSION>[0-9.]+)/,
            means:
              'cluster.yaml and landfall.lock name an older version than the one the cluster runs: the files are old, or somebody has upgraded the cluster without Landfall',
            try: 'restore landfall.lock from git; or complete an upgrade that was begun by hand: landfall upgrade --to VERSION',
          },
          {
            match: /^too old: the cluster runs (?<VERSION>[0-9.]+)/,
            means:
              'landfall.lock does not name the version that the cluster runs, so Landfall cannot see which versions lie between',
            try: 'restore landfall.lock from git; or remove it, set kubernetes: "VERSION" in cluster.yaml, and run landfall apply. Then upgrade',
          },
        ],
      },
      {
        read: sh`
          has=$(sed -n 's/^ *image: .*[/]kube-apiserver:v//p' ${`${MANIFEST_FOLDER}/kube-apiserver.yaml`} 2>/dev/null)
          minor() { echo "$1" | cut -d . -f 2; }
          if ! [ -e ${FILES.initialised} ] || [ -z "$has" ]; then echo 'can be reached, or no cluster yet'
          elif [ "$(printf '%s\n' "$has" ${lock.kubernetes} | sort -V | tail -n 1)" != ${lock.kubernetes} ]; then echo "newer: the cluster runs $has"
          elif [ $(($(minor ${lock.kubernetes}) - $(minor "$has"))) -gt 1 ]; then echo "too old: the cluster runs $has"
          else echo 'can be reached, or no cluster yet'; fi`,
        want: 'can be reached, or no cluster yet',
      },
    ),
    otherRuntime(scene),
  ];
}

/** Sockets of container runtimes that Landfall does not install. */
const OTHER_SOCKETS = ['/run/docker.sock', '/run/cri-dockerd.sock'] as const;

function otherRuntime(scene: Scene): Step {
  const { id, socket, othersPackages } = runtimeFor(scene);
  // Landfall itself removes a runtime that cluster.yaml selected earlier, once the node uses the new one.
  const own = [id, ...(scene.facts.runtimes ?? [])];
  const others = Object.values(CONTAINER_RUNTIMES).filter((one) => !own.includes(one.id));
  const sockets = [...others.map((one) => one.socket), ...OTHER_SOCKETS].map((path) =>
    path.replace(/^\/var\/run\//, '/run/'),
  );
  // The packages of others may bring the same socket.
  const otherPackage =
    othersPackages === undefined
      ? sh`:`
      : sh`
          if [ -S ${socket} ] &&
            { ! [ -e ${NOTES.packages} ] || grep -qx ${othersPackages.flatMap((name) => ['-e', name])} ${NOTES.packages}; }; then
            found="$found "${socket}
          fi`;
  return check(
    {
      id: 'preflight/other-runtime',
      title: 'Check for another container runtime',
      why: 'kubeadm stops when it finds two container runtimes. Each also has its own containers, images and networks, which the other one does not see.',
      see: ['https://kubernetes.io/docs/setup/production-environment/container-runtimes/'],
      clues: [
        {
          match: /\.sock/,
          means: 'another container runtime runs on this host, usually Docker or containerd',
          try: `remove it (${DEFAULT_FAMILY.byHand.remove} containerd docker.io containerd.io docker-ce), or use another host`,
          diagnosis: 'H12',
        },
      ],
    },
    {
      read: sh`
        found=
        for socket in ${sockets}; do
          [ -S "$socket" ] && found="$found $socket"
        done
        ${otherPackage}
        if [ -n "$found" ]; then echo "listening:$found"; else echo none; fi`,
      want: 'none',
    },
  );
}
