import { COPIES, disksOf } from '../../model/storage.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import type { Clue, Step } from '../base/step.ts';
import { CEPH_CLUES, emptiedStep, OSD_MANAGEMENT, withOsds } from './ceph.ts';
import { HEALTH_DETAIL } from './health.ts';

/**
 * Sets `$risks` to the reasons why Ceph needs the selected OSDs now. Each placement group must be active on two other OSDs. While a selected
 * OSD still runs, no other one may be down or catching up.
 */
const FIND_RISKS = sh`
  risks=
  if [ -n "$ids" ]; then
    groups=$(ceph pg dump pgs_brief 2>/dev/null) && [ -n "$groups" ] || silent
    risks=$(printf '%s\n' "$dump" "$groups" | awk -v ids=" $ids" -v running="$(ids_with '$2 == "up"' | head -n 1)" '
      $1 == "pool" { name[$2] = substr($3, 2, length($3) - 2) }
      /^osd[.]/ && running != "" && $2 $3 == "downin" && !index(ids, " " substr($1, 5) " ") { print $1 " on another node is down" }
      $1 ~ /^[0-9]+[.][0-9a-f]+$/ {
        split($1, group, "."); pool = "pool " name[group[1]]; others = 0
        for (i = split($5, acting, /[^0-9]+/); i > 0; i--) if (acting[i] != "" && !index(ids, " " acting[i] " ")) others++
        if ($2 ~ /down|incomplete|unfound/ || others == 0 && $2 != "unknown") print pool " has data without a copy on another running node"
        else if ($2 !~ /active/ || $2 ~ /stale/ || others < 2 || running != "" && $2 ~ /recover/) print pool " does not have two other copies yet"
      }' | sort -u)
  fi`;

/** Prints why Ceph needs the disks of a node now, or that it does not answer. */
export function cephRisks(scene: Scene, node: string): Shell {
  return withOsds(
    scene,
    [node],
    sh`
    ${FIND_RISKS}
    printf '%s\n' "\${risks:-two copies on other nodes}"`,
  );
}

/** The pools that would lose data, from the output of {@link cephRisks}. */
export function poolsAtRisk(said: string): readonly string[] {
  return [...said.matchAll(/^pool (.+) has data without a copy/gm)].map(([, pool = '']) => pool);
}

/** Whether the remaining nodes can have all copies. If not, Ceph has one copy less until the new host has joined. */
export function hasRoomForCopies({ cluster, hosts }: Pick<Scene, 'cluster' | 'hosts'>): boolean {
  return (
    cluster.nodes.filter(({ name }) => hosts[name]?.member === true && disksOf(cluster, name).length > 0)
      .length >= COPIES
  );
}

const CLUES: readonly Clue[] = [
  {
    match: /^pool |on another node is down/,
    means: 'without this node, volumes would stop or lose data',
    try: `repair Ceph first, and run the same command again; ${HEALTH_DETAIL} shows what is missing`,
  },
  ...CEPH_CLUES,
];

/** Ceph no longer needs the disks of a node. @param isRunning whether its data can still be read from it. */
export function cephLeaveSteps(scene: Scene, node: string, isRunning: boolean): readonly Step[] {
  const copies: Step = {
    id: 'leave/copies',
    title: `Check that Ceph can lose ${node}`,
    why: 'Ceph stops a volume that has fewer than two copies. If the only copy is on this node, the volume is lost.',
    see: [OSD_MANAGEMENT],
    read: cephRisks(scene, node),
    want: 'two copies on other nodes',
    within: 600,
    awaits: 'Ceph to have its copies on other nodes',
    clues: CLUES,
  };
  if (!isRunning || !hasRoomForCopies(scene)) return [copies];
  const about = {
    id: 'leave/emptied',
    title: `Move the data of Ceph off ${node}`,
    why: 'Ceph copies the data while the node still runs, so that it has three copies at all times.',
  } as const;
  return [copies, emptiedStep(scene, about, [node])];
}

/** Ceph no longer has the OSDs of a node that was removed. Their disks are not changed. */
export function cephForgetStep(scene: Scene, node: string): Step {
  return {
    id: 'leave/no-osds',
    title: `Remove the OSDs of ${node} from Ceph`,
    why: 'Otherwise Ceph reports them as down forever, and Rook tries to start them on a new host with the same name.',
    see: [OSD_MANAGEMENT],
    disturbs: 'data',
    read: withOsds(scene, [node], sh`for id in $ids; do echo "osd.$id"; done | grep . || echo none`),
    want: 'none',
    make: withOsds(
      scene,
      [node],
      sh`
      ${FIND_RISKS}
      if { echo "$risks"; ids_with '$2 == "up"' | sed 's/.*/osd.& is not down yet/'; } | grep .; then sleep 5; exit 1; fi
      for id in $(ids_with 1); do ceph osd purge "$id" --force; done
      ceph osd crush rm ${node}
      for id in $ids; do rook delete deployment "rook-ceph-osd-$id"; done`,
    ),
    within: 600,
    again: ' yet$|does not answer',
    awaits: 'Ceph to notice that the node is gone',
    clues: CLUES,
  };
}
