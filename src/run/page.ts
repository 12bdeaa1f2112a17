import { type Page, type PageRequest, printPod, sendRequest } from '../addons/pages.ts';
import { isIPv4 } from '../model/network.ts';
import { Problem } from '../model/problem.ts';
import { sh } from '../shell/sh.ts';
import type { OpenCluster } from './in-cluster.ts';

/** The rest of a longer answer is dropped. */
const LONGEST_ANSWER = '32M';

/** One pod of an add-on's web server. */
export interface OpenPage {
  readonly address: string;
  /** Sends a request from a control plane, and returns the body of the answer. @throws Problem unless its status is 200. */
  readonly ask: (request: PageRequest) => Promise<string>;
}

/** Finds a ready pod. @throws Problem if there is none. */
export async function openPage(
  { scene, output }: Pick<OpenCluster, 'scene' | 'output'>,
  page: Page,
): Promise<OpenPage> {
  const { title, namespace } = page;
  const problem = (summary: string, saw: string, why: string): Problem =>
    new Problem({
      code: 'page/no-answer',
      summary,
      ...(saw === '' ? {} : { saw }),
      why,
      try: `landfall status; kubectl -n ${namespace} get pods -o wide`,
    });
  const address = (await output(printPod(scene, page), `the pods of ${title}`)).trim();
  if (!isIPv4(address))
    throw problem(
      `${title} has no ready pod`,
      '',
      `the pod is starting or down, the API server does not answer, or platform.${namespace} has not been applied yet`,
    );
  const ask = async (request: PageRequest): Promise<string> => {
    const answer = await output(
      sh`
        pod=${address}
        ${sendRequest(scene, page, request)} 2>&1 | head -c ${LONGEST_ANSWER}`,
      `the answer of ${title}`,
    );
    const body = answer.slice(answer.indexOf('\r\n\r\n') + 4);
    if (/^HTTP\/\S+ 200 /.test(answer)) return body;
    const [status = ''] = answer.split(/\r?\n/, 1);
    throw status.startsWith('HTTP/')
      ? problem(
          `${title} has refused the request`,
          `${status}\n${body.slice(0, 500)}`.trim(),
          'its answer names the reason',
        )
      : problem(`${title} does not answer`, status, `${scene.node.name} cannot reach its pod at ${address}`);
  };
  return { address, ask };
}
