import { type Shell, sh } from '../shell/sh.ts';
import { API_RETRY } from '../steps/base/api-retry.ts';
import { API_CLUES } from '../steps/base/clues.ts';
import { API_NOT_ANSWERING, kubectl } from '../steps/base/node.ts';
import type { Scene } from '../steps/base/phase.ts';
import type { Step } from '../steps/base/step.ts';
import { installId } from '../steps/releases/release.ts';

/** A web server of an add-on. Its namespace has the name of the section of `platform` that installs it. */
export interface Page {
  readonly title: string;
  readonly namespace: 'monitoring' | 'logging';
  readonly service: string;
  /** The port of its pods. */
  readonly port: number;
  readonly path: string;
  readonly hasLogin: boolean;
}

/** What `landfall open` can open. */
export const PAGES = {
  monitoring: {
    title: 'Grafana',
    namespace: 'monitoring',
    service: 'grafana',
    port: 3000,
    path: '/',
    hasLogin: true,
  },
  alerts: {
    title: 'Alertmanager',
    namespace: 'monitoring',
    service: 'monitoring-alertmanager',
    port: 9093,
    path: '/',
    hasLogin: false,
  },
  prometheus: {
    title: 'Prometheus',
    namespace: 'monitoring',
    service: 'monitoring-prometheus',
    port: 9090,
    path: '/',
    hasLogin: false,
  },
  logs: {
    title: 'VictoriaLogs',
    namespace: 'logging',
    service: 'victoria-logs',
    port: 9428,
    path: '/select/vmui/',
    hasLogin: true,
  },
} as const satisfies Readonly<Record<string, Page>>;

/** The Secret in each of these namespaces with the keys `username` and `password`, and the name of the user. */
export const LOGIN = { secret: 'login', user: 'admin' } as const;

/** Generates the password of a page on a control plane. @param release the one that creates the namespace. */
export function loginStep(scene: Scene, { title, namespace }: Page, release: string): Step {
  const kube = sh`${kubectl(scene)} -n ${namespace}`;
  return {
    id: `${namespace}/login`,
    title: `Create the password for ${title}`,
    why: `Without a login, every pod could read what ${title} shows. The password is generated in the cluster, and is printed only by landfall open --password.`,
    see: ['https://kubernetes.io/docs/concepts/configuration/secret/'],
    after: ['control-plane/api-ready', installId(release)],
    read: sh`found=$(${kube} get secret ${LOGIN.secret} --ignore-not-found -o name) && echo "\${found:-missing}" || echo ${API_NOT_ANSWERING}`,
    want: `secret/${LOGIN.secret}`,
    make: sh`od -An -N16 -tx1 /dev/urandom | tr -d ' \n' | ${kube} create secret generic ${LOGIN.secret} ${`--from-literal=username=${LOGIN.user}`} --from-file=password=/dev/stdin`,
    ...API_RETRY,
    clues: API_CLUES,
  };
}

/** Prints the password of a page. */
export function printPassword(scene: Scene, { namespace }: Page): Shell {
  return sh`${kubectl(scene)} -n ${namespace} get secret ${LOGIN.secret} -o jsonpath='{.data.password}' | base64 -d`;
}

/** Prints the address of a ready pod of a page, or nothing. */
export function printPod(scene: Scene, { namespace, service }: Page): Shell {
  const path = '{range .items[*].endpoints[?(@.conditions.ready==true)]}{.addresses[0]}{"\\n"}{end}';
  return sh`${kubectl(scene)} -n ${namespace} get endpointslices -l ${`kubernetes.io/service-name=${service}`} -o jsonpath=${path} | head -n 1`;
}

/** An HTTP request. With a body, it is a POST. */
export interface PageRequest {
  readonly path: string;
  readonly body?: URLSearchParams | string;
}

/** Sends a request from a control plane to the pod at `$pod`, and prints the whole response. Not every host has curl. */
export function sendRequest(scene: Scene, page: Page, { path, body }: PageRequest): Shell {
  const text = body?.toString() ?? '';
  const type = typeof body === 'string' ? 'json' : 'x-www-form-urlencoded';
  const head = [
    `${body === undefined ? 'GET' : 'POST'} ${path} HTTP/1.0`,
    `Content-Type: application/${type}`,
    `Content-Length: ${new TextEncoder().encode(text).length}`,
  ];
  const login = sh`printf 'Authorization: Basic %s\r\n' "$({ printf %s: ${LOGIN.user}; ${printPassword(scene, page)}; } | base64 -w0)"`;
  return sh`
    {
      printf '%s\r\n' ${head}
      ${page.hasLogin ? login : sh``}
      printf '\r\n%s' ${text}
    } | timeout 60 bash -c 'exec 3<>"/dev/tcp/$0/$1" && cat >&3 && cat <&3' "$pod" ${page.port}`;
}
