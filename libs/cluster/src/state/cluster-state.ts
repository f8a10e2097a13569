import { readPrivateFile, writeFileAtomically } from '#host';
import { type Clock } from '#machinery';
import { keepPki, type KeptPki, kubeconfig, type SignedRequest } from '#pki';
import {
  type ConnectStoreOptions,
  type DiskStoreOptions,
  type KeyValueStore,
  type LocalStore,
  openStore,
} from '#store';
import { type Logger } from '#telemetry';
import { type ClusterIdentity, ensureIdentity } from '../data-directory/cluster-identity';
import { contextNameOf } from '../data-directory/cluster-names';
import { type DataDirectory } from '../data-directory/data-directory';
import { type NetworkOptions } from '../network/network-plan';

export interface OpenedStore {
  readonly store: KeyValueStore;
  /** Set if the members run in other processes. It returns the current certificate. */
  readonly members?: () => Pick<ConnectStoreOptions, 'endpoints' | 'tls'> & { readonly logFile: string };
  close(): Promise<void>;
}

export interface ClusterState {
  /** Directory for the files of pods. */
  readonly root: string;
  /** @param nodes the number of nodes that a new cluster needs pod addresses for; an existing cluster keeps its ranges */
  identity(nodes: number, network: NetworkOptions): Promise<ClusterIdentity>;
  /** All keys and certificates of the cluster. They are renewed until `stop` is called on the result. */
  pki(certificates: CertificateRequests, process: { clock: Clock; logger: Logger }): Promise<ClusterPki>;
  openStore(options: Omit<DiskStoreOptions, 'directory'>): Promise<OpenedStore>;
  /** Writes the administrator's kubeconfig. Called when the API server is ready, and after each renewal of the certificate. */
  announce(pki: ClusterPki, server: string): Promise<void>;
}

export function stateOnDisk(
  directory: DataDirectory,
  {
    onStore,
    ...disk
  }: Pick<DiskStoreOptions, 'files' | 'onFailure'> & { readonly onStore?: (store: LocalStore) => void } = {},
): ClusterState {
  return {
    root: directory.root,
    identity: (nodes, network) => ensureIdentity(directory, nodes, network),
    pki: (certificates, process) => keepPki(directory.pki, { certificates, ...process }),
    openStore: async (options) => {
      const store = await openStore({ directory: directory.store, sharesValues: true, ...disk, ...options });
      onStore?.(store);
      return { store, close: () => store.close() };
    },
    announce: (pki, server) => writeKubeconfig(directory, administratorAccess(pki, server)),
  };
}

export type ClusterPki = KeptPki<
  'apiserver' | 'admin' | 'kubelet-client' | 'front-proxy-client' | 'components' | 'node'
>;

export type CertificateRequests = Readonly<Record<keyof ClusterPki['certificates'], SignedRequest>>;

/** What the administrator's kubeconfig has, as plain data. */
export type AdministratorAccess = Omit<Parameters<typeof kubeconfig>[0], 'name'>;

export function administratorAccess({ ca, certificates }: ClusterPki, server: string): AdministratorAccess {
  const { certificatePem, keyPem } = certificates.admin;
  return { server, caPem: ca.certificatePem, credentials: { certificatePem, keyPem } };
}

export async function writeKubeconfig(directory: DataDirectory, access: AdministratorAccess): Promise<void> {
  const text = kubeconfig({ ...access, name: contextNameOf(directory) });
  // Most starts change nothing, and then need no space on the disk.
  if ((await readPrivateFile(directory.kubeconfig)) !== text) await writeFileAtomically(directory.kubeconfig, text);
}
