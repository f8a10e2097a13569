import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { proxyFor } from '#http';
import { errorMessage, isObject } from '#machinery';
import { type ExecConfig, runCredentialPlugin } from './exec-credential';
import { type HttpClientOptions } from './http-client';
import {
  dataIn,
  type Entry,
  findEntry,
  impersonationOf,
  KubeconfigError,
  NoContextError,
  listIn,
  parseKubeconfig,
  textIn,
} from './parse-kubeconfig';

export interface KubeconfigChoice {
  /** Default: the files in `KUBECONFIG`, or `~/.kube/config`. */
  readonly kubeconfig?: string;
  /** The text of a kubeconfig, in place of files. */
  readonly content?: string;
  /** Default: the current context. */
  readonly context?: string;
  /** The cluster runs on this machine, so `HTTPS_PROXY` does not apply, whatever its address. */
  readonly isLocal?: boolean;
  readonly env?: NodeJS.ProcessEnv;
}

interface Connection extends Pick<HttpClientOptions, 'server' | 'servername' | 'isInsecure' | 'proxyUrl'> {
  readonly ca?: string;
}

/** For `createKubeconfigClient`, `KubeconfigConnection` and `streamOptionsOf`. */
export interface ClusterAccess extends Connection {
  readonly cert?: string;
  readonly key?: string;
  readonly token?: string;
  readonly basicAuth?: string;
  readonly impersonation?: HttpClientOptions['impersonation'];
  readonly context: string;
  /** The namespace of the context, if it has one. */
  readonly namespace?: string;
  /** Reads the same context again, for new credentials. */
  readonly reload: () => Promise<ClusterAccess>;
}

const proxySchemes = /^(https?|socks5h?):\/\//i;

/**
 * Finds the server and the credentials as kubectl does: of several files, the first that has a name wins. A credential plugin runs
 * once, so call `reload` when its token has expired.
 * @throws KubeconfigError
 */
export async function loadKubeconfig(choice: KubeconfigChoice = {}): Promise<ClusterAccess> {
  const { files, name, chosen, cluster } = await chooseContext(choice);
  const userName = textIn(chosen, 'user');
  const user = userName === undefined ? { file: chosen.file, fields: {} } : findEntry(files, 'user', userName);
  const { env = process.env, isLocal = false } = choice;
  const connection = await connectionTo(cluster, isLocal ? {} : env);
  return {
    context: name,
    namespace: textIn(chosen, 'namespace'),
    ...connection,
    impersonation: impersonationOf(user),
    // As kubectl, never send credentials without TLS.
    ...(connection.server.startsWith('https:') && (await credentialsOf(user, pluginInfoOf(cluster, connection), env))),
    reload: () => loadKubeconfig({ ...choice, context: name }),
  };
}

export interface ContextSummary {
  readonly name: string;
  readonly server?: string;
  /** The CA in base64, unless it is in another file. */
  readonly caData?: string;
  readonly namespace?: string;
}

/** Reads no credentials, and runs no plugin. @throws KubeconfigError */
export async function readContext(choice: KubeconfigChoice = {}): Promise<ContextSummary> {
  const { name, chosen, cluster } = await chooseContext(choice);
  const caData = textIn(cluster, 'certificate-authority-data');
  return { name, server: textIn(cluster, 'server'), caData, namespace: textIn(chosen, 'namespace') };
}

async function chooseContext({ kubeconfig, content, context, env = process.env }: KubeconfigChoice) {
  const candidates = kubeconfig === undefined ? kubeconfigPaths(env) : [kubeconfig];
  const files = await Promise.all(
    content === undefined
      ? candidates.filter((file) => existsSync(file)).map(async (file) => parseKubeconfig(file, await read(file)))
      : [parseKubeconfig('the given text', content)],
  );
  if (files.length === 0) throw new NoContextError(`there is no kubeconfig at ${candidates.join(' or ')}`);
  const name = context ?? files.map((file) => textIn(file, 'current-context')).find(Boolean);
  if (name === undefined) throw new NoContextError('the kubeconfig has no current context; choose one with --context');

  const chosen = findEntry(files, 'context', name);
  const cluster = findEntry(files, 'cluster', textIn(chosen, 'cluster') ?? '');
  return { files, name, chosen, cluster };
}

/** The files that kubectl reads, in its order. */
export function kubeconfigPaths(env: NodeJS.ProcessEnv): string[] {
  const listed = (env['KUBECONFIG'] ?? '').split(delimiter).filter((path) => path !== '');
  if (listed.length > 0) return [...new Set(listed.map((path) => resolve(path)))];
  const { HOME, HOMEDRIVE = '', HOMEPATH = '', USERPROFILE } = env;
  const homes = process.platform === 'win32' ? [HOME, HOMEDRIVE + HOMEPATH, USERPROFILE] : [HOME];
  const configIn = (home: string): string => join(home, '.kube', 'config');
  const existing = homes.flatMap((home) => (home ? configIn(home) : [])).find(existsSync);
  return [existing ?? configIn(HOME || homedir())];
}

function read(file: string): Promise<string> {
  return readFile(file, 'utf8').catch((error: unknown) => {
    throw new KubeconfigError(`cannot read ${file}: ${errorMessage(error)}`, { cause: error });
  });
}

/** The value of `<name>-data`, or the content of the file in `<name>`. */
async function contentOf(entry: Entry, name: string): Promise<string | undefined> {
  const [data, path] = [dataIn(entry, name), textIn(entry, name)];
  if (path === undefined) return data;
  if (data !== undefined) throw bothGiven(entry, name, `${name}-data`);
  return read(resolve(dirname(entry.file), path));
}

function bothGiven({ file }: Entry, one: string, other: string): KubeconfigError {
  return new KubeconfigError(`${file} has both ${one} and ${other}; remove one of them`);
}

async function connectionTo(cluster: Entry, env: NodeJS.ProcessEnv): Promise<Connection> {
  const server = textIn(cluster, 'server') ?? '';
  if (!/^https?:\/\//.test(server) || !URL.canParse(server)) {
    throw new KubeconfigError(`the server "${server}" in ${cluster.file} is not an http or https URL`);
  }
  const ca = await contentOf(cluster, 'certificate-authority');
  // kubectl reads YAML 1.1, which has more words for true.
  const isInsecure = /^(true|y|yes|on)$/i.test(String(cluster.fields['insecure-skip-tls-verify']));
  if (isInsecure && ca !== undefined) throw bothGiven(cluster, 'certificate-authority', 'insecure-skip-tls-verify');
  return {
    server,
    ca,
    isInsecure,
    servername: textIn(cluster, 'tls-server-name'),
    proxyUrl: proxyOf(cluster, server, env),
  };
}

function proxyOf(cluster: Entry, server: string, env: NodeJS.ProcessEnv): string | undefined {
  const url = textIn(cluster, 'proxy-url');
  // The URL may hold a password.
  if (url !== undefined && !(proxySchemes.test(url) && URL.canParse(url)))
    throw new KubeconfigError(`the proxy-url in ${cluster.file} is not an http, https or socks5 URL`);
  try {
    return url ?? proxyFor(new URL(server), env, proxySchemes)?.href;
  } catch (error) {
    throw new KubeconfigError(errorMessage(error));
  }
}

/** What a plugin with `provideClusterInfo` learns about the cluster. */
function pluginInfoOf(cluster: Entry, { server, ca, servername, isInsecure }: Connection): object {
  const own = listIn(cluster, 'extensions').find(({ name }) => name === 'client.authentication.k8s.io/exec');
  return {
    server,
    'tls-server-name': servername,
    'insecure-skip-tls-verify': isInsecure || undefined,
    'certificate-authority-data': ca && Buffer.from(ca).toString('base64'),
    'proxy-url': textIn(cluster, 'proxy-url'),
    config: own?.['extension'] ?? null,
  };
}

async function credentialsOf(
  user: Entry,
  cluster: object,
  env: NodeJS.ProcessEnv,
): Promise<Pick<ClusterAccess, 'token' | 'basicAuth' | 'cert' | 'key'>> {
  const token = await tokenOf(user);
  const username = textIn(user, 'username');
  const basicAuth = username && `${username}:${textIn(user, 'password') ?? ''}`;
  if (token && basicAuth) throw bothGiven(user, 'token', 'username');
  const cert = await contentOf(user, 'client-certificate');
  const key = cert && (await contentOf(user, 'client-key'));
  if (cert && !key) throw new KubeconfigError(`${user.file} has a client-certificate without a client-key`);
  const exec = user.fields['exec'] as ExecConfig | undefined;
  if (!exec || token || basicAuth || cert) return { token, basicAuth, cert, key };
  if (!exec.command) throw new KubeconfigError(`exec in ${user.file} has no command`);
  const credential = await runCredentialPlugin(exec, user.file, cluster, env).catch((error: Error) => {
    throw new KubeconfigError(error.message, { cause: error });
  });
  return { token: credential.token, cert: credential.clientCertificateData, key: credential.clientKeyData };
}

/** As in client-go, `tokenFile` takes precedence while it can be read. */
async function tokenOf(user: Entry): Promise<string | undefined> {
  const token = textIn(user, 'token');
  const fromFile = await contentOf(user, 'tokenFile').catch((error: unknown) => {
    if (token === undefined) throw error;
  });
  return fromFile?.trim() || (token ?? providerTokenOf(user));
}

/** The ID token that kubectl has saved. Only kubectl refreshes it, because that rewrites the kubeconfig. */
function providerTokenOf({ file, fields }: Entry): string | undefined {
  const provider = fields['auth-provider'];
  if (!isObject(provider)) return undefined;
  const { name, config } = provider;
  const token = name === 'oidc' && isObject(config) ? textIn({ file, fields: config }, 'id-token') : undefined;
  if (token !== undefined) return token;
  throw new KubeconfigError(`the auth-provider in ${file} is not oidc with an id-token; use an exec plugin`);
}
