import type { Monitoring, Retention } from './monitoring.ts';
import type { UpstreamFields } from './settings.ts';
import type { Storage } from './storage.ts';

/** The add-ons that come from upstream, in the order of their installation. Each has a folder in `src/addons`. */
export const ADDON_NAMES = [
  'gateway-api',
  'metallb',
  'cert-manager',
  'traefik',
  'rook-ceph',
  'ceph-csi-drivers',
  'rook-ceph-cluster',
  'local-path-provisioner',
  'lvm-localpv',
  'kube-prometheus-stack',
] as const;

export type AddonName = (typeof ADDON_NAMES)[number];

/** Who changes the add-ons. With any value but the first, Landfall only checks them. */
export const MANAGERS = ['landfall', 'flux', 'argo', 'helm'] as const;

/** What the user changes about an add-on. */
export interface AddonChoice {
  /** False if the cluster has an installation that is not Landfall's. */
  readonly install?: boolean;
  readonly version?: string;
  readonly values?: UpstreamFields;
}

/** The section `platform.https`. */
export interface Https {
  readonly domain: string;
  /** Without it, certificates come from a CA of the cluster. */
  readonly email?: string;
  /** Another ACME server than Let's Encrypt. */
  readonly acme?: { readonly server: string; readonly staging?: string };
  /** The addresses of a router that forwards ports 80 and 443 to the cluster. */
  readonly publicAddresses?: readonly string[];
}

/** A Helm chart of the user. */
export interface UserChart {
  readonly name: string;
  readonly repository: string;
  readonly chart?: string;
  readonly version: string;
  readonly namespace?: string;
  readonly values?: UpstreamFields;
}

/** The files of `platform.manifests`, as one stream of documents. */
export interface UserManifests {
  readonly paths: readonly string[];
  readonly text: string;
  readonly sha256: string;
}

/** The section `platform`: what runs in the cluster besides Kubernetes. */
export interface Platform {
  readonly managedBy?: (typeof MANAGERS)[number];
  readonly loadBalancer?: 'hostNetwork' | { readonly addresses: readonly string[] };
  readonly https?: Https;
  readonly storage?: Storage;
  readonly monitoring?: Monitoring;
  readonly logging?: Retention;
  readonly addons?: Readonly<Partial<Record<AddonName, AddonChoice>>>;
  readonly charts?: readonly UserChart[];
  readonly manifests?: UserManifests;
}

/** Whether another tool than Landfall changes the add-ons. */
export function isHandedOver(platform: Platform | undefined): boolean {
  return (platform?.managedBy ?? 'landfall') !== 'landfall';
}

/** Whether Landfall decides which disks Ceph gets. */
export function managesCeph(platform: Platform | undefined): boolean {
  return (
    platform?.storage?.engine === 'rook-ceph' &&
    !isHandedOver(platform) &&
    platform.addons?.['rook-ceph-cluster']?.install !== false
  );
}

/** The ranges from which Services get their addresses; empty without MetalLB. */
export function addressPool(platform: Platform | undefined): readonly string[] {
  return typeof platform?.loadBalancer === 'object' ? platform.loadBalancer.addresses : [];
}

/** The label of pods that a drain may always interrupt, and whose emptyDir volumes have no data to keep. Its value is `true`. */
export const DISPOSABLE = 'landfall/disposable';
