import { sh } from '../../shell/sh.ts';
import { drainStep, hasOtherNode } from '../kinds/drain.ts';
import { writeOutput } from '../kinds/file.ts';
import { nodeReadyStep, uncordonStep } from '../kinds/node-ready.ts';
import { osFamilyOf } from '../os/families.ts';
import type { Scene } from '../base/phase.ts';
import { ACTION_NOTES, FILES, STATE_FOLDER } from '../base/places.ts';
import type { Probe, Step } from '../base/step.ts';

/** For this many seconds, a reboot that changed nothing is not repeated. Large servers need several minutes to boot. */
const RETRY_AFTER = 1800;

/** The reasons for a reboot. */
function rebootDue({ facts }: Scene): Probe {
  return { name: 'reboot_due', run: osFamilyOf(facts).rebootReasons };
}

/** Exists while a node is being rebooted. Contains whether Landfall cordoned it. */
export const REBOOT_NOTE = `${STATE_FOLDER}/rebooting`;

/**
 * Reboots the host if that is needed and allowed. The run waits for the host and continues. The pods of a node are moved to other nodes
 * before, and it is uncordoned afterwards.
 */
export function rebootSteps(scene: Scene): readonly Step[] {
  const { reboot } = scene.cluster.host;
  if (reboot === 'never') return [];
  if (reboot !== 'when-needed' || scene.facts.member !== true || !hasOtherNode(scene))
    return [rebootIfNeeded(scene)];
  return [
    drainStep(scene, {
      id: 'system/emptied',
      why: 'A reboot ends every pod on the node. Pods that another node can run move there first, as far as their disruption budgets allow. Without it, an application whose replicas all run here is down until the node is back.',
      note: REBOOT_NOTE,
      isOver: sh`[ -z "$(probe reboot_due)" ]`,
      probes: [rebootDue(scene)],
    }),
    rebootIfNeeded(scene),
    nodeReadyStep(
      scene,
      {
        id: 'system/ready',
        why: 'The next node is rebooted only when this one runs pods again. Without it, two nodes could be down at the same time.',
      },
      {
        note: REBOOT_NOTE,
        // After a reboot, the API server still has the status from before it.
        field: '{.status.nodeInfo.bootID}',
        value: sh`$(cat /proc/sys/kernel/random/boot_id)`,
        otherwise: 'kubelet has not reported the node ready since the reboot',
      },
    ),
    uncordonStep(scene, {
      id: 'system/open',
      why: 'The node was cordoned for its reboot. Without this step, no new pods would start on it.',
      after: ['system/ready'],
      note: REBOOT_NOTE,
    }),
  ];
}

function rebootIfNeeded(scene: Scene): Step {
  const { reboot } = scene.cluster.host;
  const due = rebootDue(scene);
  const member = sh`[ -e /etc/kubernetes/kubelet.conf ] || [ -e ${FILES.initialised} ]`;
  const want =
    reboot === 'when-needed' ? 'no reboot needed' : 'no reboot needed, or the host is already a node';
  return {
    id: 'system/rebooted',
    title:
      reboot === 'when-needed' ? 'Reboot if updates need it' : 'Reboot before joining if updates need it',
    why: 'An updated kernel or C library closes its security holes only after a reboot. The reboot also shows now, not after a power cut, whether all settings survive one.',
    see: ['man 8 needrestart', 'man 1 uname'],
    disturbs: 'node',
    probes: [due],
    read: sh`
      waits=$(${
        reboot === 'when-needed' ? sh`probe reboot_due` : sh`if ${member}; then :; else probe reboot_due; fi`
      })
      if [ -n "$waits" ]; then echo "$waits"; else echo ${want}; fi`,
    want,
    make: sh`
      waits=$({ ${due.run}
      } | paste -sd ';')
      now=$(date +%s); boot=$(cat /proc/sys/kernel/random/boot_id)
      if { read -r at; read -r in; read -r why; } <${ACTION_NOTES.rebooted} 2>/dev/null &&
        [ "$why" = "$waits" ] && [ "$in" != "$boot" ] && [ $((now - at)) -lt ${RETRY_AFTER} ]; then
        rm ${ACTION_NOTES.rebooted}
        echo "rebooted a moment ago, but a reboot is still needed: $waits"
        exit 1
      fi
      ${writeOutput(sh`printf '%s\n' "$now" "$boot" "$waits"`, ACTION_NOTES.rebooted)}
      echo "rebooting: $waits"
      # At a graceful shutdown, kubelet would end the pods that have stayed for good, and delete their emptyDir data.
      systemctl stop kubelet 2>/dev/null || :
      systemctl reboot || { systemctl start kubelet; exit 1; }
      # The shutdown ends this script. The run waits for the host and starts the phase again.
      sleep 600
      echo 'the host has not gone down within 10 minutes'
      exit 1`,
    clues: [
      {
        match: /^rebooted a moment ago, but a reboot is still needed/,
        means:
          'the host rebooted, but not into the new kernel: its boot loader chooses another kernel, or does not find the new one',
        try: 'grep GRUB_DEFAULT /etc/default/grub; df -h /boot; update-grub; then run landfall apply again, which reboots once more',
      },
      {
        match: /has not gone down|Failed to (set wall message|reboot system)|Operation inhibited/i,
        means: 'a program or a systemd job prevents the shutdown',
        try: 'systemd-inhibit --list and systemctl list-jobs show it; stop it, then run landfall apply again',
      },
    ],
  };
}
