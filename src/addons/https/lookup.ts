import { Problem, type ProblemParts } from '../../model/problem.ts';
import { sh } from '../../shell/sh.ts';
import { kubectl } from '../../steps/base/node.ts';
import type { Scene } from '../../steps/base/phase.ts';
import type { Step } from '../../steps/base/step.ts';
import { RELEASE_LABEL } from '../../steps/releases/release.ts';
import { type Exposure, GATEWAY, HOST_LABEL } from './objects.ts';

/** What the user has asked to expose. */
export interface ExposeRequest {
  readonly service: string;
  readonly host: string;
  readonly namespace?: string | undefined;
  /** A number or a name. */
  readonly port?: string | undefined;
}

const KINDS =
  'services,ingresses.networking.k8s.io,httproutes.gateway.networking.k8s.io,gateways.gateway.networking.k8s.io,certificates.cert-manager.io';
const ROW = `{.kind}|{.metadata.namespace}|{.metadata.name}|{.metadata.uid}|{.spec.hostnames[*]}{.spec.rules[*].host}|{.metadata.labels.${RELEASE_LABEL}}{.metadata.managedFields[?(@.operation=="Apply")].manager}|{.spec.ports[*].port}|{.spec.ports[*].name}`;

/** Prints the rows for {@link findExposure}. */
export function lookupStep(scene: Scene): Step {
  return {
    id: 'expose/lookup',
    title: 'List Services and routes',
    why: 'A route needs the port of its Service, and must not take the name of another route.',
    read: sh`rows=$(${kubectl(scene)} get ${KINDS} -A -l ${`!${HOST_LABEL},!acme.cert-manager.io/http01-solver`} -o jsonpath=${`{range .items[*]}${ROW}{"\\n"}{end}`}) && printf '%s\n' "$rows"`,
    want: 'a row for each object',
  };
}

interface Row {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly hosts: readonly string[];
  /** Whether `expose` has created it. */
  readonly isOurs: boolean;
  readonly ports: readonly { readonly number: string; readonly name: string | undefined }[];
}

function parseRow(line: string): Row {
  const [kind = '', namespace = '', name = '', uid = '', hosts = '', owner, numbers = '', names = ''] =
    line.split('|');
  const ports = numbers
    .split(' ')
    .flatMap((number, i) => (number === '' ? [] : [{ number, name: names.split(' ')[i] }]));
  return { kind, namespace, name, uid, hosts: hosts.split(' '), isOurs: owner === 'landfall', ports };
}

const refused = (parts: ProblemParts): Problem => new Problem({ exit: 2, ...parts });

function findService(rows: readonly Row[], { service, namespace }: ExposeRequest): Row {
  const named = rows.filter(({ kind, name }) => kind === 'Service' && name === service);
  const [found, ...more] = named.filter((row) => namespace === undefined || row.namespace === namespace);
  if (found !== undefined && more.length === 0) return found;
  throw refused({
    code: 'expose/service',
    summary:
      found === undefined
        ? `there is no Service ${service}${namespace === undefined ? '' : ` in ${namespace}`}`
        : `several namespaces have a Service ${service}`,
    try:
      named.length === 0
        ? 'kubectl get services -A'
        : named
            .slice(0, 5)
            .map((row) => `--namespace ${row.namespace}`)
            .join('   or   '),
  });
}

function findPort({ name, ports }: Row, wanted: string | undefined): number {
  const word = wanted ?? (ports.length === 1 ? ports[0]?.number : 'http');
  const found = ports.find((port) => port.number === word || port.name === word);
  if (found !== undefined) return Number(found.number);
  throw refused({
    code: 'expose/port',
    summary: `the Service ${name} has ${wanted === undefined ? `${ports.length} ports` : `no port ${wanted}`}`,
    try: ports.map(({ number }) => `--port ${number}`).join('   or   ') || 'add a port to the Service',
  });
}

/** Completes a request with what the cluster has. @throws Problem `expose/…` if it is ambiguous or would replace another route. */
export function findExposure(
  text: string,
  request: ExposeRequest,
): { readonly exposure: Exposure; readonly gatewayUid: string } {
  const { host, service } = request;
  const rows = text.split('\n').map(parseRow);
  const gateway = rows.find(
    (row) => row.kind === 'Gateway' && row.namespace === GATEWAY.namespace && row.name === GATEWAY.name,
  );
  if (gateway === undefined)
    throw refused({
      code: 'expose/gateway',
      summary: 'the cluster has no Gateway yet',
      try: 'landfall apply',
    });
  const target = findService(rows, request);
  const { namespace } = target;
  const other = rows.find((row) =>
    row.kind === 'HTTPRoute' && row.namespace === namespace && row.name === host
      ? !row.isOurs
      : row.hosts.includes(host) || (row.namespace === GATEWAY.namespace && row.name === host),
  );
  if (other !== undefined)
    throw refused({
      code: 'expose/taken',
      summary: `${other.kind} ${other.namespace}/${other.name} already uses ${host}`,
      why: 'only one of two routes for a name gets the requests, and Landfall does not overwrite your objects',
      try: 'choose another --host, or delete that object',
      exit: 5,
    });
  return {
    exposure: { host, namespace, service, port: findPort(target, request.port) },
    gatewayUid: gateway.uid,
  };
}
