import type { Problem } from '../../model/problem.ts';
import { BY_ID, COPIES } from '../../model/storage.ts';
import { valueProblem } from '../form/page.ts';
import { showable } from '../text/text.ts';
import { type Path, treeAt } from '../text/tree.ts';
import { type Draft, isWritten, listPaths, nodePaths, textAt } from './draft.ts';

const STORAGE = ['platform', 'storage'] as const;

const ENGINE_OF = { disks: 'rook-ceph', size: 'rook-ceph', folder: 'local', volumeGroup: 'local' } as const;

/** Folders that a reboot, the system or `landfall reset` can empty. */
const UNSAFE_FOLDER =
  /^\/(boot|dev|etc|proc|run|sys|tmp|usr|opt\/(cni|containerd|landfall-addons)|var\/(cache|log|run|tmp|lib\/(calico|cilium|cni|containerd|containers|crio|etcd|kubelet|landfall|rook)))(\/|$)/;

/** Checks that the section `platform.storage` fits its engine and the nodes. */
export function checkStorage(draft: Draft): readonly Problem[] {
  const engine = textAt(draft, [...STORAGE, 'engine']);
  if (engine === undefined) return [];
  const misplaced = Object.entries(ENGINE_OF)
    .filter(([field, own]) => own !== engine && isWritten(draft, [...STORAGE, field]))
    .map(([field, own]) =>
      valueProblem(draft.page, [...STORAGE, field], {
        code: 'storage/engine',
        summary: `the engine ${engine} takes no ${field}`,
        why: `only the engine ${own} uses this field`,
        try: `remove ${field}, or set engine: ${own}`,
      }),
    );
  return [...misplaced, ...(engine === 'local' ? checkFolder(draft) : checkDisks(draft))];
}

function checkFolder(draft: Draft): readonly Problem[] {
  const path = [...STORAGE, 'folder'];
  const folder = textAt(draft, path);
  if (folder === undefined) return [];
  const refusal = (summary: string, why: string, remedy: string): readonly Problem[] => [
    valueProblem(draft.page, path, { code: 'storage/folder', summary, why, try: remedy }),
  ];
  if (isWritten(draft, [...STORAGE, 'volumeGroup']))
    return refusal(
      'folder and volumeGroup are both set',
      'the volumes are in one of the two',
      'remove one of them',
    );
  return UNSAFE_FOLDER.test(folder)
    ? refusal(
        `${folder} is not a safe place for volumes`,
        'the system or landfall reset can delete files there',
        'choose a folder below /srv, or on a disk of its own',
      )
    : [];
}

function checkDisks(draft: Draft): readonly Problem[] {
  const path = [...STORAGE, 'disks'];
  const disks = treeAt(draft.page.tree, path);
  if (disks !== undefined && disks.is !== 'map') return [];
  const names = [...(disks?.entries.keys() ?? [])];
  const nodes = new Set(nodePaths(draft).map((node) => textAt(draft, [...node, 'name'])));
  const problems = names.flatMap((name) =>
    nodes.has(name)
      ? checkNames(draft, [...path, name])
      : valueProblem(draft.page, [...path, name], {
          code: 'storage/node',
          summary: `there is no node ${showable(name)}`,
          why: 'disks are listed by the name of their node',
          try: 'use a name from the list nodes',
        }),
  );
  if (names.length >= COPIES) return problems;
  return [
    ...problems,
    valueProblem(draft.page, disks === undefined ? [...STORAGE, 'engine'] : path, {
      code: 'storage/too-few',
      summary: `Ceph needs disks on ${COPIES} nodes, not on ${names.length}`,
      why: `it keeps ${COPIES} copies of all data, each on another node`,
      try: 'landfall disks lists the disks of all nodes; for fewer nodes, use engine: local',
    }),
  ];
}

function checkNames(draft: Draft, list: Path): readonly Problem[] {
  const seen = new Set<string>();
  return listPaths(draft, list).flatMap((path) => {
    const disk = textAt(draft, path);
    if (disk === undefined) return [];
    const fault = seen.has(disk)
      ? { summary: 'is listed twice', why: 'each disk has one daemon' }
      : faultOf(disk);
    seen.add(disk);
    if (fault === undefined) return [];
    return valueProblem(draft.page, path, {
      code: 'storage/disk-name',
      summary: `${disk} ${fault.summary}`,
      why: fault.why,
      try: `landfall disks shows the name of each disk in ${BY_ID}`,
    });
  });
}

function faultOf(disk: string): { readonly summary: string; readonly why: string } | undefined {
  if (!disk.startsWith(BY_ID) || /^$|\/|^(\.|lvm-pv-|md-|dm-)/.test(disk.slice(BY_ID.length)))
    return {
      summary: 'is not a stable name of a disk',
      why: 'after a reboot or a repair, this name can lead to another disk',
    };
  if (/-part\d+$/.test(disk))
    return {
      summary: 'is a partition',
      why: 'Ceph gets only whole disks, so that no other data is on a disk that you wipe or replace',
    };
  return undefined;
}
