import { isFirstControlPlane } from '../../model/cluster.ts';
import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { API_NOT_ANSWERING, apiProbe, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { API_MANIFEST } from '../base/places.ts';
import type { About } from '../kinds/about.ts';
import { ownFile } from '../kinds/own-file.ts';
import { admissionConfig, type ApiFile, auditPolicy, authenticationConfig } from '../kubeadm/api-files.ts';

const POD_SECURITY = 'https://kubernetes.io/docs/concepts/security/pod-security-admission/';

const written = (file: ApiFile | undefined, about: About): readonly Step[] =>
  file === undefined ? [] : [ownFile({ ...about, long: true }, { ...file, mode: '0600' })];

/** On each control plane, before its API server gets the flags that name these files. */
export function apiFileSteps(scene: Scene): readonly Step[] {
  const admission = admissionConfig(scene);
  return [
    ...written(auditPolicy(scene), {
      id: 'settings/audit-policy',
      title: 'Write the audit policy',
      why: 'Without an audit log, you cannot find out who deleted an object or read a Secret. The policy leaves out health checks, heartbeats and routine reads of controllers, which would fill the log within hours.',
      see: ['https://kubernetes.io/docs/tasks/debug/debug-cluster/audit/'],
    }),
    ...(admission !== undefined && isFirstControlPlane(scene.cluster, scene.node)
      ? [existingNamespaces(scene, admission)]
      : []),
    ...written(admission, {
      id: 'settings/pod-security',
      title: 'Write the default for Pod Security',
      why: 'By default, a pod in any namespace can be privileged or mount the disk of its host. The right to create a pod then gives root access to the nodes. A label on a namespace overrides this default.',
      see: [POD_SECURITY],
    }),
    ...written(authenticationConfig(scene), {
      id: 'settings/anonymous',
      title: 'Limit requests without a login',
      why: 'A careless RBAC rule for system:unauthenticated would open the cluster to every client. With this file, only health checks and joining hosts need no login.',
      see: ['https://kubernetes.io/docs/reference/access-authn-authz/authentication/'],
    }),
  ];
}

/** Has work only while an API server runs without a default for Pod Security. */
function existingNamespaces(scene: Scene, { flag }: ApiFile): Step {
  const label = 'pod-security.kubernetes.io';
  const unlabeled = sh`namespaces -l ${`!${label}/enforce`}`;
  return {
    id: 'settings/existing-namespaces',
    title: 'Let existing namespaces keep privileged pods',
    why: 'The default for Pod Security applies to all namespaces without a label. Without this step, a running workload that needs the host would get no new pod after its next restart.',
    see: [POD_SECURITY],
    probes: [apiProbe(scene)],
    read: sh`
      if [ -e ${API_MANIFEST} ] && ! grep -q -e ${`--${flag}=`} ${API_MANIFEST}; then
        [ "$(probe api)" = ok ] && ${kubectl(scene)} get ${unlabeled} -o name || echo ${API_NOT_ANSWERING}
      fi | grep . || echo 'none to label'`,
    want: 'none to label',
    make: sh`${kubectl(scene, 600)} label ${unlabeled} ${`${label}/enforce=privileged`}`,
    clues: API_CLUES,
  };
}
