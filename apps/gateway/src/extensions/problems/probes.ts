import { type LookupAddress } from 'node:dns';
import { lookup, Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { connect, type LookupFunction } from 'node:net';
import { type HttpResponse, sendRequest } from '#http';
import { getOrCreate, scaleTimeout, tryParseJson } from '#machinery';
import { type ConnectTls } from '#store';

// Each probe needs a response from the process itself. The kernel accepts connections also for a process that hangs.

export const RESPONSE_MS = scaleTimeout(4_000);
const DNS_MS = 1_000;
const NATS_PORT = 4222;

/** The lookups that wait for a thread, by host name. */
const pendingLookups = new Map<string, Promise<LookupAddress[]>>();

/**
 * Asks the name server directly at first. The system's lookups share two threads, which the names of stopped services can occupy for
 * many seconds. A service that runs would then seem to be down too.
 */
async function resolveHost(host: string): Promise<LookupAddress[]> {
  const addresses = await new Resolver({ timeout: DNS_MS, tries: 1 }).resolve4(host).catch(() => []);
  if (addresses.length > 0) return addresses.map((address) => ({ address, family: 4 }));
  // The name may be in /etc/hosts, or need a search domain.
  return getOrCreate(pendingLookups, host, () =>
    lookup(host, { all: true }).finally(() => pendingLookups.delete(host)),
  );
}

const lookUpPromptly: LookupFunction = (host, { all }, done) => {
  resolveHost(host).then(
    (found) => (all ? done(null, found) : done(null, found[0]!.address, found[0]!.family)),
    (error: NodeJS.ErrnoException) => done(error, ''),
  );
};

/** Rejects unless the NATS server sends its greeting, which comes before TLS. @returns some fields of the greeting */
export async function probeBroker({ hostname, port }: URL): Promise<{ server_id?: string; version?: string }> {
  const socket = connect({ host: hostname, port: Number(port) || NATS_PORT, lookup: lookUpPromptly });
  const timer = setTimeout(() => socket.destroy(new Error(`timed out after ${RESPONSE_MS / 1000} s`)), RESPONSE_MS);
  socket.once('end', () => socket.destroy(new Error('it has closed the connection')));
  try {
    const [greeting] = (await once(socket, 'data')) as [Buffer];
    return (tryParseJson(String(greeting).replace(/^INFO /, '')) as object | undefined) ?? {};
  } finally {
    clearTimeout(timer);
    socket.destroy();
  }
}

/** Rejects unless the gateway responds. */
export function probeGateway(url: URL, tls: ConnectTls | undefined, path = '/livez'): Promise<HttpResponse> {
  return sendRequest(new URL(path, url), requestOptions(tls));
}

/** Some fields of etcd's `StatusResponse`. Its JSON gateway writes 64-bit numbers as strings. */
interface MemberStatus {
  readonly header?: { readonly member_id?: string; readonly revision?: string };
  readonly leader?: string;
  readonly version?: string;
  /** Includes the alarms. */
  readonly errors?: readonly string[];
}

/** Asks a member of the store, or of etcd, for its status. Rejects if it does not respond. */
export async function probeStoreMember(url: URL, tls: ConnectTls | undefined): Promise<MemberStatus> {
  const address = `${url.protocol === 'https:' ? 'https' : 'http'}://${url.host}/v3/maintenance/status`;
  const { text } = await sendRequest(address, { ...requestOptions(tls), method: 'POST', body: '{}' });
  return (tryParseJson(text) as MemberStatus | undefined) ?? {};
}

function requestOptions(tls: ConnectTls | undefined): Parameters<typeof sendRequest>[1] {
  return {
    ca: tls?.caPem,
    cert: tls?.certificatePem,
    key: tls?.keyPem,
    lookup: lookUpPromptly,
    timeoutMs: RESPONSE_MS,
  };
}
