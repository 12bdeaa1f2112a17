import { settingsOf } from '../../model/settings.ts';
import { lines, sh } from '../../shell/sh.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { inImages } from '../etcd/local.ts';
import { check } from '../kinds/check.ts';
import { COMPONENTS } from '../kubeadm/components.ts';

/** Lets the programs in the pulled images parse the user's flags. With `--version`, they exit right after that. */
export function knownFlagsSteps(scene: Scene): readonly Step[] {
  const trials = COMPONENTS.flatMap(({ section, program }) => {
    const words = Object.entries(settingsOf(scene, section).args).map(
      ([name, value]) => `--${name}=${value}`,
    );
    if (words.length === 0) return [];
    return [
      sh`
        for path in ${inImages(program)}; do
          [ "$("$path" --version 2>/dev/null)" = ${`Kubernetes v${scene.lock.kubernetes}`} ] || continue
          said=$(timeout 20 "$path" --version ${words} 2>&1) || printf '%s\n' ${`${section}.args: `}"$(printf '%s\n' "$said" | grep -e '^Error' -e '^E[0-9]' | tail -n 1)"
          break
        done`,
    ];
  });
  if (trials.length === 0 || scene.node.role === 'worker') return [];
  return [
    check(
      {
        id: 'control-plane/known-flags',
        title: 'Check your flags for the control plane',
        why: 'A component does not start with a flag that it does not know, or with a value of the wrong type. So its own program checks them first.',
        see: ['https://kubernetes.io/docs/reference/command-line-tools-reference/'],
        after: ['control-plane/images'],
        clues: [
          {
            match: /^(?<SECTION>\w+\.args): /,
            means: 'this version of Kubernetes rejects a flag in SECTION',
            try: 'correct or remove the flag in cluster.yaml',
            isForEachLine: true,
          },
        ],
      },
      {
        read: sh`
          {
            ${lines(...trials)}
          } | grep . || echo 'none is rejected'`,
        want: 'none is rejected',
      },
    ),
  ];
}
