import { chosenSettings } from '../../model/settings.ts';
import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../base/clues.ts';
import { API_NOT_ANSWERING, kubectl } from '../base/node.ts';
import type { Scene } from '../base/phase.ts';
import { FILES } from '../base/places.ts';
import type { Step } from '../base/step.ts';
import { configuredProbe, PROXY_ANNOTATION } from '../kubeadm/cluster-records.ts';

/** Writes `$at/old`, the configuration in the cluster, and `$at/new`, the one that kubeadm would store. */
const bothConfigs = sh`
  at=$(mktemp -d "\${tmp:-/run}/kube-proxy.XXXXXX")
  probe configured | sed -e 1,2d -e '/^$/d' >"$at/old"
  timeout 20 kubeadm init phase addon kube-proxy --print-manifest --config ${FILES.kubeadm} |
    awk '!/^    / { inside = /^  config.conf:/; next } inside && NF { print substr($0, 5) }' >"$at/new"`;

/** kube-proxy has no readiness probe. Without minReadySeconds, a pod that crashes would count as ready, and all nodes would get one. */
const RESTART = `{"spec":{"minReadySeconds":10,"template":{"metadata":{"annotations":{"${PROXY_ANNOTATION}":%s}}}}}`;

/** On the seat. If it is interrupted, `endpoint/kube-proxy` finds that the pods are older than their ConfigMap. */
export function kubeProxySettingsSteps(scene: Scene): readonly Step[] {
  const { cluster } = scene;
  const isChosen = cluster.kubeProxy !== undefined || chosenSettings(scene, 'metrics').listen !== undefined;
  // A rollout would stop at the pod on a host that is down.
  if (!isChosen || cluster.network.kubeProxy === 'replace' || scene.away !== undefined) return [];
  const kube = sh`${kubectl(scene)} -n kube-system`;
  const state =
    'jsonpath={.metadata.generation} {.status.observedGeneration} {.status.desiredNumberScheduled} {.status.updatedNumberScheduled} {.status.numberAvailable}';
  return [
    {
      id: 'settings/kube-proxy',
      title: 'Apply the settings of kube-proxy',
      why: 'kube-proxy reads its configuration only when it starts. Its pods restart one at a time, while their rules keep Services working. If the first one fails, it gets the old configuration back.',
      see: ['https://kubernetes.io/docs/reference/config-api/kube-proxy-config.v1alpha1/'],
      after: ['control-plane/api-ready', 'control-plane/kubeadm-config'],
      disturbs: 'service',
      probes: [configuredProbe(scene)],
      read: sh`
        ${bothConfigs}
        if ! [ -s "$at/old" ]; then echo ${API_NOT_ANSWERING}
        else diff "$at/old" "$at/new" | sed -n -e 's/^< */has /p' -e 's/^> */lacks /p' | grep . || echo matches; fi
        rm -rf "$at"`,
      want: 'matches',
      make: sh`
        ${bothConfigs}
        [ -s "$at/old" ] && [ -s "$at/new" ] || exit 1
        # roll FILE TIME: fails when no further pod has been replaced for about a minute and a half.
        roll() {
          now=$2
          { printf 'metadata: {annotations: {%s: %s}}\ndata:\n  config.conf: |-\n' ${PROXY_ANNOTATION} "$now"; sed 's/^/    /' "$1"; } >"$at/patch"
          ${kube} patch configmap kube-proxy --patch-file "$at/patch" || return
          ${kube} patch daemonset kube-proxy -p "$(printf ${RESTART} "$now")" || return
          tries=0 replaced=
          while [ "$tries" -lt 40 ]; do
            sleep 2
            set -- $(${kube} get daemonset kube-proxy -o ${state}) - 0 0 0 0
            if [ "$1 $3 $3" = "$2 $4 $5" ]; then return; fi
            if [ "$4" = "$replaced" ]; then tries=$((tries + 1)); else tries=0 replaced=$4; fi
          done
          return 1
        }
        before=$(${kube} get configmap kube-proxy -o ${`jsonpath={.metadata.annotations.${PROXY_ANNOTATION}}`} | sed 's/.*/"&"/')
        if roll "$at/new" "$(date -u '+"%FT%T.%NZ"')"; then exit; fi
        newest=$(${kube} get pods -l k8s-app=kube-proxy --sort-by=.metadata.creationTimestamp -o name | tail -n 1)
        ${kube} logs "$newest" --tail 2 || :
        roll "$at/old" "\${before:-null}" >/dev/null || :
        echo 'kube-proxy does not work with the new settings'
        exit 1`,
      clues: [
        {
          match: /^kube-proxy does not work with the new settings/,
          means:
            'a pod of kube-proxy has not kept running, so Landfall has restored the old settings; the lines above are from its log',
          try: 'correct kubeProxy.config in cluster.yaml, then run landfall apply',
        },
        ...API_CLUES,
      ],
    },
  ];
}
