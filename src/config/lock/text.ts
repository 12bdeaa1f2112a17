import { stringify } from 'yaml';
import { replaceFile } from '../../files/replace.ts';
import { type Lock, type NetworkLock, PINNED_PACKAGES } from '../../model/lock.ts';
import { Problem } from '../../model/problem.ts';
import { REPOSITORIES } from '../../model/signing-key.ts';
import { readText } from '../text/file.ts';
import { showable } from '../text/text.ts';

const HEADER = `# The exact versions chosen for cluster.yaml, written by landfall: packages, the fingerprints of the repositories'
# signing keys, the network plugin, image digests. Keep this file in git beside cluster.yaml: with it, the same
# cluster.yaml makes the same cluster next year and on a colleague's machine. Do not edit it; git restores it.
`;

function present(name: string, value: string | undefined): readonly (readonly [string, string])[] {
  return value === undefined ? [] : [[name, value]];
}

/** The text of a lock file. The same lock always has the same text. */
export function lockText(lock: Lock): string {
  const sorted = (record: Readonly<Record<string, unknown>>) =>
    Object.fromEntries(Object.entries(record).toSorted(([a], [b]) => (a < b ? -1 : 1)));
  const content = {
    apiVersion: 'landfall/v1',
    kind: 'Lock',
    kubernetes: lock.kubernetes,
    defaults: lock.defaults,
    packages: Object.fromEntries(PINNED_PACKAGES.flatMap((name) => present(name, lock.packages[name]))),
    keys: Object.fromEntries(Object.values(REPOSITORIES).flatMap(({ key }) => present(key, lock.keys[key]))),
    network: {
      ...networkInOrder(lock.network),
      files: sorted(lock.network.files),
      images: lock.network.images,
    },
    addons: lock.addons && sorted(lock.addons),
    cephSize: lock.cephSize,
    images: sorted(lock.images),
  };
  return (
    HEADER + stringify(content, { defaultStringType: 'QUOTE_DOUBLE', defaultKeyType: 'PLAIN', lineWidth: 0 })
  );
}

function networkInOrder({ plugin, version, encapsulation, mtu }: NetworkLock) {
  return {
    plugin,
    ...(version === undefined ? {} : { version }),
    ...(encapsulation === undefined ? {} : { encapsulation }),
    ...(mtu === undefined ? {} : { mtu }),
  };
}

/**
 * Writes a lock file completely or not at all: into a new file that then replaces the old one. Returns false if the
 * file already has this content.
 * @throws Problem `lock/unwritable` (exit code 1) if the folder or disk does not allow it
 */
export function writeLock(file: string, lock: Lock): boolean {
  const content = lockText(lock);
  if (sameText(file, content)) return false;
  try {
    replaceFile(file, content);
    return true;
  } catch (error) {
    throw new Problem({
      code: 'lock/unwritable',
      summary: `${showable(file)} cannot be written`,
      saw: (error as Error).message,
      why: 'without this file, the next run could choose other versions',
      try: 'make the folder of cluster.yaml writable, or run landfall on a machine where it is',
    });
  }
}

function sameText(file: string, content: string): boolean {
  try {
    return readText(file).content === content;
  } catch {
    return false;
  }
}
