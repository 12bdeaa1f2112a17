import { fieldPerRuntime } from './runtime.ts';

/** A signing key and its file. */
export interface SigningKey {
  /** 40 hexadecimal digits in upper case. It does not change when upstream extends the expiry date of the key. */
  readonly fingerprint: string;
  /** SHA-256 (hex) of the file. */
  readonly sha256: string;
  /** When hosts stop accepting it (UTC, ISO 8601); absent if it never expires. */
  readonly expires?: string;
}

/** The repositories whose signing keys are pinned, by their field in a lock. */
export const REPOSITORIES = {
  kubernetes: { key: 'kubernetes', title: 'Kubernetes', host: 'pkgs.k8s.io' },
  ...fieldPerRuntime(({ source }) => [source.key, source]),
} as const;

/** One of {@link REPOSITORIES}. */
export type RepositoryName = keyof typeof REPOSITORIES;

/**
 * Fingerprints that upstream has published: Kubernetes in github.com/kubernetes/kubernetes/issues/128609, Docker in
 * docs.docker.com/engine/install. A lock from an earlier version contains the checksum of a key file. If upstream has renewed the key and
 * no host has the old file, these show that the new file contains the same key.
 */
const PUBLISHED: Partial<Record<RepositoryName, string>> = {
  kubernetes: 'DE15B14486CD377B9E876E1A234654DA9A296436',
  docker: '9DC858229FC7DD38854AE2D88D81803C0EBFCD88',
};

const FINGERPRINT = /^[0-9A-F]{40}$/;

/** Whether a text is a fingerprint. Locks from earlier versions contain the SHA-256 of the key file instead. */
export const isFingerprint = (text: string): boolean => FINGERPRINT.test(text);

/** The fingerprints and checksums that are accepted for a pinned key. */
export function acceptedKeys(name: RepositoryName, pin: string): readonly string[] {
  const published = PUBLISHED[name];
  return isFingerprint(pin) || published === undefined ? [pin] : [pin, published];
}

/**
 * Replaces the checksums in a lock from an earlier version by fingerprints, if a host has the same key file. Returns the same object if
 * there is nothing to replace.
 * @param files the key files of all hosts.
 */
export function withFingerprints<
  T extends { readonly keys?: Readonly<Partial<Record<RepositoryName, string>>> },
>(lock: T, files: readonly SigningKey[]): T {
  const known = Object.entries(lock.keys ?? {}).flatMap(([name, pin]) => {
    const file = isFingerprint(pin) ? undefined : files.find(({ sha256 }) => sha256 === pin);
    return file === undefined ? [] : [[name, file.fingerprint] as const];
  });
  return known.length === 0 ? lock : { ...lock, keys: { ...lock.keys, ...Object.fromEntries(known) } };
}
