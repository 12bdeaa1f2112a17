import { settingsOf } from '../../model/settings.ts';
import { sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import { API_FOLDER } from '../base/places.ts';
import type { Step } from '../base/step.ts';

/** Certificates are public, and keep their modes. */
const tooOpen = sh`find -H /etc/kubernetes/*.conf /etc/kubernetes/manifests/*.yaml /etc/kubernetes/pki/*.key /etc/kubernetes/pki/etcd/*.key ${API_FOLDER}/* /var/lib/kubelet/config.yaml /var/lib/etcd -maxdepth 0 -perm /077`;

/** On each node, after everything that writes these files. */
export function fileModeSteps(scene: Scene): readonly Step[] {
  if (settingsOf(scene, 'secrets').fileModes === 'keep') return [];
  return [
    {
      id: 'settings/file-modes',
      title: 'Let only root read keys and settings',
      why: 'Keys and kubeconfigs that were copied or restored by hand are often readable by all users. Each user of the host could then act as an administrator of the cluster.',
      see: ['https://kubernetes.io/docs/concepts/security/security-checklist/'],
      read: sh`
        if [ -e /var/lib/kubelet/config.yaml ]; then ${tooOpen} -printf '%m %p\n' 2>/dev/null | grep . || echo 'only root'
        else echo 'no files yet'; fi`,
      want: 'only root',
      make: sh`${tooOpen} -print0 2>/dev/null | xargs -0 -r chmod go=`,
    },
  ];
}
