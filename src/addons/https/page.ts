import type { Https } from '../../model/platform.ts';
import { sh } from '../../shell/sh.ts';
import { API_CLUES } from '../../steps/base/clues.ts';
import { kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Clue, Step, StepId } from '../../steps/base/step.ts';
import { CERT_MANAGER_NAMESPACE } from '../cert-manager/addon.ts';
import { gatewayAddresses } from './address.ts';
import { acmeOf, CLUSTER_CA, type Exposure, GATEWAY } from './objects.ts';

const CA_SLOT = 'https-ca';

/** Traefik has accepted a route. The step also passes the certificate of the cluster's CA on to {@link pageStep}. */
export function acceptedStep(scene: Scene, id: StepId, https: Https, { host, namespace }: Exposure): Step {
  const kube = kubectl(scene);
  const path = '{range .status.parents[*].conditions[*]}{.status} {.reason}: {.message}{"\\n"}{end}';
  const ca =
    acmeOf(https) === undefined
      ? sh`${kube} -n ${CERT_MANAGER_NAMESPACE} get secret ${CLUSTER_CA} -o jsonpath='{.data.ca\.crt}' | base64 -d | grep .`
      : sh`echo none`;
  return {
    id,
    title: 'Check that Traefik accepts the route',
    why: 'The API server stores a route even if its Gateway or its Service does not exist. Only the status of the route shows that.',
    see: ['https://gateway-api.sigs.k8s.io/api-types/httproute/'],
    read: sh`
      ca=$(${ca}) && give ${CA_SLOT} "$ca" &&
        ${kube} -n ${namespace} get httproutes.gateway.networking.k8s.io ${host} -o jsonpath=${path} |
        awk '$1 != "True" { $1 = "rejected:"; print; bad = 1 } END { if (!bad) print NR == 0 ? "no status" : "accepted" }'`,
    want: 'accepted',
    within: 60,
    awaits: 'Traefik',
    gives: [CA_SLOT],
    clues: [
      {
        match: /^no status/,
        means: 'Traefik has not read the route',
        try: 'landfall plan shows whether Traefik runs',
      },
      {
        match: /^rejected: /,
        means: 'Traefik cannot use the route',
        try: `kubectl -n ${namespace} describe httproute ${host}`,
      },
      ...API_CLUES,
    ],
  };
}

function pageClues({ host, namespace, service, port }: Exposure): readonly Clue[] {
  return [
    { match: /curl: (command )?not found/, means: 'this machine has no curl', try: 'install curl' },
    {
      match: /^curl: \(6\)/,
      means: `this machine does not find ${host} in DNS`,
      try: 'wait until your name server knows the new record',
    },
    {
      match: /^curl: \((51|60)\)/,
      means: `this machine does not accept the certificate for ${host}`,
      try: 'if your ACME server has a private CA, add that to trust in cluster.yaml. Otherwise check that the name leads to Traefik from here',
    },
    {
      match: /^status 50[24]|^curl: \(28\) Operation timed out/,
      means: `Traefik gets no answer from port ${port} of the Service ${service}`,
      try: `check that the pods speak plain http on its targetPort, and that the NetworkPolicies in ${namespace} admit the namespace ${GATEWAY.namespace}`,
    },
    {
      match: /^curl: /,
      means: 'this machine cannot connect to port 443 of Traefik',
      try: 'open the port in each firewall on the way. If your network delivers only packets for the addresses of its machines, set platform.loadBalancer: hostNetwork',
    },
    {
      match: /^status /,
      means: 'the request ends with an error',
      try: `kubectl -n ${namespace} logs service/${service}`,
    },
  ];
}

/**
 * The operator's machine gets a page by name, with a certificate that verifies.
 * @param statuses an extended regular expression for the HTTP statuses that count as an answer.
 */
export function pageStep(scene: Scene, id: StepId, https: Https, exposure: Exposure, statuses: string): Step {
  const { lab, trust = [] } = scene.cluster;
  const { host } = exposure;
  // The cluster's own CA needs no DNS, and this machine does not use the name server of a lab.
  const isDirect = acmeOf(https) === undefined || lab !== undefined;
  const direct = isDirect
    ? ['--noproxy', '*', '--resolve', `${host}:443:${gatewayAddresses(scene, https)[0]}`]
    : [];
  const want = 'answers with a valid certificate';
  return {
    id,
    title: `Open https://${host} from this machine`,
    why: 'Users take this path: to the public address, through Traefik, to a pod. Their browsers also check the name and the issuer of the certificate.',
    see: ['man 1 curl'],
    read: sh`
      get() { curl -q -sS --connect-timeout 4 -m 10 -o /dev/null -w 'status %{http_code}\n' ${direct} "$@" ${`https://${host}/`} 2>&1; }
      said=$(get) || if [ $? = 60 ]; then
        authorities=$(mktemp)
        { slot ${CA_SLOT}; printf '\n%s' ${trust.map(({ pem }) => pem).join('')}; } >"$authorities"
        if grep -q CERTIFICATE "$authorities"; then said=$(get --cacert "$authorities"); fi
        rm -f "$authorities"
      fi
      if printf '%s\n' "$said" | grep -qxE ${`status (${statuses})`}; then echo ${want}; else printf '%s\n' "$said" | grep -v '^status 000' | head -n 1; fi`,
    want,
    within: 45,
    awaits: 'the page',
    takes: [CA_SLOT],
    clues: pageClues(exposure),
  };
}
