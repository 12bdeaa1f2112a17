import { heredoc, lines, type Shell, sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import type { Step } from '../base/step.ts';
import type { About } from './about.ts';
import { draftPath, folder, moveDraft, lookAtFile } from './file.ts';

/** A program that Landfall installs on a host, and the times at which the host runs it. */
export interface WantedTimer {
  /** The name of its units, without `.service` and `.timer`. */
  readonly unit: string;
  /** The description of the units. */
  readonly does: string;
  readonly program: { readonly path: string; readonly content: string };
  /** Lines of a `[Timer]` section. Absent when the program is installed and only Landfall runs it. */
  readonly when?: readonly string[];
}

const HEAD = '# Written by Landfall.\n';

/** A program and the timer that runs it. Without `when`, only the program: a timer from an earlier setting is removed. */
export function timer(about: About, { unit, does, program, when }: WantedTimer): Step {
  const at = (kind: string): string => `/etc/systemd/system/${unit}.${kind}`;
  const files = [
    { ...program, mode: '0755' },
    ...(when === undefined
      ? []
      : [
          {
            path: at('service'),
            mode: '0644',
            content: `${HEAD}[Unit]\nDescription=${does}\n[Service]\nType=oneshot\nExecStart=${program.path}\n`,
          },
          {
            path: at('timer'),
            mode: '0644',
            content: `${HEAD}[Unit]\nDescription=${does}\n[Timer]\n${when.join('\n')}\n[Install]\nWantedBy=timers.target\n`,
          },
        ]),
  ];
  const write = files.map(
    ({ path, content, mode }) => sh`
      mkdir -p ${folder(path)}
      cat >${draftPath(path)} ${heredoc(content)}
      chmod ${mode} ${draftPath(path)}
      ${moveDraft(path)}`,
  );
  const state =
    when === undefined ? 'ActiveState=inactive\nUnitFileState=' : 'ActiveState=active\nUnitFileState=enabled';
  const look: readonly Shell[] = [
    lookAtFile(program.path),
    ...(when === undefined ? [] : [lookAtFile(at('service')), lookAtFile(at('timer'))]),
    sh`systemctl show -p ActiveState,UnitFileState ${`${unit}.timer`} | sort`,
  ];
  const stop = sh`
    if [ -e ${at('timer')} ]; then systemctl disable --now ${`${unit}.timer`}; fi
    rm -f ${[at('service'), at('timer')].flatMap((path) => [path, draftPath(path)])}
    systemctl daemon-reload
    systemctl reset-failed ${`${unit}.service`} 2>/dev/null || :`;
  return {
    ...about,
    long: true,
    read: lines(...look),
    want: [
      ...files.map(({ mode, content }) => `${mode} root:root\n${content.replace(/\n+$/, '')}`),
      state,
    ].join('\n'),
    make: lines(
      ...write,
      when === undefined
        ? stop
        : sh`
          systemctl enable ${`${unit}.timer`}
          systemctl restart ${`${unit}.timer`}`,
    ),
    undo: sh`
      ${stop}
      rm -f ${program.path} ${draftPath(program.path)}`,
    clues: [...(about.clues ?? []), ...DISK_CLUES],
  };
}

/** Turns the step of a timer into one that removes it. @param program the path of its program. */
export function withoutTimer(step: Step, title: string, program: string): Step {
  return {
    ...step,
    title,
    long: false,
    read: sh`if [ -e ${program} ]; then echo present; else echo absent; fi`,
    want: 'absent',
    make: step.undo ?? sh``,
  };
}
