import { type Shell, sh } from '../../shell/sh.ts';
import { RECOVERY } from '../base/places.ts';
import { CONTAINER_RUNTIMES } from '../runtime/runtimes.ts';

/** The parts of a control plane that kubelet starts from manifests, by the names of those files. */
export const PARTS = ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'] as const;

/** The folder of these manifests. */
export const MANIFEST_FOLDER = '/etc/kubernetes/manifests';

/** Prints the ID of the running container of one part of this node's control plane, according to the container runtime. */
export function container(part: Shell, node: string): Shell {
  return sh`timeout 20 crictl ps -q --state Running --label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.pod.name=${part}-${node} | head -n 1`;
}

/** etcdctl in the etcd container of this node. It is started by the container runtime, so it works without an API server. */
export function localEtcdctl(node: string, seconds = 5): Shell {
  const at = '/etc/kubernetes/pki/etcd';
  return sh`timeout ${seconds + 15} crictl exec "$(
      ${container(sh`etcd`, node)}
    )" etcdctl --endpoints=https://127.0.0.1:2379 --cacert=${`${at}/ca.crt`} --cert=${`${at}/healthcheck-client.crt`} --key=${`${at}/healthcheck-client.key`} --command-timeout=${seconds}s`;
}

/** Patterns for the copies of a program in the images on this host. */
export function inImages(program: string): Shell {
  return Object.values(CONTAINER_RUNTIMES)
    .map(({ layers }) => sh`${layers}/usr/local/bin/${program}`)
    .reduce((all, one) => sh`${all} ${one}`);
}

/**
 * Sets `$minor` to the minor version of etcd on this host, empty when no manifest names one. Sets `$etcdutl` to an etcdutl of that version,
 * empty when there is none. The image of etcd contains it; in the runtime's store it is an ordinary file that runs without the image.
 */
export const findEtcdutl = sh`
  minor=$(sed -n 's#^ *image: .*/etcd:v\{0,1\}\([0-9]*\.[0-9]*\)\..*#\1#p' ${[`${MANIFEST_FOLDER}/etcd.yaml`, `${RECOVERY.manifests}/etcd.yaml`]} 2>/dev/null | head -n 1)
  etcdutl=
  for path in ${inImages('etcdutl')} /usr/local/bin/etcdutl; do
    if [ -n "$minor" ] && [ -x "$path" ]; then
      case $("$path" version 2>/dev/null) in
        *" $minor".*) etcdutl=$path; break ;;
      esac
    fi
  done`;
