import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { errorMessage, isObject, utf8HeaderValue } from '#machinery';
import { type ExecConfig, runCredentialPlugin } from './exec-credential';
import { type HttpClientOptions } from './http-client';

export interface KubeconfigChoice {
  /** Default: the files in `KUBECONFIG`, or `~/.kube/config`. */
  readonly kubeconfig?: string;
  /** The text of a kubeconfig, in place of files. */
  readonly content?: string;
  /** Default: the current context. */
  readonly context?: string;
  readonly env?: NodeJS.ProcessEnv;
}

type Connection = Pick<HttpClientOptions, 'server' | 'ca' | 'cert' | 'key' | 'servername' | 'isInsecure' | 'proxyUrl'>;

/** Spread it into the options of `createHttpClient`. */
export interface ClusterAccess extends Connection {
  readonly token?: string;
  readonly impersonation?: HttpClientOptions['impersonation'];
  readonly context: string;
  /** The namespace of the context, if it has one. */
  readonly namespace?: string;
}

export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError';
}

type Fields = Readonly<Record<string, unknown>>;

interface Entry {
  readonly file: string;
  readonly fields: Fields;
}

/** Ignoring these would send requests as another user than kubectl does. */
const unsupported = ['auth-provider', 'username'];

/**
 * Finds the server and the credentials as kubectl does: of several files, the first that has a name wins. A credential plugin runs
 * once, so call this again when its token has expired.
 * @throws KubeconfigError
 */
export async function loadKubeconfig(choice: KubeconfigChoice = {}): Promise<ClusterAccess> {
  const { files, name, chosen, cluster } = await chooseContext(choice);
  const userName = textIn(chosen, 'user');
  const user = userName === undefined ? { file: chosen.file, fields: {} } : findEntry(files, 'user', userName);
  const other = unsupported.find((field) => user.fields[field]);
  if (other !== undefined) throw new KubeconfigError(`the context "${name}" uses ${other}, which is not supported`);
  const connection = await connectionTo(cluster);
  return {
    context: name,
    namespace: textIn(chosen, 'namespace'),
    ...connection,
    impersonation: impersonationOf(user),
    ...(await credentialsOf(user, connection, choice.env ?? process.env)),
  };
}

/** The server and the namespace of a context. Reads no credentials, and runs no plugin. @throws KubeconfigError */
export async function readContext(choice: KubeconfigChoice = {}): Promise<{ server?: string; namespace?: string }> {
  const { chosen, cluster } = await chooseContext(choice);
  return { server: textIn(cluster, 'server'), namespace: textIn(chosen, 'namespace') };
}

async function chooseContext({ kubeconfig, content, context, env = process.env }: KubeconfigChoice) {
  const candidates = kubeconfig === undefined ? defaultFiles(env) : [kubeconfig];
  const files = await Promise.all(
    content === undefined
      ? candidates.filter((file) => existsSync(file)).map(async (file) => parseFile(file, await read(file)))
      : [parseFile('the given text', content)],
  );
  if (files.length === 0) throw new KubeconfigError(`there is no kubeconfig at ${candidates.join(' or ')}`);
  const name = context ?? files.map((file) => textIn(file, 'current-context')).find(Boolean);
  if (name === undefined) throw new KubeconfigError('the kubeconfig has no current context; choose one with --context');

  const chosen = findEntry(files, 'context', name);
  const cluster = findEntry(files, 'cluster', textIn(chosen, 'cluster') ?? '');
  return { files, name, chosen, cluster };
}

function defaultFiles(env: NodeJS.ProcessEnv): string[] {
  const listed = (env['KUBECONFIG'] ?? '').split(delimiter).filter(Boolean);
  return listed.length > 0 ? listed : [join(env['HOME'] || homedir(), '.kube', 'config')];
}

function read(file: string): Promise<string> {
  return readFile(file, 'utf8').catch((error: unknown) => {
    throw new KubeconfigError(`cannot read ${file}: ${errorMessage(error)}`, { cause: error });
  });
}

async function parseFile(file: string, text: string): Promise<Entry> {
  const { parseDocument } = await import('yaml');
  const document = parseDocument(text);
  // The parser's message would quote the file, which holds credentials.
  const fields: unknown = document.errors.length === 0 ? (document.toJS() ?? {}) : undefined;
  if (!isObject(fields)) throw new KubeconfigError(`${file} is not a kubeconfig: it is not a valid YAML object`);
  return { file, fields };
}

function findEntry(files: readonly Entry[], type: 'context' | 'cluster' | 'user', name: string): Entry {
  const entries = files.flatMap(({ file, fields }) => {
    const list: unknown = fields[`${type}s`];
    return Array.isArray(list) ? list.filter(isObject).map((item) => ({ file, item })) : [];
  });
  const found = entries.find(({ item }) => item['name'] === name);
  if (found === undefined) {
    const names = entries.map(({ item }) => item['name'] as string).join(', ') || 'none';
    throw new KubeconfigError(`the kubeconfig has no ${type} "${name}"; it has: ${names}`);
  }
  const fields = found.item[type];
  return { file: found.file, fields: isObject(fields) ? fields : {} };
}

function textIn({ fields }: Entry, name: string): string | undefined {
  const value = fields[name];
  return typeof value === 'string' && value !== '' ? value : undefined;
}

/** The value of `<name>-data`, or the content of the file in `<name>`. */
async function contentOf(entry: Entry, name: string): Promise<string | undefined> {
  const [data, path] = [textIn(entry, `${name}-data`), textIn(entry, name)];
  if (data !== undefined) return Buffer.from(data, 'base64').toString('utf8');
  return path === undefined ? undefined : read(resolve(dirname(entry.file), path));
}

async function connectionTo(cluster: Entry): Promise<Connection> {
  const server = textIn(cluster, 'server') ?? '';
  if (!/^https?:\/\//.test(server) || !URL.canParse(server)) {
    throw new KubeconfigError(`the server "${server}" in ${cluster.file} is not an http or https URL`);
  }
  return {
    server,
    ca: await contentOf(cluster, 'certificate-authority'),
    servername: textIn(cluster, 'tls-server-name'),
    isInsecure: cluster.fields['insecure-skip-tls-verify'] === true,
    proxyUrl: proxyOf(cluster),
  };
}

function proxyOf(cluster: Entry): string | undefined {
  const url = textIn(cluster, 'proxy-url');
  if (url === undefined || (/^https?:\/\//.test(url) && URL.canParse(url))) return url;
  // The URL may hold a password.
  throw new KubeconfigError(`the proxy-url in ${cluster.file} is not an http or https URL; SOCKS is not supported`);
}

function impersonationOf(user: Entry): ClusterAccess['impersonation'] {
  const { 'as-groups': groups, 'as-user-extra': extra } = user.fields;
  const extras = Object.entries(isObject(extra) ? extra : {});
  const headers: [string, unknown][] = [
    ['impersonate-user', textIn(user, 'as')],
    ['impersonate-uid', textIn(user, 'as-uid')],
    ['impersonate-group', groups],
    ...extras.map(([key, values]): [string, unknown] => [`impersonate-extra-${encodeURIComponent(key)}`, values]),
  ];
  const given = headers
    .map(([name, values]) => [name, [values ?? []].flat().map(String).map(utf8HeaderValue)] as const)
    .filter(([, values]) => values.length > 0);
  if (given.length === 0) return undefined;
  if (textIn(user, 'as') === undefined)
    throw new KubeconfigError(`a user in ${user.file} has as-uid, as-groups or as-user-extra without as; add it`);
  return Object.fromEntries(given);
}

async function credentialsOf(
  user: Entry,
  { server, ca }: Connection,
  env: NodeJS.ProcessEnv,
): Promise<Pick<ClusterAccess, 'token' | 'cert' | 'key'>> {
  // As kubectl, never send credentials without TLS.
  if (!server.startsWith('https:')) return {};
  const token = textIn(user, 'token') ?? (await contentOf(user, 'tokenFile'))?.trim();
  const [cert, key] = [await contentOf(user, 'client-certificate'), await contentOf(user, 'client-key')];
  const exec = user.fields['exec'] as ExecConfig | undefined;
  if (!exec?.command || token !== undefined || key !== undefined) return { token, cert, key };
  const cluster = { server, 'certificate-authority-data': ca && Buffer.from(ca).toString('base64') };
  const credential = await runCredentialPlugin(exec, user.file, cluster, env).catch((error: Error) => {
    throw new KubeconfigError(error.message, { cause: error });
  });
  return { token: credential.token, cert: credential.clientCertificateData, key: credential.clientKeyData };
}
