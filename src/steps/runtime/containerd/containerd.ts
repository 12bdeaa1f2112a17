import { CONTAINERD_RELEASE } from '../../../model/runtimes/containerd.ts';
import { heredoc, sh } from '../../../shell/sh.ts';
import { DISK_CLUES } from '../../base/clues.ts';
import { check } from '../../kinds/check.ts';
import { draftPath, folder, moveDraft, restoreFile } from '../../kinds/file.ts';
import { service } from '../../kinds/unit.ts';
import { kubeadmImages } from '../../base/kubeadm-images.ts';
import type { Scene } from '../../base/phase.ts';
import { OPTIONAL_FILES } from '../../base/places.ts';
import type { ContainerRuntime } from '../container-runtime.ts';
import { CERTS_FOLDER, CONTAINERD_LOGINS, containerdRegistrySteps } from './registries.ts';
import type { Clue, Step } from '../../base/step.ts';

/** The file of the package, which disables the part of containerd that kubelet uses. */
const SETTINGS_FILE = '/etc/containerd/config.toml';

const PROXY_FILE = '/etc/systemd/system/containerd.service.d/landfall-proxy.conf';

const PARTS = {
  unit: 'containerd',
  program: '/usr/bin/containerd',
  socket: '/run/containerd/containerd.sock',
} as const;

/** Docker's repository for a distribution. It is not divided by minor versions of Kubernetes. */
const repositoryFor = (distribution: string): string => `https://download.docker.com/linux/${distribution}`;

const SEE = {
  cri: 'https://github.com/containerd/containerd/blob/main/docs/cri/config.md',
  runtimes: 'https://kubernetes.io/docs/setup/production-environment/container-runtimes/#containerd',
};

/** Other files with settings for containerd. They override the file of Landfall. */
const MORE = '/etc/containerd/conf.d';

/** A placeholder for the pause image, which only kubeadm knows. It is also shown in place of the image. */
const PAUSE = 'the pause image of kubeadm';

/** Why containerd does not start. */
const CLUES: readonly Clue[] = [
  {
    match: /failed to load TOML|toml: |unsupported config version|invalid plugin config/i,
    means: 'containerd cannot read one of its configuration files',
    try: `containerd config dump names the file; move your own file out of ${MORE}`,
  },
  {
    match: /^ActiveState=(failed|activating)/,
    means: 'containerd does not start, or stops again after its start',
    try: 'journalctl -u containerd -n 50 --no-pager shows the reason',
    diagnosis: 'H11',
  },
];

/** containerd's configuration, version 3: what kubelet needs, including defaults that may change. */
const CONFIG = `# Written by Landfall: containerd as kubelet expects it. What is to be otherwise goes into ${MORE}.
version = 3
imports = ["${MORE}/*.toml"]

[plugins."io.containerd.cri.v1.images".pinned_images]
sandbox = "${PAUSE}"

[plugins."io.containerd.cri.v1.images".registry]
config_path = "${CERTS_FOLDER}"

[plugins."io.containerd.cri.v1.runtime".cni]
bin_dirs = ["/opt/cni/bin"]
conf_dir = "/etc/cni/net.d"

[plugins."io.containerd.cri.v1.runtime".containerd]
default_runtime_name = "runc"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"

[plugins."io.containerd.cri.v1.runtime".containerd.runtimes.runc.options]
SystemdCgroup = true
`;

/** The configuration of containerd, and the check of it. */
function settings(scene: Scene): readonly Step[] {
  return [config(scene), noOverride(scene)];
}

/** The service of containerd. */
function containerdService(scene: Scene): Step {
  const { unit, program, socket } = PARTS;
  return service(
    {
      id: 'runtime/containerd',
      title: 'Start and enable containerd',
      why: 'The package starts containerd with a configuration for Docker, which kubelet cannot use. containerd has to restart to read changed configuration files. Containers keep running meanwhile.',
      see: [SEE.runtimes],
      after: ['packages/installed', 'runtime/containerd-config'],
      disturbs: 'service',
      within: 30,
      awaits: 'containerd',
      clues: CLUES,
    },
    {
      unit,
      // containerd reads certs.d at each pull. Programs written in Go read the trusted CA certificates only once, when they start.
      reads: [
        SETTINGS_FILE,
        MORE,
        folder(PROXY_FILE),
        ...(scene.cluster.trust === undefined ? [] : [OPTIONAL_FILES.authorities]),
      ],
      program,
      socket,
    },
  );
}

function config(scene: Scene): Step {
  const path = SETTINGS_FILE;
  return {
    id: 'runtime/containerd-config',
    title: 'Configure containerd for kubelet',
    why: `The configuration file of the package disables the part of containerd that kubelet uses. Landfall replaces it. systemd manages the cgroups, as in kubelet; otherwise pods are killed and memory limits do not hold. The pause image is the one of kubeadm; otherwise a second one is pulled, and one of the two is deleted as unused. Mirrors are read from ${CERTS_FOLDER}.`,
    see: [SEE.cri, SEE.runtimes],
    after: ['packages/installed'],
    probes: [kubeadmImages(scene)],
    read: sh`
      asked=$(probe kubeadm_images | grep '/pause:')
      { stat -c '%04a %U:%G' ${path} && sed "s#\${asked:-nothing is asked for}#"${PAUSE}# ${path}; } 2>/dev/null || echo absent`,
    want: `0644 root:root\n${CONFIG.trimEnd()}`,
    make: sh`
      asked=$(probe kubeadm_images | grep '/pause:') || { echo 'kubeadm does not report its pause image'; exit 1; }
      mkdir -p ${folder(path)}
      umask 077
      sed s#${PAUSE}#"$asked"# >${draftPath(path)} ${heredoc(CONFIG)}
      chmod 0644 ${draftPath(path)}
      chown root:root ${draftPath(path)}
      ${moveDraft(path)}`,
    undo: restoreFile(path),
    writes: [path],
    clues: [
      {
        match: /^disabled_plugins\b.*cri/,
        means:
          'this is the configuration file of the package, which disables the part of containerd that kubelet uses',
        try: 'landfall apply --only runtime replaces the file',
        diagnosis: 'H13',
      },
      {
        match: /sandbox image.*inconsistent/,
        means: "kubeadm found another pause image in containerd's configuration",
        try: `containerd config dump | grep sandbox; look for a file in ${MORE} that sets another image`,
        diagnosis: 'H28',
      },
      ...DISK_CLUES,
    ],
  };
}

/** The configuration that results from all files of containerd. */
function noOverride(scene: Scene): Step {
  return check(
    {
      id: 'runtime/containerd-last-word',
      title: 'Check that no file overrides containerd settings',
      why: `containerd reads the files in ${MORE} after the one of Landfall, and the last value applies. A file that a tool for GPUs or sandboxes left there can change the cgroup manager or the pause image without a warning.`,
      see: [SEE.cri],
      after: ['runtime/containerd-config'],
      probes: [kubeadmImages(scene)],
      clues: [
        {
          match: /^SystemdCgroup = (?!true)/,
          means:
            'containerd would manage the cgroups of containers itself, but kubelet expects systemd to do it: memory limits would not hold',
          try: `grep -rn SystemdCgroup ${MORE} shows the file; set the value to true`,
        },
        {
          match: /^the pause image is /,
          means: 'another file sets a pause image that differs from the one of kubeadm',
          try: `grep -rn sandbox ${MORE} shows the line; remove it`,
          diagnosis: 'H28',
        },
        {
          match: /^disabled: /,
          means: 'another file disables the part of containerd that kubelet uses',
          try: `grep -rn disabled_plugins ${MORE} shows the line; remove cri from the list`,
          diagnosis: 'H13',
        },
        {
          match: /^mirrors are read from /,
          means:
            'another file makes containerd read mirrors from another folder than the one Landfall writes to',
          try: `grep -rn config_path ${MORE} shows the line; remove it`,
        },
        ...CLUES,
      ],
    },
    {
      read: sh`
        asked=$(probe kubeadm_images | grep '/pause:')
        if ! dump=$(containerd config dump 2>&1); then printf '%s\n' "$dump" | tail -n 2
        else printf '%s\n' "$dump" | tr '"' "'" | awk -v asked="$asked" -v certs=${CERTS_FOLDER} -v q="'" '
          { line = $0; sub(/^[ \t]+/, "", line); value = line; sub(/^[^=]*= */, "", value); plain = value; gsub(q, "", plain) }
          line ~ /^\[/ { table = line; next }
          line ~ /^disabled_plugins *=/ && value ~ /cri/ { print "disabled: " value; bad = 1 }
          line ~ /^SystemdCgroup *=/ && table ~ /runtimes[.]runc[.]options\]/ { cgroup = value }
          line ~ /^sandbox(_image)? *=/ && table ~ /(pinned_images|[.]cri.)\]/ { pause = plain }
          line ~ /^config_path *=/ && table ~ /cri[^]]*registry\]/ { path = plain }
          END {
            if (cgroup != "true") { print "SystemdCgroup = " (cgroup == "" ? "not set" : cgroup); bad = 1 }
            if (pause != asked) { print "the pause image is " pause; bad = 1 }
            if (path != certs) { print "mirrors are read from " path; bad = 1 }
            if (!bad) print "not overridden"
          }'; fi`,
      want: 'not overridden',
    },
  );
}

/** containerd, which Docker uses too. The repository of Docker has its packages. */
export const CONTAINERD: ContainerRuntime = {
  id: 'containerd',
  title: CONTAINERD_RELEASE.title,
  release: CONTAINERD_RELEASE,
  ...PARTS,
  repository: ({ facts }) => {
    const address = repositoryFor(facts.os);
    return {
      id: CONTAINERD_RELEASE.source.key,
      why: 'The containerd of the distribution is often a 1.x version, and kubelet 1.38 and later do not start with it. The containerd project publishes no packages, but Docker does for each release of the distribution. Nothing else from Docker is installed.',
      line: `${address} ${facts.codename} stable`,
      keyAddresses: [`${address}/gpg`],
      see: 'https://github.com/containerd/containerd/blob/main/docs/getting-started.md',
      answersAt: `${address}/dists/${facts.codename}/`,
    };
  },
  index: (_, { architecture }) => ({
    index: sh`${repositoryFor('')}"$(. /etc/os-release; echo "$ID/dists/$VERSION_CODENAME")/stable/binary-$(${architecture})/Packages"`,
    key: sh`${repositoryFor('')}"$(. /etc/os-release; echo "$ID")/gpg"`,
    packages: [CONTAINERD_RELEASE.packageName],
  }),
  // Docker adds the release of the distribution to the version.
  packageVersion: (locked, { os, osVersion, codename }) => `${locked}~${os}.${osVersion}~${codename}`,
  settingsFile: SETTINGS_FILE,
  settings,
  registries: containerdRegistrySteps,
  logins: CONTAINERD_LOGINS,
  service: containerdService,
  repairs: () => [],
  proxyFile: PROXY_FILE,
  clues: CLUES,
  noCri: {
    means:
      'containerd is running, but the part that kubelet uses (CRI) is disabled or did not start. The configuration file of the package disables it',
    try: 'containerd config dump | grep disabled_plugins; ctr plugins ls | grep cri; journalctl -u containerd -n 50',
  },
  store: '/var/lib/containerd',
  layers: sh`/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/*/fs`,
  diskUse: [
    {
      path: '/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs',
      holds: 'images',
      room: 1176,
      inodes: 4000,
      goesOn: 'much',
    },
  ],
  folders: ['/etc/containerd', '/opt/containerd', '/run/containerd', '/var/lib/containerd'],
  othersPackages: ['containerd', 'containerd[.]io'],
  isInstalled: ({ repositoryFiles }) =>
    sh`[ -e ${repositoryFiles.docker.list} ] && [ -e ${PARTS.program} ] && grep -qs '^# Written by Landfall' ${SETTINGS_FILE}`,
  // The shims of containerd run on without it, each with a container.
  removeRemains: sh`
    pkill -KILL -f ${'^[^ ]*containerd-shim-runc-v2 .*-namespace k8s[.]io'} 2>/dev/null || :
    for pin in /run/netns/cni-*; do
      if [ -e "$pin" ]; then umount -l "$pin" 2>/dev/null || :; rm -f "$pin"; fi
    done`,
};
