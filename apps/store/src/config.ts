import { type Clock } from '#machinery';
import { type RenewedKeyPair } from '#pki';
import { type ClusterAdministration, type KeyValueStore, type LocalStore } from '#store';
import { type Logger, type Registry } from '#telemetry';

export interface StoreServerConfig {
  readonly host: string;
  /** 0 picks a free port. */
  readonly port: number;
  /** PEM texts. Without TLS or a client CA, only loopback addresses are served, since every client has full access. */
  readonly tls?: {
    readonly certificatePem: string;
    readonly keyPem: string;
    /** Called when the serving certificate is renewed. @returns a function that removes the listener */
    readonly onRenewed?: RenewedKeyPair['onRenewed'];
    /** The CA of client certificates. If set, clients need a certificate. */
    readonly clientCaPem?: string;
    /** Common names of client certificates that are accepted; undefined: any that the CA signed. */
    readonly allowedNames?: readonly string[];
  };
  /** etcd's `--max-request-bytes`. Default 1.5 MiB, as in etcd. The store has its own limit. */
  readonly maxRequestBytes?: number;
  /** How often an idle watch with `progress_notify` gets a progress notification. Default 10 minutes, as in etcd. */
  readonly progressNotifyMs?: number;
}

export interface StoreServerDependencies {
  /**
   * The caller closes it, after the server. A remote store has no `administration`: then the server has no users, alarms, hashes
   * or snapshots. Without `cluster`, members cannot be changed.
   */
  readonly store: KeyValueStore & Partial<LocalStore> & { readonly cluster?: ClusterAdministration };
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Registry;
}

export const CONFIG = Symbol('StoreServerConfig');
export const DEPENDENCIES = Symbol('StoreServerDependencies');

/** The largest message in Protobuf: the request, and etcd's `grpcOverheadBytes` for the encoding around its keys and values. */
export function maxMessageBytes({ maxRequestBytes = 1.5 * 1024 * 1024 }: StoreServerConfig): number {
  return maxRequestBytes + 512 * 1024;
}
