import type { Cluster } from '../model/cluster.ts';
import { alertSecrets, type SecretSource } from '../model/monitoring.ts';
import { Problem, Problems } from '../model/problem.ts';
import type { Loaded } from './load.ts';
import { pathFrom, readText } from './text/file.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

/** A reference to a secret in cluster.yaml. */
interface Reference {
  readonly source: SecretSource;
  readonly path: Parameters<Loaded['place']>[0];
  /** The code of the error, and the secret in its words. */
  readonly code: Problem['code'];
  readonly noun: string;
  readonly of: string;
}

/** Reads a secret of one line. @throws Problem (exit code 2), with its place in cluster.yaml, if it is not available. */
export function readSecret(
  { source, path, code, noun, of }: Reference,
  { file, place }: Pick<Loaded, 'file' | 'place'>,
  env: Environment,
): string {
  const { file: name, variable = '' } = source;
  const isFile = name !== undefined;
  const lacking = (why: string): Problem =>
    new Problem({
      code,
      summary: `the ${noun} for ${of} cannot be read from ${name ?? `$${variable}`}`,
      where: place(path),
      why,
      try: isFile
        ? `write only the ${noun} into this file, and make it readable only for you: chmod 600`
        : `set ${variable}, for example from your password manager or CI system, and run the command again`,
      exit: 2,
    });
  const text = isFile ? fileText(pathFrom(file, name), lacking) : env[variable];
  if (text === undefined) throw lacking('the variable is not set');
  const secret = text.replace(/\r?\n$/, '');
  if (secret === '') throw lacking('it is empty');
  if (/\p{Cc}/u.test(secret)) throw lacking('it has more than one line or contains control characters');
  return secret;
}

function fileText(path: string, lacking: (why: string) => Problem): string {
  try {
    return readText(path).content;
  } catch (error) {
    // The message contains the reason, never the content of the file.
    throw error instanceof Problem
      ? lacking(error.code === 'file/not-utf8' ? 'it is not a text file' : error.summary)
      : error;
  }
}

/**
 * The secrets of the receivers of alerts, as kubectl prints the `data` of their Secret.
 * @throws Problems for all that are not available.
 */
export function alertSecretsText(
  loaded: Pick<Loaded, 'file' | 'place'> & { readonly cluster: Pick<Cluster, 'platform'> },
  env: Environment,
): string {
  const problems: Problem[] = [];
  const data = alertSecrets(loaded.cluster.platform?.monitoring?.alerts).flatMap(([name, source]) => {
    const path = ['platform', 'monitoring', 'alerts', name];
    try {
      const secret = readSecret(
        { source, path, code: 'alerts/secret', noun: 'secret', of: name },
        loaded,
        env,
      );
      return [[name, Buffer.from(secret).toString('base64')] as const];
    } catch (error) {
      if (!(error instanceof Problem)) throw error;
      problems.push(error);
      return [];
    }
  });
  if (problems.length > 0) throw new Problems(problems);
  return JSON.stringify(Object.fromEntries(data));
}
