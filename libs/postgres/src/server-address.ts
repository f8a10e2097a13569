import { readFileSync } from 'node:fs';
import { checkServerIdentity } from 'node:tls';
import { errorMessage } from '#machinery';
import { type PostgresServer, type ServerAddress } from '#process';
import { urlParameters } from './connection-url';
import { PostgresError } from './postgres-error';

/** PEM files for connections to a server. */
export interface ServerTls {
  readonly caPem?: string;
  readonly certificatePem?: string;
  readonly keyPem?: string;
}

type UrlParameters = ReadonlyMap<string, string>;

/** Whether each attempt of a mode uses TLS. */
const attempts: Readonly<Record<string, readonly boolean[]>> = {
  disable: [false],
  allow: [false, true],
  prefer: [true, false],
  require: [true],
  'verify-ca': [true],
  'verify-full': [true],
};

/** The parameters of libpq that work, with their valid values. A protection that cannot be given is refused. */
const supported: Readonly<Record<string, RegExp>> = {
  ...Object.fromEntries(
    'host user password dbname options application_name fallback_application_name sslrootcert sslcert sslkey sslpassword sslcrl'
      .split(' ')
      .map((name) => [name, /./]),
  ),
  port: /^[\d,]+$/,
  connect_timeout: /^\d{1,6}$/,
  sslmode: new RegExp(`^(?:${Object.keys(attempts).join('|')})$`),
  ssl: /^true$/,
  channel_binding: /^(?:disable|prefer|require)$/,
  gssencmode: /^(?:disable|prefer)$/,
  target_session_attrs: /^(?:any|read-write|primary)$/,
  client_encoding: /^(?:utf-?8|auto)$/i,
};
const tuning = /^(?:keepalives\w*|tcp_user_timeout|sslsni|sslcompression|sslnegotiation|load_balance_hosts)$/;

const DEFAULT_PORT = 5432;

/**
 * A server that somebody else runs.
 * @param url as for libpq: `postgres://user:password@host:port/database?sslmode=verify-full`. The default mode is `verify-full` with `caPem`,
 *   and otherwise `prefer`.
 * @throws PostgresError if the URL is invalid. The message does not contain it, because it may have a password.
 */
export function remoteServer(url: string, tls: ServerTls = {}): PostgresServer {
  const parameters = urlParameters(url);
  const ignored = checkParameters(parameters);
  const [first, ...alternatives] = addressesOf(parameters, tls) as [ServerAddress, ...ServerAddress[]];
  const address = { ...first, alternatives, ignoredParameters: ignored };
  return { address: () => Promise.resolve(address) };
}

/** @returns the parameters without effect */
function checkParameters(parameters: UrlParameters): readonly string[] {
  for (const [name, value] of parameters) {
    if (tuning.test(name) || (Object.hasOwn(supported, name) && supported[name]?.test(value))) continue;
    if (name === 'sslmode') throw new PostgresError(`sslmode must be one of ${Object.keys(attempts).join(', ')}`);
    // An unescaped `?` in a password makes the rest of it look like a parameter.
    const which = /^[a-z_]+$/.test(name) ? `the parameter ${name}` : 'a parameter';
    throw new PostgresError(`the URL of the database has ${which}, whose name or value is not supported`);
  }
  const ignored = [...parameters.keys()].filter((name) => tuning.test(name));
  // The driver binds the channel if the server offers it, but cannot insist.
  return parameters.get('channel_binding') === 'require'
    ? [...ignored, 'channel_binding=require (treated as prefer)']
    : ignored;
}

function addressesOf(parameters: UrlParameters, tls: ServerTls): readonly ServerAddress[] {
  const username = parameters.get('user') ?? 'postgres';
  const common = {
    username,
    password: parameters.get('password'),
    database: parameters.get('dbname') ?? username,
    applicationName: parameters.get('application_name'),
    connectTimeoutMs: Number(parameters.get('connect_timeout')) * 1000 || undefined,
    options: parameters.get('options'),
    usesChannelBinding: parameters.get('channel_binding') !== 'disable',
  };
  const hosts = (parameters.get('host') ?? '').split(',');
  const ports = (parameters.get('port') ?? '').split(',');
  if (ports.length > 1 && ports.length !== hosts.length) {
    throw new PostgresError(`the URL of the database has ${ports.length} ports for ${hosts.length} hosts`);
  }
  const mode = modeOf(parameters, tls);
  const ssl = mode === 'disable' ? undefined : tlsSettings(mode, parameters, tls);
  return hosts.flatMap((host, index) => {
    const port = Number((ports[index] ?? ports[0]) || DEFAULT_PORT);
    if (port < 1 || port > 65_535) throw new PostgresError(`the URL of the database has the invalid port ${port}`);
    const usesTls = host.startsWith('/') ? [false] : (attempts[mode] ?? []);
    return usesTls.map((isTls) => ({ ...common, host: host || 'localhost', port, ...(isTls ? { ssl } : {}) }));
  });
}

function modeOf(parameters: UrlParameters, { caPem }: ServerTls): string {
  const verifies = caPem !== undefined || parameters.get('sslrootcert') === 'system';
  const mode = parameters.get('sslmode') ?? (verifies ? 'verify-full' : parameters.has('ssl') ? 'require' : 'prefer');
  if (parameters.get('sslrootcert') === 'system' && mode !== 'verify-full') {
    throw new PostgresError('sslrootcert=system needs sslmode=verify-full');
  }
  return mode;
}

function tlsSettings(mode: string, parameters: UrlParameters, tls: ServerTls): ServerAddress['ssl'] {
  const ca =
    parameters.get('sslrootcert') === 'system' ? undefined : (readFile(parameters, 'sslrootcert') ?? tls.caPem);
  const cert = readFile(parameters, 'sslcert') ?? tls.certificatePem;
  const key = readFile(parameters, 'sslkey') ?? tls.keyPem;
  if ((cert === undefined) !== (key === undefined)) {
    throw new PostgresError('a client certificate for the database needs both the certificate and its key');
  }
  return {
    // As libpq: the weaker modes verify only with a given CA.
    rejectUnauthorized: mode.startsWith('verify') || ca !== undefined,
    checkServerIdentity: mode === 'verify-full' ? checkServerIdentity : () => undefined,
    ca,
    cert,
    key,
    passphrase: parameters.get('sslpassword'),
    crl: readFile(parameters, 'sslcrl'),
  };
}

function readFile(parameters: UrlParameters, name: string): string | undefined {
  const path = parameters.get(name);
  try {
    return path === undefined ? undefined : readFileSync(path, 'utf8');
  } catch (error) {
    throw new PostgresError(`cannot read the database's ${name}: ${errorMessage(error)}`, { cause: error });
  }
}
