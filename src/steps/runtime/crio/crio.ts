import { CRIO_RELEASE } from '../../../model/runtimes/crio.ts';
import { sh } from '../../../shell/sh.ts';
import { folder, restoreFile, writeOutput } from '../../kinds/file.ts';
import { service } from '../../kinds/unit.ts';
import { kubeadmImages } from '../../base/kubeadm-images.ts';
import type { Scene } from '../../base/phase.ts';
import { OPTIONAL_FILES } from '../../base/places.ts';
import { minorOf } from '../../base/node.ts';
import { flatIndex, flatRepository, oldOrMissing } from '../../base/repository.ts';
import type { ContainerRuntime } from '../container-runtime.ts';
import { damagedImagesStep } from './damaged-images.ts';
import { CRIO_LOGINS, registrySteps } from './registries.ts';
import type { Clue, Step } from '../../base/step.ts';

/** Sorts after `10-crio.conf` of the package, so its values apply. */
const SETTINGS_FILE = '/etc/crio/crio.conf.d/20-landfall.conf';

const PROXY_FILE = '/etc/systemd/system/crio.service.d/landfall-proxy.conf';

const PARTS = { unit: 'crio', program: '/usr/bin/crio', socket: '/var/run/crio/crio.sock' } as const;

/** Where CRI-O stores images. */
const STORE = '/var/lib/containers/storage';

/** The repository of a minor version, built by the CRI-O project. */
const repositoryOf = (minor: string): string =>
  `https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v${minor}/deb/`;

/** A file left by an old package. It points to a program that newer packages do not install. */
const OLD_RUNC = '/etc/crio/crio.conf.d/01-crio-runc.conf';

/** Why CRI-O does not start. */
const CLUES: readonly Clue[] = [
  {
    match: /invalid runtime_path for runtime/,
    means: 'a configuration file left by an old package points to a program that does not exist',
    try: `remove ${OLD_RUNC}; 10-crio.conf of the current package names the right programs`,
    diagnosis: 'H14',
  },
  {
    match: /\/var\/lib\/crio\/(version|clean\.shutdown).*no such file/,
    means: 'the folder in which CRI-O saves its state is missing',
    try: 'mkdir -p /var/lib/crio',
    diagnosis: 'H15',
  },
  {
    match: /invalid log_level|toml: |unknown configuration|line \d+ .*(expected|unexpected)/i,
    means: 'CRI-O cannot read a file in /etc/crio',
    try: 'crio config 2>&1 | head names the file; move your own file out of /etc/crio/crio.conf.d',
  },
];

/** What CRI-O needs before it starts. */
function settings(scene: Scene): readonly Step[] {
  return [oldRunc(), stateFolder(), pauseImage(scene)];
}

/** The service of CRI-O. */
function crioService(scene: Scene): Step {
  const { unit, program, socket } = PARTS;
  return service(
    {
      id: 'runtime/crio',
      title: 'Start and enable CRI-O',
      why: 'The package installs CRI-O but does not start or enable it. Without this, no container starts on the node after a reboot. CRI-O also has to restart to read changed configuration files.',
      see: ['https://github.com/cri-o/cri-o/blob/main/docs/crio.8.md'],
      after: ['packages/installed', 'runtime/programs', 'runtime/pause-image'],
      disturbs: 'service',
      within: 30,
      awaits: 'CRI-O',
      clues: CLUES,
    },
    {
      unit,
      // Programs written in Go read the trusted CA certificates only once, when they start.
      reads: [
        '/etc/crio',
        '/etc/containers',
        folder(PROXY_FILE),
        ...(scene.cluster.trust === undefined ? [] : [OPTIONAL_FILES.authorities]),
      ],
      program,
      socket,
    },
  );
}

function oldRunc(): Step {
  return {
    id: 'runtime/programs',
    title: 'Remove CRI-O settings for missing programs',
    why: 'An old CRI-O package left a file that names a runc which no longer exists. CRI-O does not start with this file. The current package configures its own programs.',
    see: [
      'https://github.com/opencontainers/runtime-spec',
      'https://github.com/cri-o/cri-o/blob/main/docs/crio.conf.5.md',
    ],
    read: sh`
      gone=$(sed -n 's/^[[:space:]]*runtime_path *= *"\([^"]*\)".*/\1/p' /etc/crio/crio.conf /etc/crio/crio.conf.d/*.conf 2>/dev/null |
        sort -u | while read -r path; do [ -e "$path" ] || echo "$path is not there"; done)
      echo "$gone" | sed 's/^$/all there/'`,
    want: 'all there',
    make: sh`rm -f ${OLD_RUNC}`,
    clues: [
      {
        match: / is not there$/,
        means: 'a file in /etc/crio names a program that does not exist, and Landfall does not know the file',
        try: 'grep -rn runtime_path /etc/crio shows the file; correct or remove it',
        diagnosis: 'H14',
      },
    ],
  };
}

function stateFolder(): Step {
  return {
    id: 'runtime/state-folder',
    title: 'Create the state folder of CRI-O',
    why: 'CRI-O saves there how it was stopped. At its next start, this tells it whether to clean up containers. Old packages did not create the folder, and CRI-O reports missing files.',
    see: ['https://github.com/cri-o/cri-o/blob/main/docs/crio.conf.5.md'],
    after: ['packages/installed'],
    read: sh`if [ -d /var/lib/crio ]; then echo there; else echo absent; fi`,
    want: 'there',
    make: sh`mkdir -p /var/lib/crio`,
  };
}

function pauseImage(scene: Scene): Step {
  const path = SETTINGS_FILE;
  return {
    id: 'runtime/pause-image',
    title: 'Set the pause image for CRI-O',
    why: 'Each pod has a pause container, which keeps its network. The default images of CRI-O and kubeadm can differ. Then a second image is pulled, which fails without internet access, and one of the two is deleted as unused.',
    see: ['https://github.com/cri-o/cri-o/blob/main/docs/crio.conf.5.md'],
    after: ['packages/installed'],
    probes: [kubeadmImages(scene)],
    read: sh`
      asked=$(probe kubeadm_images | grep '/pause:')
      has=$(sed -n 's/^pause_image = "\(.*\)"$/\1/p' ${path} 2>/dev/null)
      if [ -z "$asked" ]; then echo 'kubeadm does not report its pause image'
      elif [ "$has" = "$asked" ]; then echo 'the pause image of kubeadm'
      else echo "kubeadm uses $asked, the file sets $has"; fi`,
    want: 'the pause image of kubeadm',
    make: sh`
      asked=$(probe kubeadm_images | grep '/pause:')
      mkdir -p ${folder(path)}
      ${writeOutput(sh`printf '# Written by Landfall: the image kubeadm expects.\n[crio.image]\npause_image = "%s"\n' "$asked"`, path)}`,
    undo: restoreFile(path),
    writes: [path],
    clues: [
      {
        match: /sandbox image.*inconsistent/,
        means: "kubeadm found another pause image in CRI-O's configuration",
        try: 'crio config 2>/dev/null | grep pause_image; look for a file in /etc/crio/crio.conf.d that sorts later and sets another image',
        diagnosis: 'H28',
      },
    ],
  };
}

/** CRI-O, which is made for Kubernetes alone. It has a release for each minor version. */
export const CRIO: ContainerRuntime = {
  id: 'cri-o',
  title: CRIO_RELEASE.title,
  release: CRIO_RELEASE,
  ...PARTS,
  repository: ({ lock }) => ({
    id: CRIO_RELEASE.source.key,
    why: oldOrMissing('CRI-O'),
    ...flatRepository(repositoryOf, minorOf(lock.kubernetes)),
    see: 'https://github.com/cri-o/packaging/blob/main/README.md',
  }),
  index: (minor) => flatIndex(repositoryOf(minor), [CRIO_RELEASE.packageName]),
  packageVersion: (locked) => locked,
  settingsFile: SETTINGS_FILE,
  settings,
  registries: registrySteps,
  logins: CRIO_LOGINS,
  service: crioService,
  repairs: (scene) => [damagedImagesStep(scene, STORE)],
  proxyFile: PROXY_FILE,
  clues: CLUES,
  noCri: {
    means: 'the program behind this socket does not support the interface that kubelet uses (CRI v1)',
    try: 'systemctl status crio; check whether containerd is configured to use this socket',
  },
  store: STORE,
  layers: sh`${STORE}/overlay/*/diff`,
  diskUse: [
    { path: `${STORE}/overlay`, holds: 'images', room: 920, inodes: 4000, goesOn: 'much' },
    { path: '/var/tmp', holds: 'images while they are pulled', room: 256, inodes: 100 },
  ],
  folders: [
    '/etc/crio',
    '/etc/containers',
    '/run/crio',
    '/run/containers',
    '/run/crun',
    '/usr/libexec/crio',
    '/var/lib/containers',
    '/var/lib/crio',
    '/var/log/crio',
  ],
  isInstalled: ({ repositoryFiles }) => sh`[ -e ${repositoryFiles.crio.list} ] && [ -e ${PARTS.program} ]`,
  // CRI-O names its mounted namespaces by a UUID. Without /run/crio/version it deletes its list of pods at its next start.
  removeRemains: sh`
    for pin in /run/netns/* /run/ipcns/* /run/utsns/* /run/userns/* /run/pidns/*; do
      case \${pin##*/} in
        ????????-????-????-????-????????????) umount -l "$pin" 2>/dev/null || :; rm -f "$pin" ;;
      esac
    done
    rm -f /run/crio/version`,
};
