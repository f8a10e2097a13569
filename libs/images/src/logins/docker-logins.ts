import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { ignoreCodes } from '#host';
import { type ImageCredentials } from '../image-service';
import { type AuthEntry, type Login, loginOf, matchingLogins, serverAddressOf } from './keyring';
import { LoginProgramError, parseObject, type ProgramContext, runLoginProgram } from './login-program';

/** Docker's config.json, whose format Podman's auth.json shares (containers-auth.json(5)). */
interface LoginFile {
  readonly auths?: Readonly<Record<string, AuthEntry | null>> | null;
  readonly credsStore?: string;
  readonly credHelpers?: Readonly<Record<string, string>> | null;
}

/** What helpers print for a registry without a login (docker-credential-helpers). */
const noLogin = 'credentials not found in native keychain';
/** The user name with which a helper marks its secret as an identity token. */
const tokenUser = '<token>';

/** The files in which `docker login` and `podman login` save logins. */
export function loginFiles(env: NodeJS.ProcessEnv): string[] {
  const home = env['HOME'] || homedir();
  const docker = join(env['DOCKER_CONFIG'] || join(home, '.docker'), 'config.json');
  if (env['REGISTRY_AUTH_FILE']) return [docker, env['REGISTRY_AUTH_FILE']];
  const { XDG_RUNTIME_DIR: runtime, XDG_CONFIG_HOME: config } = env;
  return [
    docker,
    runtime ? join(runtime, 'containers', 'auth.json') : `/run/containers/${process.getuid?.()}/auth.json`,
    join(config || join(home, '.config'), 'containers', 'auth.json'),
  ];
}

/** The logins for a repository in one of `loginFiles`: from the registry's helper, or else from the file itself. */
export async function loginsInFile(
  path: string,
  repository: string,
  context: ProgramContext,
): Promise<readonly ImageCredentials[]> {
  // Without XDG_RUNTIME_DIR, Podman's place is below a directory that only root may search.
  const missing = ignoreCodes('ENOENT', 'ENOTDIR', ...(path.startsWith('/run/containers/') ? ['EACCES'] : []));
  const text = await readFile(path, 'utf8').catch(missing);
  if (text === undefined || text.trim() === '') return [];
  const file = parseObject(text) as LoginFile | undefined;
  if (file === undefined) throw new Error(`${path} is not a JSON object`);
  const serverAddress = serverAddressOf(repository);
  const [registry = ''] = repository.split('/');
  const helpers = new Map(Object.entries(file.credHelpers ?? {}));
  const helper = helpers.get(serverAddress) ?? helpers.get(registry) ?? file.credsStore;
  const login = helper ? await askHelper(helper, serverAddress, path, context) : undefined;
  if (login !== undefined) return [{ ...login, serverAddress }];
  const entries = Object.entries(file.auths ?? {})
    // Docker ignores the path of a URL. Without a scheme, Podman limits a login to the repositories below the path.
    .map(([key, entry]) => [/^https?:\/\/([^/]+)/.exec(key)?.[1] ?? key, entry, key] as const)
    // Docker Desktop keeps its own tokens here, which are no logins for the registry.
    .filter(([, , key]) => !/\/v1\/(access|refresh)-token$/.test(key))
    .map(([location, entry, key]): [string, Login] => {
      const identityToken = entry?.identitytoken;
      return [location, { ...loginOf(entry, `${path}, login for ${key}`), ...(identityToken && { identityToken }) }];
    });
  return matchingLogins(repository, entries);
}

/** Undefined if the helper has no login for the registry. */
async function askHelper(
  helper: string,
  serverAddress: string,
  path: string,
  context: ProgramContext,
): Promise<Login | undefined> {
  try {
    const { Username: username, Secret: secret } = await runLoginProgram(
      `docker-credential-${helper}`,
      ['get'],
      serverAddress,
      context,
    );
    if (typeof username !== 'string' || typeof secret !== 'string' || secret === '') return undefined;
    return username === tokenUser
      ? { username: '', password: '', identityToken: secret }
      : { username, password: secret };
  } catch (error) {
    if (!(error instanceof LoginProgramError)) throw error;
    if (error.stdout === noLogin) return undefined;
    // Helpers print their errors on standard output, as plain text.
    const said = error.stdout === '' || error.stdout.includes('{') ? '' : `: ${error.stdout}`;
    throw new Error(`${path} names a credential helper, but ${error.message}${said}`);
  }
}
