import { command } from '../arguments/command.ts';
import { booleanFlag, textFlag } from '../base/flags.ts';
import type { ExposeFlags } from '../commands/expose.ts';
import type { ExportFlags } from '../commands/platform-export.ts';
import type { PurgeFlags } from '../commands/platform-purge.ts';

/* The commands for the section `platform`, in the form that cluster.ts describes. */

export const expose = command<ExposeFlags>({
  brief: 'Publish a Service over https',
  more: 'Shows an HTTPRoute and a Certificate, applies them, and waits until the page answers with a valid certificate.',
  examples: [
    ['expose shop --host shop.apps.example.com', 'show the objects and ask'],
    ['expose shop -n sales --port 8080 --yes', 'for scripts'],
  ],
  flags: {
    host: textFlag('Name of the page (default: the Service, below platform.https.domain)', 'NAME'),
    namespace: textFlag('Namespace of the Service, if several have one of this name', 'NAME'),
    port: textFlag('Number or name of the port, if the Service has several', 'PORT'),
    dryRun: booleanFlag('Only print the objects'),
    yes: booleanFlag('Do not ask for confirmation'),
  },
  aliases: { y: 'yes', n: 'namespace' },
  args: [{ placeholder: 'SERVICE', brief: 'The name of the Service' }],
  ends: {
    0: 'the page answers; or you answered no, and nothing was changed',
    1: 'the page does not answer; the error names the step',
    5: 'another route has the name, or another operator is working',
  },
  load: async () => (await import('../commands/expose.ts')).expose,
});

export const platformExport = command<ExportFlags>({
  brief: 'Write the add-ons and their values for Flux, Argo CD or Helm',
  more: 'The files have the versions of landfall.lock. This command connects to no host.',
  examples: [
    ['platform export --helm', 'all values, and a script that installs them'],
    ['platform export --flux --out infra/platform', 'for the Git repository of Flux'],
  ],
  flags: {
    flux: booleanFlag('Write HelmReleases and Kustomizations'),
    argo: booleanFlag('Write Applications'),
    helm: booleanFlag('Write files with values, and install.sh'),
    out: textFlag('Folder for the files (default: platform, beside cluster.yaml)', 'DIR'),
    repository: textFlag('Git repository in which Argo CD finds the folder', 'URL'),
  },
  ends: { 1: 'the files could not be written' },
  load: async () => (await import('../commands/platform-export.ts')).platformExport,
});

export const platformPurge = command<PurgeFlags>({
  brief: 'Delete the data that a removed add-on has left',
  more: 'apply keeps namespaces, definitions, Secrets and volumes. This command lists them with their content, and deletes them.',
  examples: [
    ['platform purge cert-manager', 'show the objects, then ask for the name'],
    ['platform purge manifests --yes manifests', 'for scripts'],
  ],
  flags: { yes: textFlag('The name again; then Landfall does not ask', 'NAME') },
  args: [{ placeholder: 'NAME', brief: 'An add-on, one of your charts, or manifests' }],
  ends: { 5: 'cluster.yaml still installs it, or another operator is working' },
  load: async () => (await import('../commands/platform-purge.ts')).platformPurge,
});
