import { gatewayAddresses } from '../../addons/https/address.ts';
import { exposeObjects, exposePhases } from '../../addons/https/expose.ts';
import { findExposure, lookupStep } from '../../addons/https/lookup.ts';
import { acmeOf, testName } from '../../addons/https/objects.ts';
import { DOMAIN } from '../../config/schema/format.ts';
import type { Cluster } from '../../model/cluster.ts';
import { isIPv4 } from '../../model/network.ts';
import type { Https } from '../../model/platform.ts';
import { type ExitCode, Problem } from '../../model/problem.ts';
import { yamlStream } from '../../model/yaml-text.ts';
import { openCluster } from '../../run/in-cluster.ts';
import type { Action } from '../arguments/command.ts';
import { executeRun } from '../change/execute-run.ts';
import { load } from '../files/source.ts';
import { withSite } from '../hosts/site.ts';
import { confirm, requireCanAsk } from '../terminal/ask.ts';
import { printMessage, withStatusLine } from '../terminal/talk.ts';

/** The flags of expose. */
export interface ExposeFlags {
  readonly host?: string;
  readonly namespace?: string;
  readonly port?: string;
  readonly dryRun: boolean;
  readonly yes: boolean;
}

const WITH_YES = 'run the same command with --yes';

function requireHttps({ name, platform }: Cluster): Https {
  if (platform?.https !== undefined) return platform.https;
  throw new Problem({
    code: 'expose/no-https',
    summary: `${name} has no platform.https`,
    why: 'a route needs Traefik and cert-manager, which that section installs',
    try: 'add it to cluster.yaml as docs/https.md shows, then run landfall apply',
    exit: 2,
  });
}

/** A word without dots is a name below the domain. */
function fullName(https: Https, word: string): string {
  const host = (word.includes('.') ? word.replace(/\.$/, '') : `${word}.${https.domain}`).toLowerCase();
  const isReserved = host === testName(https);
  if (DOMAIN.test(host) && host.includes('.') && !isIPv4(host) && !isReserved) return host;
  throw new Problem({
    code: 'expose/host',
    summary: isReserved ? `Landfall uses ${host} for its own test` : `${word} is not a host name`,
    try: `--host shop.${https.domain}`,
    exit: 2,
  });
}

/** Publishes a Service over https. */
export const expose: Action<ExposeFlags> = async (context, flags, [word = '']) => {
  const loaded = await load(context, flags);
  const https = requireHttps(loaded.cluster);
  const service = word.replace(/^(svc|services?)\//, '');
  const host = fullName(https, flags.host ?? service);
  if (!flags.yes && !flags.dryRun) requireCanAsk(context, flags, WITH_YES);
  return withSite(loaded, async (site): Promise<ExitCode> => {
    const cluster = await withStatusLine(context, flags, 'checking the cluster', () => openCluster(site));
    const rows = await cluster.read(lookupStep(cluster.scene));
    const { exposure, gatewayUid } = findExposure(rows, {
      service,
      host,
      namespace: flags.namespace,
      port: flags.port,
    });
    const objects = exposeObjects(https, exposure, gatewayUid);
    if (flags.dryRun) {
      context.process.stdout.write(
        flags.json
          ? `${JSON.stringify({ apiVersion: 'v1', kind: 'List', items: objects })}\n`
          : yamlStream(objects),
      );
      return 0;
    }
    printMessage(context, flags, yamlStream(objects));
    if (
      !flags.yes &&
      !(await confirm(
        context,
        flags,
        `Publish ${exposure.namespace}/${service} at https://${host}?`,
        WITH_YES,
      ))
    ) {
      printMessage(context, flags, 'Nothing was changed.');
      return 0;
    }
    const [address] = gatewayAddresses(cluster.scene, https);
    const needs =
      acmeOf(https) === undefined
        ? `Clients must find the name at ${address}, and trust the CA of the cluster (docs/https.md).\n`
        : '';
    return executeRun(context, flags, {
      command: 'expose',
      loaded,
      partial: true,
      run: (options) => cluster.run(options, exposePhases(https, exposure, objects)),
      farewell: () =>
        `https://${host} answers with a valid certificate.\n${needs}Remove it:   kubectl -n ${exposure.namespace} delete httproute ${host}\n`,
    });
  });
};
