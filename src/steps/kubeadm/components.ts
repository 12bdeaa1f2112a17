import { etcdFlags, type Flag } from '../../model/etcd.ts';
import { type Args, chosenSettings, FIRST_DEFAULTS, settingsOf } from '../../model/settings.ts';
import type { Scene } from '../base/phase.ts';
import { API_FOLDER, AUDIT_FOLDER, ENCRYPTION_FILE } from '../base/places.ts';
import { admissionConfig, auditPolicy, authenticationConfig, checksum } from './api-files.ts';

/** The programs of the control plane that cluster.yaml has a section for. kubeadm's configuration uses the same names. */
export const COMPONENTS = [
  { section: 'apiServer', program: 'kube-apiserver', title: 'the API server' },
  {
    section: 'controllerManager',
    program: 'kube-controller-manager',
    title: 'the controller manager',
    port: 10257,
  },
  { section: 'scheduler', program: 'kube-scheduler', title: 'the scheduler', port: 10259 },
] as const;

/** One of {@link COMPONENTS}. */
export type Component = (typeof COMPONENTS)[number];

/**
 * An environment variable of a component: a checksum of the flags that come from cluster.yaml, then their names. With it, Landfall can tell a
 * flag that was removed from cluster.yaml from one that was added by hand.
 */
export const FLAGS_VARIABLE = 'LANDFALL_FLAGS';

/** The value of {@link FLAGS_VARIABLE}. */
export function flagsRecord(flags: readonly Flag[]): string {
  return [checksum(JSON.stringify(flags)), ...flags.map(({ name }) => name)].join(',');
}

/** Whether the API servers have keys for Secrets. They keep them when encryption is turned off, to read what is still encrypted. */
export function hasEncryptionKeys(scene: Scene): boolean {
  return (
    settingsOf(scene, 'secrets').encryption !== 'none' ||
    Object.values(scene.hosts).some(({ encryptionKeys }) => encryptionKeys !== undefined)
  );
}

function apiServerArgs(scene: Scene): Args {
  const audit = settingsOf(scene, 'audit');
  const { plugins } = settingsOf(scene, 'admission');
  const { failoverSeconds } = settingsOf(scene, 'apiServer');
  const files = [auditPolicy(scene), admissionConfig(scene), authenticationConfig(scene)];
  return {
    ...Object.fromEntries(files.flatMap((file) => (file === undefined ? [] : [[file.flag, file.path]]))),
    ...(audit.enabled && {
      'audit-log-path': `${AUDIT_FOLDER}/audit.log`,
      'audit-log-maxage': audit.days,
      'audit-log-maxbackup': audit.files,
      'audit-log-maxsize': audit.megabytes,
    }),
    ...(hasEncryptionKeys(scene) && {
      'encryption-provider-config': ENCRYPTION_FILE,
      'encryption-provider-config-automatic-reload': true,
    }),
    ...(plugins.length > 0 && {
      'enable-admission-plugins': [...new Set(['NodeRestriction', ...plugins])].join(','),
    }),
    ...(failoverSeconds !== FIRST_DEFAULTS.apiServer.failoverSeconds && {
      'default-not-ready-toleration-seconds': failoverSeconds,
      'default-unreachable-toleration-seconds': failoverSeconds,
    }),
  };
}

/** The flags that a component gets from the settings, sorted by name. They are the same on all control planes. */
export function componentFlags(scene: Scene, section: Component['section']): readonly Flag[] {
  const { listen, profiling } = settingsOf(scene, 'metrics');
  const args: Args = {
    ...(section === 'apiServer'
      ? apiServerArgs(scene)
      : listen === 'cluster' && { 'bind-address': '0.0.0.0' }),
    ...(!profiling && { profiling }),
    ...settingsOf(scene, section).args,
  };
  return Object.keys(args)
    .toSorted()
    .map((name) => ({ name, value: String(args[name]) }));
}

/** The section of a component in kubeadm's configuration; undefined without flags. @param fixed flags that no setting changes. */
export function componentConfig(
  scene: Scene,
  section: Component['section'],
  fixed: readonly Flag[] = [],
): object | undefined {
  const flags = componentFlags(scene, section);
  if (flags.length === 0) return fixed.length === 0 ? undefined : { extraArgs: fixed };
  const extraVolumes = [
    { name: 'landfall', hostPath: API_FOLDER, readOnly: true },
    { name: 'audit', hostPath: AUDIT_FOLDER, readOnly: false },
  ]
    .filter(({ hostPath }) => flags.some(({ value }) => value.startsWith(`${hostPath}/`)))
    .map((volume) => ({ ...volume, mountPath: volume.hostPath, pathType: 'DirectoryOrCreate' }));
  return {
    // kubelet replaces $(NAME) in the command of a container, and $$ with $.
    extraArgs: [
      ...fixed,
      ...flags.map(({ name, value }) => ({ name, value: value.replaceAll('$', () => '$$') })),
    ],
    extraEnvs: [{ name: FLAGS_VARIABLE, value: flagsRecord(flags) }],
    ...(extraVolumes.length > 0 && { extraVolumes }),
  };
}

/** All flags that Landfall gives etcd, sorted by name. */
export function allEtcdFlags(scene: Scene): readonly Flag[] {
  const { listen } = chosenSettings(scene, 'metrics');
  const metrics = {
    name: 'listen-metrics-urls',
    value: `http://${listen === 'cluster' ? '0.0.0.0' : '127.0.0.1'}:2381`,
  };
  return [...etcdFlags(scene.cluster.etcd), ...(listen === undefined ? [] : [metrics])].toSorted((a, b) =>
    a.name < b.name ? -1 : 1,
  );
}
