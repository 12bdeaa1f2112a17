import type { UpstreamFields } from '../../model/settings.ts';
import type { StepId } from '../base/step.ts';
import type { KubernetesObject } from '../kinds/manifest.ts';

/** A Helm chart with its values. */
export interface Chart {
  readonly is: 'chart';
  readonly repository: string;
  readonly chart: string;
  readonly version: string;
  readonly values: UpstreamFields;
}

/** A file from upstream: a manifest, or the archive of a program. */
export interface UpstreamFile {
  readonly is: 'file';
  readonly url: string;
  readonly version: string;
}

/** Objects that are installed, changed and removed together. */
export interface Release {
  /** Stable: the objects have it as a label. */
  readonly name: string;
  /** What follows "Install": `MetalLB 0.16.2`. */
  readonly title: string;
  readonly why: string;
  readonly see?: readonly string[];
  /** For objects that name no namespace. */
  readonly namespace: string;
  /** The Pod Security Standard of the namespace. With it, the namespace is part of the release. */
  readonly podSecurity?: 'restricted' | 'privileged';
  /** An API group whose operator rewrites each new object when it adds its finalizer. These objects are applied once more after that. */
  readonly rewritten?: string;
  /** Seconds for its pods to start, if its images are large. */
  readonly startsWithin?: number;
  readonly source: Chart | UpstreamFile | { readonly is: 'objects'; readonly text: string };
}

/** The label with the name of the release that an object belongs to. */
export const RELEASE_LABEL = 'landfall/release';

/** The id of the step that installs a release. */
export const installId = (name: string): StepId => `addon/${name}`;

/** The namespace of a release, if it is part of the release. */
export function ownNamespace({ namespace, podSecurity }: Release): readonly KubernetesObject[] {
  if (podSecurity === undefined) return [];
  const labels = {
    'pod-security.kubernetes.io/enforce': podSecurity,
    'pod-security.kubernetes.io/warn': podSecurity,
  };
  return [{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } }];
}

/** The words that name a chart for `helm pull` and `helm upgrade`. */
export function chartWords({ repository, chart, version }: Chart): readonly string[] {
  const place = repository.startsWith('oci:') ? [`${repository}/${chart}`] : [chart, '--repo', repository];
  return [...place, '--version', version];
}
