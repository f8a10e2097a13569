import { readFile } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { parse } from 'yaml';
import { type KeyPair } from './certificate-types';

/** A server, and how a client of it authenticates. */
export interface ServerAccess {
  readonly server: string;
  /** CA of the server's certificate. Default: public ones. */
  readonly caPem?: string;
  /** Absent: the client is anonymous. */
  readonly credentials?: KeyPair | { readonly token: string };
}

type Fields = Readonly<Record<string, unknown>>;

interface Kubeconfig {
  readonly 'current-context'?: string;
  readonly contexts?: readonly {
    readonly name: string;
    readonly context: { readonly cluster: string; readonly user?: string };
  }[];
  readonly clusters?: readonly { readonly name: string; readonly cluster: Fields }[];
  readonly users?: readonly { readonly name: string; readonly user: Fields }[];
}

/** Fields that ask for other credentials, or for connections without verification. */
const unsupported = ['exec', 'auth-provider', 'username', 'insecure-skip-tls-verify'];

/**
 * Reads the current context of any kubeconfig, with certificates, keys and tokens in the file or in other files.
 * @throws Error that names the file
 */
export async function readKubeconfigFile(file: string): Promise<ServerAccess> {
  const read = async (path: string): Promise<string> => {
    try {
      return await readFile(path, 'utf8');
    } catch (error) {
      throw new Error(`cannot read ${path} (${(error as NodeJS.ErrnoException).code})`, { cause: error });
    }
  };
  const config = (parse(await read(file)) ?? {}) as Kubeconfig;
  const context = config.contexts?.find(({ name }) => name === config['current-context'])?.context;
  const cluster = config.clusters?.find(({ name }) => name === context?.cluster)?.cluster;
  const user = config.users?.find(({ name }) => name === context?.user)?.user ?? {};
  const server = cluster?.['server'];
  if (cluster === undefined || typeof server !== 'string') {
    throw new Error(`the kubeconfig ${file} has no current context with a server`);
  }
  const other = unsupported.find((name) => user[name] || cluster[name]);
  if (other !== undefined) throw new Error(`the kubeconfig ${file} has ${other}, which is not supported`);
  /** The value of `name-data`, or the content of the file that `name` has. */
  const content = async (fields: Fields, name: string): Promise<string | undefined> => {
    const { [`${name}-data`]: data, [name]: path } = fields;
    if (typeof data === 'string') return Buffer.from(data, 'base64').toString('utf8');
    return typeof path === 'string' ? read(resolve(dirname(file), path)) : undefined;
  };
  const caPem = await content(cluster, 'certificate-authority');
  const token = typeof user['token'] === 'string' ? user['token'] : await content(user, 'tokenFile');
  const [certificatePem, keyPem] = [await content(user, 'client-certificate'), await content(user, 'client-key')];
  const credentials =
    token !== undefined
      ? { token: token.trim() }
      : certificatePem !== undefined && keyPem !== undefined
        ? { certificatePem, keyPem }
        : undefined;
  return {
    server,
    ...(caPem === undefined ? {} : { caPem }),
    ...(credentials === undefined ? {} : { credentials }),
  };
}
