import { isFirstControlPlane } from '../../model/cluster.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { API_FOLDER, AUDIT_FOLDER, FILES, STATE_FOLDER } from '../base/places.ts';
import { withoutProxy } from '../base/proxy.ts';
import type { Step } from '../base/step.ts';
import { handOverAddress } from '../endpoint/hand-over.ts';
import { MANIFEST_FOLDER } from '../etcd/local.ts';
import { writeOutput } from '../kinds/file.ts';
import { type Component, COMPONENTS, componentFlags, FLAGS_VARIABLE } from '../kubeadm/components.ts';

/** A folder with the manifest that has worked, until its component works with the new one. */
const WORKING = `${STATE_FOLDER}/working-manifests`;

const RECONFIGURE = 'https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-reconfigure/';
const NONE = 'only the flags of kubeadm';

/** Before anything needs the control plane: ends a change of flags that a power cut has interrupted. */
export function interruptedChangeStep(): Step {
  return {
    id: 'settings/no-trial',
    title: 'Take back an interrupted change of flags',
    why: 'Landfall keeps the old manifest until a component works with its new flags. If the host fails in between, the component may never start with them, and no later step could use the API server.',
    see: [RECONFIGURE],
    disturbs: 'service',
    read: sh`ls ${WORKING}/*.yaml 2>/dev/null || echo none`,
    want: 'none',
    make: sh`mv -f ${WORKING}/*.yaml ${MANIFEST_FOLDER}`,
    undo: sh`rm -rf ${API_FOLDER} ${AUDIT_FOLDER}`,
  };
}

/** Gives the components of a running control plane the flags from cluster.yaml. */
export function componentSteps(scene: Scene): readonly Step[] {
  return COMPONENTS.map((component) => flagsStep(scene, component));
}

/** Succeeds when the component answers that it is well. */
function isWell(scene: Scene, component: Component): Shell {
  return 'port' in component
    ? sh`timeout 10 kubectl --kubeconfig=/etc/kubernetes/admin.conf --server=${`https://127.0.0.1:${component.port}`} --insecure-skip-tls-verify get --raw /healthz`
    : sh`${kubectl(scene)} get --raw /readyz`;
}

/** Prints the flags from cluster.yaml that a manifest contains, by the record in it. */
const recordedFlags = (manifest: string | Shell): Shell =>
  sh`sed -n ${`/name: ${FLAGS_VARIABLE}$/{n;s/^[^,]*//;s/,/\\n--/gp}`} ${manifest}`;

/** Writes the new manifest into `$new`. Stops if it lacks a flag that was set by hand. */
function renderManifest(scene: Scene, { program }: Component, manifest: string): Shell {
  const render = sh`KUBEADM_INIT_DRYRUN_DIR=$at kubeadm init phase control-plane ${program.slice('kube-'.length)} --dry-run --config ${FILES.kubeadm} >/dev/null`;
  return sh`
    at=$(mktemp -d "\${tmp:-/run}/manifest.XXXXXX")
    new=$at/${program}.yaml
    ${withoutProxy(scene.cluster, render)}
    flags() { sed -n 's/^ *- .\?--/--/p' "$1"; }
    flags "$new" >"$at/kept"
    { ${recordedFlags(manifest)}; ${recordedFlags(sh`"$new"`)}; echo --kubelet-certificate-authority; } >"$at/ours"
    if flags ${manifest} | grep -vxFf "$at/kept" | cut -d = -f 1 | grep -vxFf "$at/ours" | sed 's/$/ was set by hand/' | grep .; then exit 1; fi`;
}

function flagsStep(scene: Scene, component: Component): Step {
  const { section, program, title } = component;
  const flags = componentFlags(scene, section);
  const manifest = `${MANIFEST_FOLDER}/${program}.yaml`;
  const working = `${WORKING}/${program}.yaml`;
  const containers = sh`--label io.kubernetes.pod.namespace=kube-system --label io.kubernetes.container.name=${program}`;
  return {
    id: `settings/${program}`,
    title: `Set the flags of ${title}`,
    why: `A change in cluster.yaml has no effect until ${title} restarts with it. This happens on one control plane at a time. If it does not work with the new flags, it gets the old ones back and the run stops.`,
    see: [`https://kubernetes.io/docs/reference/command-line-tools-reference/${program}/`, RECONFIGURE],
    after: [isFirstControlPlane(scene.cluster, scene.node) ? 'control-plane/api-ready' : 'join/api-ready'],
    disturbs: 'service',
    // kubelet runs what the manifest says. The process itself is gone for a moment whenever it loses its leadership.
    read: sh`
      { ${recordedFlags(manifest)}; printf -- '--%s\n' ${flags.length === 0 ? [''] : flags.map(({ name }) => name)}; echo manifest; cat ${manifest}; } 2>/dev/null | ${FLAG_LINES} | sort -t = -k 1,1 | grep . || echo ${NONE}`,
    want: flags.map(({ name, value }) => `--${name}=${value}`).join('\n') || NONE,
    make: sh`
      ${renderManifest(scene, component, manifest)}
      umask 077
      # run MANIFEST: succeeds when a new container has been well for five seconds, and fails when one exits twice.
      run() {
        old=$(crictl ps -a -q ${containers}; echo none)
        ${writeOutput(sh`cat "$1"`, manifest)}
        tries=0 well=0
        while [ "$well" -lt 5 ]; do
          sleep 1
          tries=$((tries + 1))
          if crictl ps -q ${containers} | grep -qvxF "$old" && ${isWell(scene, component)} >/dev/null 2>&1; then well=$((well + 1)); else well=0; fi
          crictl ps -a -q --state exited ${containers} | grep -vxF "$old" >>"$at/exited" || :
          if [ "$tries" -ge 180 ] || [ "$(sort -u "$at/exited" | wc -l)" -ge 2 ]; then return 1; fi
        done
      }
      if cmp -s "$new" ${manifest}; then exit; fi
      mkdir -p ${WORKING}
      ${writeOutput(sh`cat ${manifest}`, working)}
      ${section === 'apiServer' ? handOverAddress(scene) : sh`:`}
      if run "$new"; then rm ${working}; exit; fi
      crictl ps -a -q ${containers} | head -n 1 | xargs -r crictl logs --tail 3 2>&1 | cut -c 1-900
      rm "$at/exited"
      run ${working} || echo 'it does not work with the old flags either'
      rm ${working}
      echo ${`${program} does not work with the new flags`}
      exit 1`,
    clues: [
      {
        match: /^(?<FLAG>--\S+) was set by hand$/,
        means: `${manifest} has the flag FLAG, which the new manifest would lose; nothing was changed`,
        try: `add the flag to ${section}.args in cluster.yaml, or remove it from the manifest`,
      },
      {
        match: /does not work with the new flags$/,
        means: `${title} has failed with the new settings, so Landfall has restored the old ones; the lines above are from its log`,
        try: 'correct the setting in cluster.yaml, then run landfall apply',
      },
      ...API_CLUES,
    ],
  };
}

/**
 * For names of flags, the word `manifest` and a manifest, prints these flags as the program gets them. kubeadm folds long values at spaces, and
 * puts some into single quotes.
 */
const FLAG_LINES = sh`awk '
    function show(name) {
      if (sub(/^\047/, "", flag)) { sub(/\047$/, "", flag); gsub(/\047\047/, "\047", flag) }
      gsub(/[$][$]/, "$", flag); name = flag; sub(/=.*/, "", name)
      if (flag != "" && name in ours) print flag
      flag = ""
    }
    !begun { ours[$0] = 1; begun = $0 == "manifest"; next }
    flag != "" && sub(/^      /, " ") { flag = flag $0; next }
    { show() }
    /^    - .?--/ { flag = substr($0, 7) }
    END { show() }'`;
