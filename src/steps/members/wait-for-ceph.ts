import { usesCeph } from '../../model/storage.ts';
import { upgradePolicy } from '../../model/upgrade.ts';
import { sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import { UPGRADE_NOTE } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { REBOOT_NOTE } from '../host/reboot.ts';
import { cephReport, HEALTH_CLUES } from '../storage/health.ts';
import { REPLACEMENT_NOTE } from './exchange-drain.ts';

/** osd, mon, mds and mgr. pgrep prints a warning for a pattern of more than 15 characters. */
const DAEMONS = 'ceph-[mo]..';

/** How often the report is read, five seconds apart: for half an hour. */
const ROUNDS = 360;

/**
 * Makes a step that interrupts a node wait until Ceph is healthy. Only a report from after the start of the wait counts: an older one may
 * not show the previous node as down. A node whose drain has begun does not wait, because Ceph is healthy only when that node is back.
 */
export function whenCephIsHealthy(scene: Scene, step: Step): Step {
  const { cluster } = scene;
  if (
    step.disturbs !== 'node' ||
    step.make === undefined ||
    !usesCeph(cluster) ||
    upgradePolicy(cluster).ignore.includes('storage')
  )
    return step;
  return {
    ...step,
    make: sh`
      if pgrep -x ${DAEMONS} >/dev/null && [ ! -e ${UPGRADE_NOTE} ] && [ ! -e ${REBOOT_NOTE} ] && [ ! -e ${REPLACEMENT_NOTE} ]; then
        asked=$(date +%s) round=0 told=
        while problems=$(
          ${cephReport(scene, sh`"@$asked"`)} | sed -n 's/^problem //p'
        ); [ -n "$problems" ]; do
          round=$((round + 1))
          if [ "$round" -ge ${ROUNDS} ] || [ -e "\${stop-}" ]; then printf '%s\n' "$problems" | sed 's/^/Ceph is not healthy: /'; exit 1; fi
          if [ "$problems" != "$told" ]; then printf '%s\n' "$problems" | sed 's/^/waiting for Ceph: /'; told=$problems; fi
          sleep 5
        done
      fi
      ${step.make}`,
    clues: [
      ...HEALTH_CLUES.map((clue) => ({
        ...clue,
        match: new RegExp(`^Ceph is not healthy: .*${clue.match.source}`),
      })),
      ...(step.clues ?? []),
    ],
  };
}
