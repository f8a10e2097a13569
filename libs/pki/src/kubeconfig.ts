import { parse } from 'yaml';
import { formatYaml } from '#yaml-printer';
import { type KeyPair } from './certificate-types';

/** The address of a cluster's API server, and the CA of its certificate. */
export interface ClusterInfo {
  readonly server: string;
  readonly caPem: string;
}

export interface KubeconfigOptions {
  /** `https://127.0.0.1:6443` */
  readonly server: string;
  /** Default: the system's CAs. */
  readonly caPem?: string;
  /** Further fields of the cluster, such as `tls-server-name`. */
  readonly cluster?: object;
  readonly credentials: KeyPair | { readonly token: string };
  /** Name of cluster, user and context. Default `nestor`. */
  readonly name?: string;
  readonly namespace?: string;
}

/** A kubeconfig with one cluster, one user and one context, as YAML. */
export function kubeconfig(options: KubeconfigOptions): string {
  const { server, caPem, credentials, name = 'nestor', namespace } = options;
  return formatYaml({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [{ name, cluster: { server, 'certificate-authority-data': caPem && base64(caPem), ...options.cluster } }],
    users: [
      {
        name,
        user:
          'token' in credentials
            ? { token: credentials.token }
            : {
                'client-certificate-data': base64(credentials.certificatePem),
                'client-key-data': base64(credentials.keyPem),
              },
      },
    ],
    contexts: [{ name, context: { cluster: name, user: name, ...(namespace === undefined ? {} : { namespace }) } }],
    'current-context': name,
  });
}

/** The kubeconfig for the ConfigMap `cluster-info`, in kubeadm's form: it has the server and the CA, but no user. */
export function clusterInfoKubeconfig({ server, caPem }: ClusterInfo): string {
  return formatYaml({
    apiVersion: 'v1',
    clusters: [{ cluster: { 'certificate-authority-data': base64(caPem), server }, name: '' }],
    contexts: null,
    'current-context': '',
    kind: 'Config',
    preferences: {},
    users: null,
  });
}

/** @returns undefined if the text is not such a kubeconfig */
export function readClusterInfo(text: string): ClusterInfo | undefined {
  let config: { clusters?: { cluster?: Record<string, unknown> }[] } | null;
  try {
    config = parse(text) as typeof config;
  } catch {
    return undefined;
  }
  const { server, 'certificate-authority-data': ca } = config?.clusters?.[0]?.cluster ?? {};
  if (typeof server !== 'string' || typeof ca !== 'string') return undefined;
  return { server, caPem: Buffer.from(ca, 'base64').toString('utf8') };
}

function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
