import { scaleTimeout } from '#machinery';
import { type BusOperator } from './bus-operator';

/** Paths, as the broker sees them, of a certificate and its key, and of the CA of the other side. */
interface TlsFiles {
  readonly certificateFile: string;
  readonly keyFile: string;
  readonly caFile: string;
}

/** Joins brokers to a NATS cluster. A reload applies new routes and certificates, but cannot add the mesh or change its port. */
export interface NatsMesh {
  /** Brokers refuse routes from a mesh with another name. Default: `nestor`. */
  readonly name?: string;
  readonly port: number;
  /** The hosts of the other brokers. A broker ignores its own. */
  readonly hosts: readonly string[];
  /** A route carries the messages of all users, so this CA must sign only the certificates of brokers. */
  readonly tls: TlsFiles;
  /**
   * Each broker has a gateway of its own, which gets all API requests of the broker's clients. Otherwise a share of all requests is lost
   * until the brokers notice that a machine is gone, which takes `nats-server` 2.9 up to a quarter of an hour.
   */
  readonly hasLocalGateways?: boolean;
  /** How often a broker pings its clients and routes, as written in `nats.conf`: `"30s"`. Default: 2 s, or 10 s for a single broker. */
  readonly pingInterval?: string;
}

export interface NatsServerConfig {
  readonly host: string;
  readonly port: number;
  readonly operator: Pick<BusOperator, 'operatorJwt' | 'accountJwt' | 'account'>;
  /** For clients. */
  readonly tls: TlsFiles;
  readonly mesh?: NatsMesh;
  /** `host:port` for `/healthz`. */
  readonly monitor?: string;
}

/** Events refer to objects over 512 KiB, but requests contain the whole object. */
const MAX_PAYLOAD = 4 << 20;
/** A client sends its JWT in one line, and the JWT lists all subjects that the user may subscribe to. */
const MAX_CONTROL_LINE = 256 << 10;
const quoted = JSON.stringify;

/**
 * The configuration of `nats-server` for a cluster: it requires mutual TLS and a JWT of the account. It contains no secrets.
 * Without `no_system_account`, versions from 2.10 on try for ever to open a route for that account, which the operator lacks.
 */
export function natsServerConfig({ host, port, operator, tls, monitor, mesh }: NatsServerConfig): string {
  return `listen: ${quoted(`${host}:${port}`)}
${monitor === undefined ? '' : `http: ${quoted(monitor)}\n`}max_payload: ${MAX_PAYLOAD}
max_control_line: ${MAX_CONTROL_LINE}
operator: ${operator.operatorJwt}
no_system_account: true
resolver: MEMORY
resolver_preload: {
  ${operator.account}: ${operator.accountJwt}
}
${tlsBlock(tls)}
${mesh === undefined ? '' : meshBlock(host, mesh)}`;
}

function tlsBlock({ certificateFile, keyFile, caFile }: TlsFiles): string {
  return `tls: {
  cert_file: ${quoted(certificateFile)}
  key_file: ${quoted(keyFile)}
  ca_file: ${quoted(caFile)}
  verify: true
  timeout: ${scaleTimeout(5)}
}`;
}

/** `no_advertise`: clients learn the brokers from the gateways. A broker would name all addresses of its machine, bridges too. */
function meshBlock(host: string, mesh: NatsMesh): string {
  const { name = 'nestor', port, hosts, tls, hasLocalGateways = false } = mesh;
  const routes = hosts.map((other) => `nats://${other.includes(':') ? `[${other}]` : other}:${port}`);
  const requests = '{ deny: ["nestor.api.>"] }';
  const permissions = hasLocalGateways ? `  permissions: { import: ${requests}, export: ${requests} }\n` : '';
  // Frequent pings reveal a lost route. A single broker has none.
  return `ping_interval: ${mesh.pingInterval ?? quoted(hosts.length === 0 ? '10s' : '2s')}
ping_max: ${scaleTimeout(3)}
write_deadline: "5s"
cluster: {
  name: ${name}
  listen: ${quoted(`${host}:${port}`)}
  no_advertise: true
  routes: ${quoted(routes)}
${permissions}${tlsBlock(tls).replaceAll(/^/gm, '  ')}
}
`;
}
