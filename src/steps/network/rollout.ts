import { sh } from '../../shell/sh.ts';
import { check } from '../kinds/check.ts';
import { containerErrors } from '../base/last-words.ts';
import { apiQuery, kubectl, rolloutsProbe, printTaints } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import type { Clue, Probe, Step } from '../base/step.ts';

/** The workload to check. */
export interface RolledOut extends Pick<Step, 'id' | 'title' | 'why' | 'see' | 'after'> {
  /** `namespace/Kind/name`. */
  readonly what: `${string}/${'DaemonSet' | 'Deployment'}/${string}`;
  /** The label of its pods: `k8s-app=kube-dns`. */
  readonly label: string;
  readonly clues: readonly Clue[];
}

/** Checks that all pods of a workload are ready and up to date. Otherwise prints the reasons. */
export function rolledOut(scene: Scene, { what, label, ...about }: RolledOut): Step {
  const [namespace = '', , name = ''] = what.split('/');
  const away = scene.away?.length ?? 0;
  // Pods on nodes that are down count as ready, but at least one pod must really be ready.
  const dead = away === 0 ? sh`` : sh`{ if ($6 + 0 > 0) $6 = $6 + ${away} < $4 ? $6 + ${away} : $4 }`;
  const pods = `${namespace}/${label.slice(label.indexOf('=') + 1)}`;
  return check(
    {
      ...about,
      within: 240,
      awaits: `the pods of ${name} to be ready`,
      probes: [rolloutsProbe(scene), hindrancesProbe(scene)],
    },
    {
      read: sh`
        said=$(probe rollouts | awk -F '|' -v what=${what} '
          $1 != what { next }${dead}
          { seen = 1; if ($2 == $3 && $4 + 0 > 0 && $5 + 0 == $4 && $6 + 0 == $4) print "all ready"; else print $6 + 0 " of " $4 + 0 " ready" }
          END { if (!seen) print "not there" }')
        echo "$said"
        case $said in *' of '*) probe hindrances | sed -n ${`s#^${pods}|##p`} ;; esac`,
      want: 'all ready',
    },
  );
}

/** The maximum number of stopped containers whose logs are read. */
const LOGS = 4;

/** In awk: the pods whose logs are read. Pods of users may stop for reasons of their own. */
const OWN = sh`/^(kube-system|kube-flannel|calico-system|tigera-operator|metallb-system|cert-manager|traefik)[/]/`;

/**
 * Why pods are not ready: lines `namespace/app|words`. The logs of stopped containers come first, then the message of the scheduler or the
 * runtime for each pod, or its last warning event. Prints nothing when there is no reason to report.
 */
export function hindrancesProbe(scene: Scene): Probe {
  const waiting = (of: string): string =>
    `{range .status.${of}[*]}{.state.waiting.reason} {.state.waiting.message} {end}`;
  const ended = (of: string): string =>
    `{range .status.${of}[?(@.ready==false)]}{.name}={.state.terminated.exitCode}{.lastState.terminated.exitCode} {end}`;
  const pod = [
    '{.metadata.namespace}/{.metadata.labels.app}{.metadata.labels.k8s-app}',
    '{.metadata.namespace}/{.metadata.name}',
    '{.status.conditions[?(@.type=="Ready")].status}',
    `{.status.conditions[?(@.type=="PodScheduled")].message}${waiting('initContainerStatuses')}${waiting('containerStatuses')}`,
    `${ended('initContainerStatuses')}${ended('containerStatuses')}`,
  ].join('|');
  const warning = '{.involvedObject.namespace}/{.involvedObject.name}|{.message}';
  const each = (line: string): string => `jsonpath={range .items[*]}${line}{"\\n"}{end}`;
  const ask = kubectl(scene);
  return apiQuery(
    scene,
    'hindrances',
    sh`
    found=$({
      ${printTaints(scene)}
      ${ask} get events -A --field-selector type=Warning --sort-by=.lastTimestamp -o ${each(warning)}
      echo 'the pods'
      ${ask} get pods -A -o ${each(pod)}
    } | awk -F '|' '
      NR == 1 { taints = $0; next }
      $0 == "the pods" { pods = 1; next }
      !pods { if (NF > 1) last[$1] = substr($0, length($1) + 2); next }
      NF > 3 && $3 != "True" {
        words = $4; gsub(/ +/, " ", words); sub(/^ /, "", words); sub(/ $/, "", words)
        # A reason without a message, such as ContainerCreating, does not help.
        if (words ~ /^[A-Za-z ]*$/) words = last[$2]
        if (words ~ /untolerated taint[(]s[)]/) words = words " (taints of " taints ")"
        if (words != "") print $1 "|" substr(words, 1, 600)
        n = split($5, containers, " ")
        for (i = 1; i <= n; i++) if ($2 ~ ${OWN} && split(containers[i], part, "=") && part[2] != "") print "ended|" $1 "|" $2 "|" part[1]
      }')
    printf '%s\n' "$found" | sed -n 's/^ended|//p' | head -n ${LOGS} | ${containerErrors(ask)}
    printf '%s\n' "$found" | grep -v '^ended|' | sort -u`,
  );
}
