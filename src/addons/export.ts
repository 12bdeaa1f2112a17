import { yamlStream, yamlText } from '../model/yaml-text.ts';
import { lines, type Shell, sh } from '../shell/sh.ts';
import { type Chart, chartWords, ownNamespace, type Release } from '../steps/releases/release.ts';

/** Files by their path in the folder of an export. */
export type Files = Readonly<Record<string, string>>;

const merged = (parts: readonly Files[]): Files => Object.assign({}, ...parts) as Files;

/** A folder for kustomize with the objects of a release that has no chart. Objects without a namespace get that of the release. */
function plainFolder({ name, namespace, source }: Release): Files {
  const transformer = {
    apiVersion: 'builtin',
    kind: 'NamespaceTransformer',
    metadata: { name, namespace },
    unsetOnly: true,
  };
  const own =
    source.is === 'file'
      ? { resources: [source.url] }
      : { resources: ['objects.yaml'], transformers: [yamlText(transformer)] };
  return {
    [`${name}/kustomization.yaml`]: yamlText({
      apiVersion: 'kustomize.config.k8s.io/v1beta1',
      kind: 'Kustomization',
      ...own,
    }),
    ...(source.is === 'objects' ? { [`${name}/objects.yaml`]: source.text } : {}),
  };
}

function helmCommands({ name, namespace, podSecurity, source }: Release): Shell {
  const apply = sh`kubectl apply --server-side --force-conflicts`;
  if (source.is !== 'chart') return sh`${apply} -k ${name}`;
  return lines(
    ...(podSecurity === undefined ? [] : [sh`${apply} -f ${`${name}/namespace.yaml`}`]),
    sh`
      helm upgrade --install ${name} ${chartWords(source)} --namespace ${namespace} --create-namespace \
        --values ${`${name}/values.yaml`} --take-ownership --force-conflicts --wait`,
  );
}

/** The values of each chart, and `install.sh`. */
export function helmFiles(releases: readonly Release[]): Files {
  const script = sh`
    #!/bin/sh
    # Installs the releases with Helm 4 and kubectl, in the cluster of the current context. Existing objects are taken over.
    set -eu
    cd "$(dirname "$0")"
    ${lines(...releases.map(helmCommands))}`;
  const folder = (release: Release): Files => {
    const { name, source, podSecurity } = release;
    if (source.is !== 'chart') return plainFolder(release);
    const namespace =
      podSecurity === undefined ? {} : { [`${name}/namespace.yaml`]: yamlStream(ownNamespace(release)) };
    return { [`${name}/values.yaml`]: yamlText(source.values), ...namespace };
  };
  return merged([{ 'install.sh': `${script.text}\n` }, ...releases.map(folder)]);
}

function fluxRelease(release: Release, { repository, chart, version, values }: Chart): Files {
  const { name, namespace } = release;
  const metadata = { name, namespace: 'flux-system' };
  const objects = [
    ...ownNamespace(release),
    {
      apiVersion: 'source.toolkit.fluxcd.io/v1',
      kind: 'HelmRepository',
      metadata,
      spec: { url: repository, interval: '1h', ...(repository.startsWith('oci:') ? { type: 'oci' } : {}) },
    },
    {
      apiVersion: 'helm.toolkit.fluxcd.io/v2',
      kind: 'HelmRelease',
      metadata,
      spec: {
        releaseName: name,
        targetNamespace: namespace,
        storageNamespace: namespace,
        interval: '10m',
        chart: { spec: { chart, version, sourceRef: { kind: 'HelmRepository', name } } },
        install: { createNamespace: release.podSecurity === undefined, crds: 'CreateReplace' },
        upgrade: { crds: 'CreateReplace' },
        values,
      },
    },
  ];
  return { [`${name}/release.yaml`]: yamlStream(objects) };
}

/** A folder for each release, and `flux.yaml`, which applies them in order. @param path the folder of the export in the Git repository. */
export function fluxFiles(releases: readonly Release[], path: string): Files {
  const order = releases.map(({ name }, i) => ({
    apiVersion: 'kustomize.toolkit.fluxcd.io/v1',
    kind: 'Kustomization',
    metadata: { name, namespace: 'flux-system' },
    spec: {
      sourceRef: { kind: 'GitRepository', name: 'flux-system' },
      path: `./${path}/${name}`,
      interval: '10m',
      // Pruning would also delete namespaces and definitions, with all data in them.
      prune: false,
      // The Gateway is complete only after the next release, so only charts are awaited.
      wait: releases[i]?.source.is === 'chart',
      ...(i === 0 ? {} : { dependsOn: [{ name: releases[i - 1]?.name }] }),
    },
  }));
  return merged([
    { 'flux.yaml': yamlStream(order) },
    ...releases.map((one) => (one.source.is === 'chart' ? fluxRelease(one, one.source) : plainFolder(one))),
  ]);
}

/** `argo.yaml` with an Application for each release, and a folder for each one without a chart. */
export function argoFiles(releases: readonly Release[], path: string, repoURL: string): Files {
  const applications = releases.map((release, i) => {
    const { name, namespace, source } = release;
    const labels = ownNamespace(release)[0]?.metadata.labels;
    return {
      apiVersion: 'argoproj.io/v1alpha1',
      kind: 'Application',
      metadata: { name, namespace: 'argocd', annotations: { 'argocd.argoproj.io/sync-wave': String(i) } },
      spec: {
        project: 'default',
        source:
          source.is === 'chart'
            ? {
                repoURL: source.repository.replace('oci://', ''),
                chart: source.chart,
                targetRevision: source.version,
                helm: { releaseName: name, valuesObject: source.values },
              }
            : { repoURL, path: `${path}/${name}`, targetRevision: 'HEAD' },
        destination: { server: 'https://kubernetes.default.svc', namespace },
        syncPolicy: {
          automated: {},
          retry: { limit: 10 },
          syncOptions: ['ServerSideApply=true', 'CreateNamespace=true'],
          ...(labels === undefined ? {} : { managedNamespaceMetadata: { labels } }),
        },
      },
    };
  });
  return merged([
    { 'argo.yaml': yamlStream(applications) },
    ...releases.filter(({ source }) => source.is !== 'chart').map(plainFolder),
  ]);
}
