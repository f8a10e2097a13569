import { type Clock } from '#machinery';
import { type BaseDependencies, type Registry } from '#telemetry';

export interface ConnectTls {
  /** CA that signed the servers' certificates. */
  readonly caPem: string;
  /** Client certificate, for servers that require one. Set both or neither. */
  readonly certificatePem?: string;
  readonly keyPem?: string;
  /** Called when the certificate is renewed. @returns a function that removes the listener */
  readonly onRenewed?: OnRenewed;
}

export type OnRenewed = (
  listener: (pair: { readonly certificatePem: string; readonly keyPem: string }) => void,
) => () => void;

export interface ConnectStoreOptions extends BaseDependencies {
  /** Members of one cluster: all `https://host:port`, or all `http://host:port`. */
  readonly endpoints: readonly string[];
  /** Called every five seconds for the current endpoints, which replace the earlier ones. */
  readonly readEndpoints?: () => Promise<readonly string[]>;
  /** Use the first endpoint whenever it is connected, also after it has failed. For a member on the same machine. */
  readonly prefersFirstEndpoint?: boolean;
  /** If the only endpoint is disconnected, requests wait for it until this long after its last response, in addition to their limit. */
  readonly restartMs?: number;
  readonly tls?: ConnectTls;
  /** Limit for one request, including all attempts. Default 5,000. */
  readonly requestTimeoutMs?: number;
  /**
   * Interval of HTTP/2 keepalive pings while a call or a watch is open. A connection that does not respond to a ping within half of it is
   * replaced. Default 10,000; etcd closes connections that ping more often than every 5,000.
   */
  readonly keepAliveMs?: number;
}

export interface ConnectOperatorOptions {
  /** One member, Nestor's or etcd's: `https://host:port` or `http://host:port`. */
  readonly endpoint: string;
  readonly tls?: ConnectTls;
  readonly clock: Clock;
  /** Limit for a response, and for a pause within a snapshot download. Default 5,000. */
  readonly requestTimeoutMs?: number;
}

export interface PeerTransportOptions extends BaseDependencies {
  /** Address on which peers reach this member. Without TLS it must be a loopback address. */
  readonly listen: { readonly host: string; readonly port: number };
  /** The certificate for both serving and connecting, and the CA that signs the peers' certificates. */
  readonly tls?: {
    readonly certificatePem: string;
    readonly keyPem: string;
    readonly caPem: string;
    /** Called when the certificate is renewed. @returns a function that removes the listener */
    readonly onRenewed?: OnRenewed;
    /**
     * Common names allowed in the peers' certificates, for a CA that also signs other certificates. Absent: any name.
     */
    readonly allowedNames?: readonly string[];
  };
  /** Registry for connection metrics, which have etcd's names. Use one transport per registry. */
  readonly metrics?: Registry;
}
