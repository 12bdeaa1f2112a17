import { sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import { uncommentInLaterFiles, commentOutInLaterFiles } from '../kinds/aside.ts';
import { folder, restoreFile, writeOutput } from '../kinds/file.ts';
import { osFamilyOf } from '../os/families.ts';
import type { OsFamily } from '../os/os-family.ts';
import { sinceStart, HAS_READ_FILES } from '../kinds/unit.ts';
import { noteUnit, restoreUnits } from '../kinds/unit-state.ts';
import type { Scene } from '../base/phase.ts';
import { FILES } from '../base/places.ts';
import type { Step } from '../base/step.ts';

const JOURNALD = 'systemd-journald.service';

/** Limits for the logs of the host. kubelet limits those of containers, by its settings in the kubeadm file. */
export function journalSteps({ cluster, facts }: Pick<Scene, 'cluster' | 'facts'>): readonly Step[] {
  const { maxUse, maxDays } = cluster.host.journal;
  return [limits(maxUse, maxDays), logrotate(osFamilyOf(facts))];
}

function limits(maxUse: string, maxDays: number | undefined): Step {
  const path = FILES.journal;
  const settings = [
    `SystemMaxUse=${maxUse}`,
    ...(maxDays === undefined ? [] : [`MaxRetentionSec=${maxDays}day`]),
  ];
  const keys = settings.map((one) => one.split('=')[0]).join(' ');
  return {
    id: 'journal/limits',
    title: `Limit the journal to ${maxUse}`,
    why: 'The journal shares the disk with images and etcd. By default it grows to a tenth of the disk, up to 4 GB. When less than a tenth of the disk is free, kubelet evicts pods.',
    see: ['man 5 journald.conf'],
    // The values that apply after systemd has merged all files, and whether journald has read them.
    read: sh`
      systemd-analyze cat-config systemd/journald.conf 2>/dev/null | awk -v keys=${keys} -v own=${path} '
        /^# \// { file = substr($0, 3) }
        /^[A-Za-z]+=/ { at = index($0, "="); key = substr($0, 1, at - 1); last[key] = substr($0, at + 1); from[key] = file }
        END { n = split(keys, list, " "); for (i = 1; i <= n; i++) { k = list[i]; print k "=" (k in last ? last[k] (from[k] == own ? "" : ", set in " from[k]) : " not set") } }'
      ${sinceStart({ unit: JOURNALD, reads: [path], program: '/lib/systemd/systemd-journald' })}`,
    want: `${settings.join('\n')}\n${HAS_READ_FILES}`,
    make: sh`
      mkdir -p ${folder(path)}
      ${writeOutput(sh`printf '%s\n' '# Written by Landfall.' '[Journal]' ${settings}`, path)}
      ${commentOutInLaterFiles(path, `(${keys.replaceAll(' ', '|')})=`)}
      systemctl restart ${JOURNALD}`,
    undo: sh`
      ${uncommentInLaterFiles(path)}
      if [ -e ${path} ]; then
        ${restoreFile(path)}
        rmdir ${folder(path)} 2>/dev/null || :
        systemctl restart ${JOURNALD}
      fi`,
    writes: [path],
    clues: [
      {
        match: /^(SystemMaxUse|MaxRetentionSec)=.*, set in \//,
        means:
          'a file that journald reads later sets another value. Landfall only changes files in /etc/systemd/journald.conf.d',
        try: 'remove the setting from that file, or set the same value under host.journal in cluster.yaml',
      },
      ...DISK_CLUES,
    ],
  };
}

function logrotate({ installFromDistribution, remove, clues }: OsFamily): Step {
  const timer = 'logrotate.timer';
  return {
    id: 'journal/logrotate',
    title: 'Rotate the log files in /var/log',
    why: 'The package manager and some services write log files in /var/log. logrotate compresses and removes old ones once a day. While its timer is off, the files grow until the disk is full.',
    see: ['man 8 logrotate'],
    read: sh`
      if [ -x /usr/sbin/logrotate ]; then echo installed; else echo 'not installed'; fi
      systemctl show -p ActiveState,UnitFileState ${timer} | sort`,
    want: 'installed\nActiveState=active\nUnitFileState=enabled',
    make: sh`
      if [ ! -x /usr/sbin/logrotate ]; then
        ${installFromDistribution('logrotate')}
      fi
      ${noteUnit(timer)}
      systemctl -q unmask ${timer}
      systemctl enable --now ${timer}`,
    undo: sh`
      ${restoreUnits(String.raw`logrotate\.timer`)}
      ${remove(['logrotate'])}`,
    clues: clues.packages,
  };
}
