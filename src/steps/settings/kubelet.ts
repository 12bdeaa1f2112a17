import { yamlText } from '../../model/yaml-text.ts';
import { heredoc, lines, type Shell, sh } from '../../shell/sh.ts';
import { DISK_CLUES } from '../base/clues.ts';
import { kubeletErrors } from '../base/last-words.ts';
import { kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Step } from '../base/step.ts';
import { check } from '../kinds/check.ts';
import { draftPath, folder, moveDraft } from '../kinds/file.ts';
import { kubeletFields, kubeletSettings } from './kubelet-config.ts';

/* kubeadm writes /var/lib/kubelet/config.yaml again at each join and upgrade. So the settings are in a second file, which kubelet reads after it. */

const CONFIG = '/etc/kubernetes/landfall/kubelet/50-landfall.conf';
const UNIT = '/etc/systemd/system/kubelet.service.d/landfall-settings.conf';
/** Sorts after the file of unattended-upgrades, which allows 30 seconds. */
const LOGIND = '/etc/systemd/logind.conf.d/zz-landfall.conf';
const SYSCTLS = '/etc/sysctl.d/99-zz-landfall-kubelet.conf';
const PATHS = [CONFIG, UNIT, LOGIND, SYSCTLS];

/** kubelet sets these when it starts. With protectKernelDefaults it only checks them, and would fail after the next reboot. */
const KERNEL_DEFAULTS = `kernel.keys.root_maxbytes = 25000000
kernel.keys.root_maxkeys = 1000000
kernel.panic = 10
kernel.panic_on_oops = 1
vm.overcommit_memory = 1
vm.panic_on_oom = 0
`;

const DOCS = 'https://kubernetes.io/docs/reference/config-api/kubelet-config.v1beta1/';
const NONE = 'only the settings of kubeadm';

/** The text of each file that the settings need, in the order of {@link PATHS}. */
function wantedFiles(scene: Scene): Readonly<Record<string, string>> {
  const fields = kubeletFields(scene);
  if (Object.keys(fields).length === 0) return {};
  const { shutdownSeconds } = kubeletSettings(scene);
  const { maxSize, maxFiles } = scene.cluster.host.containerLogs;
  return {
    [CONFIG]: yamlText({
      apiVersion: 'kubelet.config.k8s.io/v1beta1',
      kind: 'KubeletConfiguration',
      containerLogMaxSize: maxSize,
      containerLogMaxFiles: maxFiles,
      ...fields,
    }),
    [UNIT]: `[Service]\nEnvironment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml --config-dir=${folder(CONFIG)}"\n`,
    ...(shutdownSeconds > 0 && {
      [LOGIND]: `[Login]\nInhibitDelayMaxSec=${Math.max(30, shutdownSeconds)}\n`,
    }),
    ...(fields['protectKernelDefaults'] === true && { [SYSCTLS]: KERNEL_DEFAULTS }),
  };
}

/** Lets the installed kubelet check the fields that the user has written. */
export function kubeletCheckSteps(scene: Scene): readonly Step[] {
  const hasOwnFields = Object.keys(kubeletSettings(scene).config).length > 0;
  return hasOwnFields ? [validated(wantedFiles(scene)[CONFIG] ?? '')] : [];
}

/** kubelet has no flag that only validates. With --exit-on-lock-contention and no lock file, it exits right after the validation. */
function validated(config: string): Step {
  return check(
    {
      id: 'settings/kubelet-valid',
      title: 'Check your configuration of kubelet',
      why: 'kubelet ignores a misspelled field, and does not start with an invalid value. So the installed kubelet checks the configuration first.',
      see: [DOCS],
      after: ['packages/installed'],
      clues: [
        {
          match: /^rejected: /,
          means: 'this version of kubelet rejects a field in kubelet.config',
          try: 'correct or remove the field in cluster.yaml',
        },
      ],
    },
    {
      read: sh`
        at=$(mktemp -d "\${tmp:-/run}/kubelet.XXXXXX")
        cat >"$at/config" ${heredoc(config)}
        timeout 20 kubelet --config "$at/config" --cert-dir "$at" --root-dir "$at" --fail-cgroupv1=false --exit-on-lock-contention 2>&1 |
          grep -e 'strict decoding' -e 'command failed' | grep -v 'no lock file' | sed -e 's/.* err="\(.*\)"$/rejected: \1/' -e 's/[\]"/"/g' -e "s#$at/##g" | grep . || echo 'nothing is rejected'
        rm -rf "$at"`,
      want: 'nothing is rejected',
    },
  );
}

function write(path: string, text: string | undefined): Shell {
  if (text === undefined) return sh`rm -f ${path}`;
  return sh`
    install -D -m ${path === CONFIG ? '0600' : '0644'} /dev/stdin ${draftPath(path)} ${heredoc(text)}
    ${moveDraft(path)}`;
}

const reload = sh`
  systemctl daemon-reload
  systemctl kill --kill-who=main -s HUP systemd-logind 2>/dev/null || :`;

/** On each node, before it joins and whenever the settings change. */
export function kubeletSettingsStep(scene: Scene): Step {
  const files = wantedFiles(scene);
  const conditions = sh`${kubectl(scene)} get node ${scene.node.name} -o ${'jsonpath={.status.conditions[?(@.status=="True")].type}'} 2>/dev/null`;
  return {
    id: 'settings/kubelet',
    title: 'Apply the settings of kubelet',
    why: 'By default, pods can take all memory and processes of a host, run without seccomp, and are killed at a shutdown. kubelet restarts for a change, one node at a time, while its pods keep running. If it fails with the new settings, it gets the old ones back and the run stops.',
    see: [DOCS, 'https://kubernetes.io/docs/tasks/administer-cluster/reserve-compute-resources/'],
    disturbs: 'service',
    read: sh`cat ${PATHS} 2>/dev/null | grep '' || echo ${NONE}`,
    want: Object.values(files).join('').trimEnd() || NONE,
    make: sh`
      old=$(mktemp -d "\${tmp:-/run}/kubelet.XXXXXX")
      for file in ${PATHS}; do if [ -e "$file" ]; then cp -p "$file" "$old"; fi; done
      ${lines(...PATHS.map((path) => write(path, files[path])))}
      if [ -e ${SYSCTLS} ]; then sysctl -q -p ${SYSCTLS}; fi
      ${reload}
      # A kubelet that does not run reads the files when a later step starts it.
      if ! [ -s /etc/kubernetes/kubelet.conf ] || ! systemctl -q is-active kubelet; then exit 0; fi
      before=$(${conditions}) || :
      systemctl restart kubelet
      pid=$(systemctl show -p MainPID --value kubelet)
      # kubelet reports its node every ten seconds.
      tries=0
      while [ "$tries" -lt 90 ] && [ -d "/proc/$pid" ]; do
        if [ "$tries" -ge 12 ] && { [ "$before" != Ready ] || [ "$(${conditions})" = Ready ]; }; then exit 0; fi
        tries=$((tries + 1))
        sleep 1
      done
      if [ -d "/proc/$pid" ]; then echo "conditions of the node: $(${conditions})"; else ${kubeletErrors}; fi
      for file in ${PATHS}; do
        if [ -e "$old/\${file##*/}" ]; then cp -p "$old/\${file##*/}" "$file"; else rm -f "$file"; fi
      done
      ${reload}
      systemctl restart kubelet
      echo 'kubelet does not work with the new settings'
      exit 1`,
    undo: sh`
      rm -f ${[...PATHS, ...PATHS.map(draftPath), `${folder(LOGIND)}/99-kubelet.conf`]}
      rmdir ${[CONFIG, UNIT, LOGIND].map(folder)} 2>/dev/null || :
      ${reload}`,
    clues: [
      {
        match: /^kubelet does not work with the new settings/,
        means:
          'kubelet has stopped, or its node was no longer healthy, so Landfall has restored the old settings; the lines above say why',
        try: 'correct the section kubelet in cluster.yaml, then run landfall apply',
      },
      ...DISK_CLUES,
    ],
  };
}
