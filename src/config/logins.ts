import type { Cluster } from '../model/cluster.ts';
import type { KnownLogin, Login } from '../model/registries.ts';
import type { Loaded } from './load.ts';
import { type Environment, readSecret } from './secret.ts';

type Asked = Pick<Loaded, 'file' | 'place'> & { readonly cluster: Pick<Cluster, 'registries'> };

/**
 * The logins for registries, with their passwords.
 * @throws Problem (exit code 2), with its place in cluster.yaml, if a password is not available.
 */
export function readLogins(loaded: Asked, env: Environment): readonly KnownLogin[] {
  return (loaded.cluster.registries?.logins ?? []).map((login, i) => ({
    ...login,
    password: passwordOf(login, i, loaded, env),
  }));
}

function passwordOf(
  { at, passwordFile, passwordVariable = '' }: Login,
  i: number,
  loaded: Asked,
  env: Environment,
): string {
  const isFile = passwordFile !== undefined;
  const path = ['registries', 'logins', i, isFile ? 'passwordFile' : 'passwordVariable'];
  const source = isFile ? { file: passwordFile } : { variable: passwordVariable };
  return readSecret({ source, path, code: 'registries/password', noun: 'password', of: at }, loaded, env);
}
