import { type BusOperator } from './bus-operator';

export interface NatsServerConfig {
  readonly host: string;
  readonly port: number;
  readonly operator: Pick<BusOperator, 'operatorJwt' | 'accountJwt' | 'account'>;
  /** Paths, as the broker sees them, of its certificate and key and of the CA of its clients. */
  readonly tls: { readonly certificateFile: string; readonly keyFile: string; readonly caFile: string };
  /** `host:port` for `/healthz`. */
  readonly monitor?: string;
}

/** Events refer to objects over 512 KiB, but requests contain the whole object. */
const MAX_PAYLOAD = 4 << 20;
/** A client sends its JWT in one line, and the JWT lists all subjects that the user may subscribe to. */
const MAX_CONTROL_LINE = 256 << 10;

/**
 * The configuration of `nats-server` for a cluster: it requires mutual TLS and a JWT of the account. It contains no secrets.
 */
export function natsServerConfig({ host, port, operator, tls, monitor }: NatsServerConfig): string {
  const quoted = JSON.stringify;
  return `listen: ${quoted(`${host}:${port}`)}
${monitor === undefined ? '' : `http: ${quoted(monitor)}\n`}max_payload: ${MAX_PAYLOAD}
max_control_line: ${MAX_CONTROL_LINE}
operator: ${operator.operatorJwt}
resolver: MEMORY
resolver_preload: {
  ${operator.account}: ${operator.accountJwt}
}
tls: {
  cert_file: ${quoted(tls.certificateFile)}
  key_file: ${quoted(tls.keyFile)}
  ca_file: ${quoted(tls.caFile)}
  verify: true
}
`;
}
