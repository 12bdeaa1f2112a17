import { yamlStream } from '../../model/yaml-text.ts';
import { heredoc, type Shell, sh } from '../../shell/sh.ts';
import type { Probe, Step } from '../base/step.ts';
import type { About } from './about.ts';

/** A Kubernetes object to apply. Other managers keep the fields that it omits. */
export type KubernetesObject = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
} & Readonly<Record<string, unknown>>;

/** What to apply: objects defined by Landfall, an upstream file on the host, or the output of shell. */
export type Manifest = readonly KubernetesObject[] | { readonly file: string } | { readonly printed: Shell };

/** The flags with which kubectl applies and compares Landfall's objects. */
export const SERVER_SIDE = sh`--server-side --field-manager=landfall --force-conflicts`;

/** Passes a manifest to a command of kubectl. */
function feeding(manifest: Manifest): (command: Shell) => Shell {
  if ('printed' in manifest) return (command) => sh`${manifest.printed} | ${command} -f -`;
  if ('file' in manifest) return (command) => sh`${command} -f ${manifest.file}`;
  const text = heredoc(yamlStream(manifest));
  return (command) => sh`${command} -f - ${text}`;
}

/**
 * Filters a diff. For Landfall's own objects it keeps the lines that differ; for upstream files, which are long and not edited here, only
 * the names of the objects.
 */
function differences(what: Manifest): Shell {
  return 'length' in what
    ? sh`grep -v -e '^diff ' -e '^--- ' -e '^+++ ' -e '^@@' -e '^status 1$'`
    : sh`sed -n 's/^Files .*[/]\([^/ ]*\) differ$/\1/p'`;
}

/**
 * Objects in the cluster, applied server-side with the field manager `landfall`. Each field then has an owner, and additional fields that
 * others set are kept. `read` asks the API server what applying would change.
 * @param ask how kubectl is called.
 * @param ready the probe that prints `ok` when the API server is ready.
 */
export function manifest(
  about: About,
  { ask, ready }: { readonly ask: Shell; readonly ready: Probe },
  what: Manifest,
): Step {
  const feed = feeding(what);
  const compare = 'length' in what ? 'diff -N -U1' : 'diff -N -q';
  return {
    ...about,
    probes: [...(about.probes ?? []), ready],
    // kubectl diff compares two temporary folders. Their names and times are removed, because they change with every call.
    read: sh`
      said=
      if [ "$(probe ${ready.name})" = ok ]; then
        said=$(${feed(sh`KUBECTL_EXTERNAL_DIFF=${compare} ${ask} diff ${SERVER_SIDE}`)}
        echo "status $?")
      fi
      case $said in
        'status 0') echo 'matches' ;;
        *'status 1') printf '%s\n' "$said" | ${differences(what)} ;;
        *) echo 'missing, or the API server does not answer' ;;
      esac`,
    want: 'matches',
    make: feed(sh`${ask} apply ${SERVER_SIDE}`),
  };
}
