/** A mirror of a registry. */
export interface Mirror {
  /** The mirrored registry, or a part of it: `registry.k8s.io`, `ghcr.io/flannel-io`. */
  readonly of: string;
  /** The address of the mirror, with an optional port and path: `mirror.example.com:5000/k8s`. */
  readonly at: string;
  /** Whether the mirror may work without TLS or with an untrusted certificate. */
  readonly insecure: boolean;
}

/** The login for a registry. The password itself stays in a file or variable. */
export interface Login {
  /** The registry, or a part of it. */
  readonly at: string;
  readonly user: string;
  /** The file with the password; a path relative to cluster.yaml. */
  readonly passwordFile?: string;
  /** The environment variable of the operator with the password. */
  readonly passwordVariable?: string;
}

/** The mirrors and logins for pulling images. */
export interface Registries {
  /** The mirrors of a registry are tried in this order, then the registry itself. */
  readonly mirrors: readonly Mirror[];
  readonly logins: readonly Login[];
}

/** A login whose password has been read. */
export interface KnownLogin extends Pick<Login, 'at' | 'user'> {
  readonly password: string;
}

/** Docker Hub has several names. Image names use the first, and images are pulled from the second. */
const DOCKER_HUB = { images: 'docker.io', server: 'registry-1.docker.io', older: 'index.docker.io' } as const;

/** The host from which images of a registry are pulled. */
export function registryServer(registry: string): string {
  return registry === DOCKER_HUB.images || registry === DOCKER_HUB.older ? DOCKER_HUB.server : registry;
}

/** A registry or a part of it, as it appears in image names. The runtimes replace the older name of Docker Hub. */
export function imagePrefix(place: string): string {
  return registryHost(place) === DOCKER_HUB.older
    ? `${DOCKER_HUB.images}${place.slice(DOCKER_HUB.older.length)}`
    : place;
}

/** The registries with mirrors, each once, in the order of the mirrors. */
export function mirroredRegistries({ mirrors }: Registries): readonly string[] {
  return [...new Set(mirrors.map(({ of }) => imagePrefix(of)))];
}

/** The host of a registry or a part of it, with its port. */
export function registryHost(place: string): string {
  return place.split('/')[0] ?? place;
}
