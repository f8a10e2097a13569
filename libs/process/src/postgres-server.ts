import { type checkServerIdentity } from 'node:tls';

/** How to connect to a server. */
export interface ServerAddress {
  /** Host name, or the directory of a Unix socket. */
  readonly host: string;
  readonly port: number;
  readonly username: string;
  readonly password?: string;
  readonly database: string;
  /** Absent: without TLS. */
  readonly ssl?: TlsSettings;
  readonly applicationName?: string;
  readonly connectTimeoutMs?: number;
  /** Command-line options for the server's process: `-c statement_timeout=5s`. */
  readonly options?: string;
  readonly usesChannelBinding?: boolean;
  /** Tried in turn if this address fails: the same host with or without TLS, and the URL's other hosts. */
  readonly alternatives?: readonly ServerAddress[];
  /** Parameters of the URL that have no effect. */
  readonly ignoredParameters?: readonly string[];
}

interface TlsSettings {
  readonly rejectUnauthorized: boolean;
  readonly checkServerIdentity: (...of: Parameters<typeof checkServerIdentity>) => Error | undefined;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly passphrase?: string;
  readonly crl?: string;
}

/** The database that a component is given. `#postgres` implements it. */
export interface PostgresServer {
  /** Where the server accepts connections. Starts it if necessary. @throws PostgresError if it does not start */
  address(): Promise<ServerAddress>;
}
