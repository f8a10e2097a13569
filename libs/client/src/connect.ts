import { readFileSync } from 'node:fs';
import { isIPv6 } from 'node:net';
import { join } from 'node:path';
import { type Clock, errorMessage, systemClock } from '#machinery';
import { type Connection } from './connection';
import { HttpConnection, type HttpConnectionOptions } from './http-client';
import { KubeconfigConnection } from './kubeconfig-connection';
import { loadKubeconfig } from './load-kubeconfig';
import { KubeconfigError } from './parse-kubeconfig';
import { type ServerAccess } from './server-access';

export interface ConnectOptions {
  /** A path, or the text of a kubeconfig. Default: `KUBECONFIG`; without it a pod's ServiceAccount, or `~/.kube/config`. */
  readonly kubeconfig?: string;
  /** Default: the current context. */
  readonly context?: string;
  readonly userAgent?: string;
  readonly env?: NodeJS.ProcessEnv;
  readonly clock?: Clock;
}

export interface ClusterConnection extends Connection {
  /** The namespace of the pod, or of the kubeconfig's context. */
  readonly namespace?: string;
}

const serviceAccountDirectory = '/var/run/secrets/kubernetes.io/serviceaccount';
/** An API server gives itself a minute for a list. */
const listDeadlineMs = 65_000;

/** Finds the cluster as controller-runtime does. Sends no request. @throws KubeconfigError */
export async function connect(options: ConnectOptions = {}): Promise<ClusterConnection> {
  return (await findCluster(options)).connection;
}

/** Like `connect`, for callers that also open connections of their own. */
export async function findCluster(
  options: ConnectOptions,
): Promise<{ access: ServerAccess; connection: ClusterConnection }> {
  const { kubeconfig, context, env = process.env, userAgent = 'nestor-operator', clock = systemClock } = options;
  if (kubeconfig === undefined && context === undefined && usesServiceAccount(env)) {
    const { namespace, ...access } = inClusterAccess(env, serviceAccountDirectory);
    const connection = new HttpConnection({ ...access, userAgent, listDeadlineMs });
    return { access, connection: Object.assign(connection, { namespace }) };
  }
  const source = kubeconfig !== undefined && /[\n{]/.test(kubeconfig) ? { content: kubeconfig } : { kubeconfig };
  const access = await loadKubeconfig({ ...source, context, env });
  return { access, connection: new KubeconfigConnection(access, { userAgent, clock, listDeadlineMs }) };
}

export function usesServiceAccount(env: NodeJS.ProcessEnv): boolean {
  return !env['KUBECONFIG'] && Boolean(env['KUBERNETES_SERVICE_HOST']);
}

/** The access of a pod. The token is read for each request, because the kubelet replaces it before it expires. */
export function inClusterAccess(
  env: NodeJS.ProcessEnv,
  directory: string,
): Pick<HttpConnectionOptions, 'server' | 'ca' | 'token'> & { readonly namespace: string } {
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port = '443' } = env;
  const read = (name: string): string => {
    try {
      return readFileSync(join(directory, name), 'utf8').trim();
    } catch (error) {
      const remedy = 'the pod needs automountServiceAccountToken, or KUBECONFIG';
      throw new KubeconfigError(`cannot read the ServiceAccount (${errorMessage(error)}): ${remedy}`, { cause: error });
    }
  };
  const server = `https://${isIPv6(host) ? `[${host}]` : host}:${port}`;
  return { server, ca: read('ca.crt'), namespace: read('namespace'), token: () => read('token') };
}
