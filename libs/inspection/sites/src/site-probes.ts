import { type X509Certificate } from 'node:crypto';
import dns from 'node:dns/promises';
import { once } from 'node:events';
import { get, type IncomingMessage } from 'node:http';
import { connect, type TLSSocket } from 'node:tls';
import { errorMessage, systemClock, withTimeout } from '#machinery';
import { type SiteVisit } from './site-reports';

const HTTPS_PORT = 443;
const LOOKUP_MS = 5000;
const HANDSHAKE_MS = 5000;
/** An application may compile its first page. */
const RESPONSE_MS = 20_000;

/** Resolves with no address if the name has no record. Rejects if the resolver fails or is silent. */
export async function lookUpHost(host: string): Promise<string[]> {
  const tooLate = (): Error => new Error(`the resolver has not responded for ${LOOKUP_MS / 1000} s`);
  try {
    const found = await withTimeout(systemClock, LOOKUP_MS, dns.lookup(host, { all: true }), tooLate);
    return [...new Set(found.map(({ address }) => address))].sort();
  } catch (error) {
    if (['ENOTFOUND', 'ENODATA'].includes((error as NodeJS.ErrnoException).code ?? '')) return [];
    throw error;
  }
}

/** The certificate that `address` presents for `host`, unverified. Undefined if no TLS handshake succeeds. */
export async function readCertificate(host: string, address: string): Promise<X509Certificate | undefined> {
  const socket = await shakeHands(host, address, HTTPS_PORT);
  if (socket instanceof Error) return undefined;
  const certificate = socket.getPeerX509Certificate();
  socket.destroy();
  return certificate;
}

/** Requests `https://HOST/` from `address`. It follows no redirect, reads no body, and never rejects. */
export async function visitSite(host: string, address: string, port = HTTPS_PORT): Promise<SiteVisit> {
  const socket = await shakeHands(host, address, port);
  if (socket instanceof Error) return { outcome: 'unreachable', reason: socket.message };
  const hasCertificate = socket.getPeerX509Certificate()?.checkHost(host) !== undefined;
  const signal = AbortSignal.timeout(RESPONSE_MS);
  try {
    const headers = { host, 'user-agent': 'nestor-site-check' };
    const request = get({ headers, createConnection: () => socket });
    // Ending the connection is an error of the request, which nobody awaits by then.
    request.on('error', () => undefined);
    const [{ statusCode: status = 0 }] = (await once(request, 'response', { signal })) as [IncomingMessage];
    return { outcome: 'response', hasCertificate, status };
  } catch (error) {
    const reason = signal.aborted ? `the request has timed out after ${RESPONSE_MS / 1000} s` : errorMessage(error);
    return { outcome: 'silent', hasCertificate, reason };
  } finally {
    socket.destroy();
  }
}

/** No secret is sent, and callers compare the certificate. So this machine need not trust the site's CA. */
async function shakeHands(servername: string, address: string, port: number): Promise<TLSSocket | Error> {
  const socket = connect({ host: address, port, servername, rejectUnauthorized: false });
  // Callers learn of errors from `once`. A later one must not end the process.
  socket.on('error', () => undefined);
  const signal = AbortSignal.timeout(HANDSHAKE_MS);
  try {
    await once(socket, 'secureConnect', { signal });
    return socket;
  } catch (error) {
    socket.destroy();
    const cause = signal.aborted ? `timed out after ${HANDSHAKE_MS / 1000} s` : `failed: ${errorMessage(error)}`;
    return new Error(`connecting to port ${port} of ${address} ${cause}`);
  }
}
