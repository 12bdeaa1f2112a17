import type { Https } from '../../model/platform.ts';
import { sh } from '../../shell/sh.ts';
import { kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { timer, withoutTimer } from '../../steps/kinds/timer.ts';
import { GATEWAY, HOST_LABEL, hostCertificate, issuerOf, testName } from './objects.ts';

const UNIT = 'landfall-host-certificates';
const PROGRAM = `/usr/local/sbin/${UNIT}`;

/** `kind|namespace|name|uid|issuer|Gateways or class|names|names with a certificate of their own`. */
const ROW = `{.kind}|{.metadata.namespace}|{.metadata.name}|{.metadata.uid}|{.metadata.labels.${HOST_LABEL}}|{.spec.parentRefs[*].name}{.spec.ingressClassName}|{.spec.hostnames[*]}{.spec.rules[*].host}|{.spec.tls[?(@.secretName)].hosts[*]}`;

/** Certificates are listed before routes. So one that `expose` creates meanwhile, after its route, is not taken for unused. */
const KINDS =
  'certificates.cert-manager.io,ingresses.networking.k8s.io,httproutes.gateway.networking.k8s.io,gateways.gateway.networking.k8s.io';

/** The program of the timer. */
function program(scene: Scene, https: Https): string {
  const objects = hostCertificate(https, 'HOST', 'UID').map((object) => JSON.stringify(object));
  const text = sh`
    #!/bin/sh
    # Written by Landfall: creates a Certificate for each name of the domain that a route uses, and deletes it when no route does.
    kube() { ${kubectl(scene)} "$@"; }
    rows=$(kube get ${KINDS} -A -l '!acme.cert-manager.io/http01-solver' -o jsonpath=${`{range .items[*]}${ROW}{"\\n"}{end}`}) || exit 1
    printf '%s\n' "$rows" | awk -F '|' -v domain=${https.domain} -v test=${testName(https)} -v issuer=${issuerOf(https)} -v gateway=${GATEWAY.name} -v home=${GATEWAY.namespace} '
      $1 == "Gateway" { if ($2 == home && $3 == gateway) uid = $4; next }
      $2 == home && $5 != "" { ours[$3] += $5 == issuer; next }
      $2 == home && $1 != "HTTPRoute" { theirs[$3] }
      $1 == "HTTPRoute" && index(" " $6 " ", " " gateway " ") || $1 == "Ingress" && ($6 == "" || $6 == "traefik") {
        for (i = split($7, names, " "); i > 0; i--) if (!index(" " $8 " ", " " names[i] " ")) used[names[i]]
      } END {
        if (uid == "") exit
        for (name in ours) if (!(name in used) && !(name in theirs)) print "delete", name
        for (name in used) {
          below = substr("." name, length(name) - length(domain) + 1) == "." domain
          if ((below || (name in ours)) && ours[name] < 2 && name !~ /[*]/ && name != test && !(name in theirs)) print "create", name, uid
        }
      }' | while read -r action name uid; do
      if [ "$action" = delete ]; then kube -n ${GATEWAY.namespace} delete certificates.cert-manager.io,ingresses.networking.k8s.io "$name" --ignore-not-found
      else
        printf '%s\n' ${objects} |
          sed "s/HOST/$name/g; s/UID/$uid/" | kube apply --server-side --field-manager=landfall -f -
      fi
    done`;
  return `${text.text}\n`;
}

/** The timer that gives each name a certificate. Without `platform.https`, it is removed. */
export function hostCertificatesStep(scene: Scene): Step {
  const https = scene.cluster.platform?.https;
  const step = timer(
    {
      id: 'https/host-certificates',
      title: 'Request certificates for new names',
      see: ['https://cert-manager.io/docs/usage/gateway/'],
      why: 'cert-manager does not read HTTPRoutes, and an ACME server issues no wildcard certificate over http. So a timer creates a Certificate for each name of the domain that a route uses.',
    },
    {
      unit: UNIT,
      does: 'Request certificates for the names of HTTPRoutes and Ingresses',
      program: { path: PROGRAM, content: https === undefined ? '' : program(scene, https) },
      when: ['OnActiveSec=1', 'OnUnitInactiveSec=30', 'AccuracySec=1'],
    },
  );
  return https === undefined ? withoutTimer(step, 'Stop requesting certificates', PROGRAM) : step;
}
