import { isHandedOver } from '../../model/platform.ts';
import { type Shell, sh } from '../../shell/sh.ts';
import { API_CLUES } from '../../steps/base/clues.ts';
import { API_NOT_ANSWERING, apiProbe, kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Clue, Step } from '../../steps/base/step.ts';
import { WEBHOOK_CLUE } from '../../steps/releases/clues.ts';
import { GATEWAY } from './objects.ts';

/** How many seconds a certificate may take. */
const PATIENCE = 180;

const OPEN_PORT =
  'open port 80 for everyone in each firewall and router on the way to Traefik; the challenge cannot use another port';

const CLUES: readonly Clue[] = [
  {
    match: /rateLimited|\b429\b/,
    means: 'the ACME server has refused the request because of a rate limit',
    try: 'wait until the time in the message; cert-manager tries again by itself. The limits: https://letsencrypt.org/docs/rate-limits/',
  },
  {
    match: /^issuer: .*(invalidContact|invalidEmail|unsupportedContact)/,
    means: 'the ACME server does not accept the e-mail address',
    try: 'set platform.https.email to an address that exists',
  },
  {
    match: /^issuer: .*ACME/,
    means: 'cert-manager cannot create an account at the ACME server',
    try: 'check that pods can reach the server. For a server with a private CA, add that CA to trust in cluster.yaml',
  },
  {
    match: /acme:error:(caa|rejectedIdentifier)/,
    means: 'the ACME server may not issue certificates for this name',
    try: 'use a public domain, and allow the CA in its CAA records',
  },
  {
    match: /acme:error:dns|could not resolve/,
    means: 'the ACME server finds no public address for the name in DNS',
    try: 'add the record to your public DNS. Without public DNS, remove platform.https.email to use a CA of the cluster',
  },
  {
    match: /acme:error:connection/,
    means: 'port 80 answers inside the cluster, but is closed for the ACME server',
    try: OPEN_PORT,
  },
  {
    match: /acme:error:unauthorized/,
    means: 'the ACME server has reached another web server under this name',
    try: 'check the A and AAAA records in public DNS, and where your router forwards port 80',
  },
  {
    match: /^challenge: .*lookup /,
    means: 'pods do not find the name in DNS',
    try: 'wait until the name servers of the nodes know the new record, then run the command again',
  },
  {
    match: /^challenge: .*self check/,
    means: 'port 80 is closed for cert-manager, which tests the challenge before the ACME server does',
    try: `${OPEN_PORT}. A router must also forward connections from inside (hairpin NAT)`,
  },
  {
    match: /^challenge: .*(wrong status code|did not get expected response)/,
    means: 'port 80 answers, but not with the page of the challenge',
    try: `kubectl -n ${GATEWAY.namespace} get pods,httproutes shows whether the solver runs; no NetworkPolicy may block it`,
  },
  WEBHOOK_CLUE,
  ...API_CLUES,
  {
    match: /^(certificate|failed): /,
    means: 'cert-manager has not issued the certificate',
    try: 'kubectl -n cert-manager logs deployment/cert-manager',
    isConsequence: true,
  },
];

const READY = '.status.conditions[?(@.type=="Ready")]';
const ROW = [
  '{.kind}|{.metadata.name}',
  String.raw`{.metadata.annotations.cert-manager\.io/certificate-name}|{.metadata.ownerReferences[0].name}`,
  `{${READY}.status}{${READY}.observedGeneration}|True{.metadata.generation}|{.status.lastFailureTime}`,
  `{.status.state} {.status.reason}{.status.conditions[?(@.type=="Issuing")].message}|{${READY}.message}`,
].join('|');

/** A Certificate beside the Gateway. */
interface WantedCertificate {
  readonly name: string;
  readonly issuer: string;
}

/** Prints `issued`, or the state of each object on the way: issuer, certificate, order and challenge. A failed renewal is not `issued`. */
function state(scene: Scene, { name, issuer }: WantedCertificate): Shell {
  const kinds =
    'clusterissuers.cert-manager.io,certificates.cert-manager.io,orders.acme.cert-manager.io,challenges.acme.cert-manager.io';
  // Timeouts are reworded, so that they are not taken for those of the API server.
  return sh`
    ${kubectl(scene)} -n ${GATEWAY.namespace} get ${kinds} -o jsonpath=${`{range .items[*]}${ROW}{"\\n"}{end}`} |
      awk -F '|' -v name=${name} -v issuer=${issuer} '
        { gsub(/context deadline exceeded.*|i\/o timeout|[(]Client.Timeout.*|connection reset by peer/, "(no answer)"); sub(/^ /, "", $8) }
        $1 == "ClusterIssuer" && $2 == issuer && $5 != $6 { said = said "\nissuer: " $9 }
        $1 == "Certificate" && $2 == name { issued = $5 == $6 && $7 == ""; said = said "\n" ($7 == "" ? "certificate: " : "failed: ") ($8 == "" ? $9 : $8) }
        $1 == "Order" && $3 == name && $8 !~ /^valid/ { orders[$2]; said = said "\norder: " $8 }
        $1 == "Challenge" && ($4 in orders) { said = said "\nchallenge: " $8 }
        END { print issued ? "issued" : said == "" ? "certificate: missing" : substr(said, 2) }'`;
}

/** A certificate is issued. After a failure, cert-manager waits for an hour or more; this step lets it try once more at once. */
export function issuedStep(
  scene: Scene,
  about: Pick<Step, 'id' | 'title' | 'why' | 'after'>,
  wanted: WantedCertificate,
): Step {
  const api = apiProbe(scene);
  const check = {
    ...about,
    see: ['https://cert-manager.io/docs/troubleshooting/acme/'],
    probes: [api],
    read: sh`
      if [ "$(probe ${api.name})" = ok ]; then
        ${state(scene, wanted)}
      else echo ${API_NOT_ANSWERING}; fi`,
    want: 'issued',
    clues: CLUES,
  };
  if (isHandedOver(scene.cluster.platform)) return { ...check, within: PATIENCE, awaits: 'the certificate' };
  return {
    ...check,
    make: sh`
      ${kubectl(scene)} -n ${GATEWAY.namespace} patch certificates.cert-manager.io ${wanted.name} --subresource=status --type=merge \
        -p '{"status":{"lastFailureTime":null}}' >/dev/null
      deadline=$(($(cut -d . -f 1 /proc/uptime) + ${PATIENCE}))
      while sleep 2; do
        said=$(
          ${state(scene, wanted)}
        )
        case $said in issued) break ;; failed:* | *rateLimited*) deadline=0 ;; esac
        [ "$(cut -d . -f 1 /proc/uptime)" -lt "$deadline" ] || { printf '%s\n' "$said"; exit 1; }
      done`,
  };
}
