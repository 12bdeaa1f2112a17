import { controlPlanes } from '../../model/cluster.ts';
import { PINNED_PACKAGES } from '../../model/lock.ts';
import { isIPv4 } from '../../model/network.ts';
import { lines, type Shell, sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import { type LineMarks, restoreLines, setNameAddresses } from './hosts-file.ts';
import { draftPath, file } from '../kinds/file.ts';
import { CONTAINER_RUNTIMES } from '../runtime/runtimes.ts';
import { osFamilyOf } from '../os/families.ts';
import { removeFolders, restoreKernelSettings } from './leftovers.ts';
import { nodeAddress } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import {
  ACTION_NOTES,
  ORIGINALS,
  CILIUM_SETTINGS,
  FILES,
  FOLDERS,
  NOTES,
  STATE_FOLDER,
  SETTINGS,
  SSH_NOTE,
  SSH_STATE,
} from '../base/places.ts';
import type { Step } from '../base/step.ts';

/** The steps before every other change: record the state of the host, mark it, and finish interrupted installations. */
export function originalStateSteps(scene: Scene): readonly Step[] {
  return [recordState(scene), markHost(scene), osFamilyOf(scene.facts).finishInstallations()];
}

export function prepareSteps(scene: Scene): readonly Step[] {
  return endpointName(scene);
}

/** The folders of every runtime are recorded, because a node can change its runtime later. */
const ALL_FOLDERS = [
  ...FOLDERS,
  ...Object.values(CONTAINER_RUNTIMES).flatMap(({ folders }) => folders),
].toSorted();

/** The files whose originals are copied. */
export function originalFiles({ facts }: Pick<Scene, 'facts'>): readonly string[] {
  const { updateFiles, repositoryFiles } = osFamilyOf(facts);
  return [
    ...Object.values(FILES),
    ...updateFiles,
    ...Object.values(repositoryFiles).flatMap(({ key, list }) => [key, list]),
    ...Object.values(CONTAINER_RUNTIMES).map(({ settingsFile }) => settingsFile),
    CILIUM_SETTINGS,
  ];
}

function recordState(scene: Scene): Step {
  const { listPackages } = osFamilyOf(scene.facts);
  const draftFolder = `${STATE_FOLDER}/.before`;
  return {
    id: 'prepare/note',
    title: 'Record the original state of the host',
    why: 'landfall reset restores the packages, files and settings that are recorded here. Landfall records them once, before its first change. Without this record, reset cannot tell which packages and folders it may remove.',
    read: sh`if [ -d ${ORIGINALS} ]; then echo noted; else echo 'not noted'; fi`,
    want: 'noted',
    make: sh`
      rm -rf ${draftFolder}
      mkdir -p ${STATE_FOLDER}
      chmod 0700 ${STATE_FOLDER}
      mkdir ${draftFolder}
      if [ -e ${FILES.owner} ] || [ -e ${FILES.kubeadm} ]; then
        echo 'the record of the original state is lost, and the host is already changed: reset will not remove packages and folders'
      else
        for path in ${originalFiles(scene)}; do
          # Files that Landfall has written already are not part of the original state.
          if [ -e "$path" ] && ! head -n 1 "$path" | grep -q '^[#/]* Written by Landfall'; then
            mkdir -p ${draftFolder}"$(dirname "$path")"
            cp -a "$path" ${draftFolder}"$path"
          fi
        done
        for path in ${ALL_FOLDERS}; do if [ -e "$path" ]; then echo "$path"; fi; done >${draftFolder}/folders
        for path in ${ALL_FOLDERS}; do if [ -L "$path" ]; then echo "$path $(readlink "$path")"; fi; done >${draftFolder}/links
        for path in ${ALL_FOLDERS}; do
          if [ -d "$path" ] && [ -z "$(find "$path/" -mindepth 1 -maxdepth 1 ! -name lost+found)" ]; then echo "$path"; fi
        done >${draftFolder}/empty
        ${listPackages} | sort -u >${draftFolder}/packages
        cut -d ' ' -f 1 /proc/modules 2>/dev/null | sort >${draftFolder}/modules
        hostname >${draftFolder}/hostname
        sysctl -e ${SETTINGS} >${draftFolder}/sysctls 2>/dev/null || :
        # If a power cut emptied these files, reset would remove packages and folders that were there before.
        find ${draftFolder} -exec sync {} +
      fi
      mv -T ${draftFolder} ${ORIGINALS}`,
    undo: sh`
      ${removeFolders(ALL_FOLDERS)}
      ${restoreKernelSettings}
      systemctl daemon-reload
      if ${listPackages} ${PINNED_PACKAGES} 2>/dev/null | grep -qvxFf ${NOTES.packages} 2>/dev/null; then
        echo 'some packages are still installed; the recorded state is kept, so that reset can run again'; exit 1
      fi
      if [ -e ${ACTION_NOTES.purged} ]; then echo 'some packages are still missing; the recorded state is kept, so that reset can run again'; exit 1; fi
      if [ -e ${SSH_NOTE} ]; then
        echo 'sshd does not use its old port yet; the recorded state is kept, so that reset can run again'; exit 1
      fi
      rm -rf ${SSH_STATE} ${STATE_FOLDER}`,
    clues: DISK_CLUES,
  };
}

/** Sets `$owner` to the name of the cluster that this host belongs to. If the mark is lost, the name comes from the kubeadm file. */
export const readOwner = sh`owner=$(cat ${FILES.owner} 2>/dev/null || sed -n 's/^clusterName: //p' ${FILES.kubeadm} 2>/dev/null)`;

function markHost({ cluster }: Scene): Step {
  return {
    ...file(
      {
        id: 'prepare/owner',
        title: `Mark the host as part of ${cluster.name}`,
        why: 'This file contains the name of the cluster. Without it, Landfall could change a host that belongs to another cluster, or a Kubernetes node that it did not set up.',
        clues: DISK_CLUES,
      },
      { path: FILES.owner, content: `${cluster.name}\n` },
    ),
    undo: sh`
      rm -f ${FILES.owner} ${draftPath(FILES.owner)}
      rmdir /etc/kubernetes/landfall 2>/dev/null || :`,
  };
}

/** A line in /etc/hosts for the endpoint name, unless DNS resolves it. */
function endpointName({ cluster, node, facts, hosts }: Scene): readonly Step[] {
  const { host, port, kept, virtual } = cluster.endpoint;
  const first = controlPlanes(cluster)[0];
  if (!kept || isIPv4(host) || first === undefined) return [];
  const own =
    node.role === 'control-plane' ? nodeAddress(node, facts) : nodeAddress(first, hosts[first.name]);
  const address = virtual?.address ?? own;
  const line = endpointLine(host, address);
  // A control plane does not wait: its own programs do not use the name, and it may be the host that will get the address.
  return [
    node.role === 'control-plane'
      ? line
      : { ...line, make: lines(waitForApiServer(address, port), line.make ?? sh`:`) },
  ];
}

/**
 * If kubelet uses the name already, waits up to a minute until the API server answers at the new address: the control planes may just be
 * setting it up. The name is changed in any case, as later steps report an address that does not answer.
 */
const waitForApiServer = (address: string, port: number): Shell => sh`
  tries=0
  while [ -s /etc/kubernetes/kubelet.conf ] && [ "$tries" -lt 60 ] && ! timeout 1 bash -c ': </dev/tcp/$0/$1' ${address} ${port} 2>/dev/null; do
    tries=$((tries + 1)); sleep 1
  done`;

/** The marks of the lines in /etc/hosts that Landfall has changed for the endpoint. */
export const ENDPOINT_MARKS: LineMarks = {
  kept: '# kept by Landfall',
  aside: '# endpoint set aside by Landfall',
};

export function endpointLine(host: string, address: string, path: string = FILES.hosts): Step {
  return {
    id: 'prepare/endpoint-name',
    title: 'Add the endpoint name to /etc/hosts',
    why: `kubelet and kubectl reach the API server by the name ${host}. Because kubeconfigs contain this name and no address, you can later add control planes or a load balancer without creating them again. A line that gives ${host} another address becomes a comment, and reset restores it.`,
    see: ['https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-init/', 'man 5 hosts'],
    read: sh`
      awk -v name=${host} '{ sub(/#.*/, "") } { for (i = 2; i <= NF; i++) if ($i == name && !seen[$1]++) { print $1, name; found = 1 } }
        END { if (!found) print "absent" }' ${path} 2>/dev/null || echo absent`,
    want: `${address} ${host}`,
    make: setNameAddresses(path, ENDPOINT_MARKS, { list: `${host} ${address}`, isHost: false }),
    undo: restoreLines(path, ENDPOINT_MARKS),
    writes: [path],
    clues: [
      {
        match: new RegExp(`^(?!${escaped(address)} )[0-9a-f.:]+ ${escaped(host)}$`),
        means: `another program changed ${path} right after Landfall corrected it`,
        try: `find out which program writes ${path}: configuration management (Puppet, Ansible, Salt), a VPN client, or cloud-init with /etc/cloud/templates/hosts.*; correct the address there`,
      },
      ...DISK_CLUES,
    ],
  };
}

/** Escapes a text for a regular expression. */
function escaped(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, String.raw`\$&`);
}
