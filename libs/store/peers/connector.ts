import http from 'node:http';
import https from 'node:https';
import { type ConnectTls } from '../src/connect-options';
import { storeErrors } from '../src/errors';
import { parseEndpoint } from '../remote/endpoint';

/**
 * TCP keepalive delay of an idle connection. Ten further probes follow, one per second, so that a vanished machine is
 * detected.
 */
const TCP_KEEP_ALIVE_MS = 2_000;
/** Idle connections kept for further requests. */
const MAX_IDLE = 4;
/** Limit for the error message read from a response. */
const MAX_REASON_BYTES = 4096;

/** Sends requests to one address of a peer over reused connections. */
export class Connector {
  private readonly agent: http.Agent;
  private readonly send: typeof http.request;
  private readonly unsubscribeRenewal: (() => void) | undefined;
  private readonly address: { readonly host: string; readonly port: string };

  /** @throws StoreError `invalid-argument` */
  constructor(url: string, tls: ConnectTls | undefined) {
    const { host, port, isSecure } = parseEndpoint(url);
    this.address = { host, port };
    const options = { keepAlive: true, keepAliveMsecs: TCP_KEEP_ALIVE_MS, maxFreeSockets: MAX_IDLE };
    if (!isSecure) {
      this.agent = new http.Agent(options);
      this.send = http.request;
      return;
    }
    if (tls === undefined) throw storeErrors.invalid('an https:// endpoint needs the CA that signs its certificate');
    const { caPem: ca, certificatePem: cert, keyPem: key } = tls;
    // TLS does not verify certificates again for resumed sessions.
    const agent = new https.Agent({ ...options, ca, cert, key, minVersion: 'TLSv1.2', maxCachedSessions: 0 });
    this.agent = agent;
    // Applies to new connections. The agent does not reuse idle ones, because their options differ.
    this.unsubscribeRenewal = tls.onRenewed?.((pair) =>
      Object.assign(agent.options, { cert: pair.certificatePem, key: pair.keyPem }),
    );
    this.send = https.request;
  }

  request(method: 'GET' | 'POST', path: string, headers: http.OutgoingHttpHeaders): http.ClientRequest {
    return this.send({ ...this.address, method, path, headers, agent: this.agent });
  }

  /** Also aborts requests in progress, but not upgraded connections. */
  close(): void {
    this.unsubscribeRenewal?.();
    this.agent.destroy();
  }
}

/** Reads a response body. Rejects with the peer's error message unless the status is 200. */
export async function readResponse(response: http.IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  const isOk = response.statusCode === 200;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (!isOk && bytes > MAX_REASON_BYTES) break;
  }
  const body = Buffer.concat(chunks);
  if (isOk) return body;
  throw storeErrors.peer(body.toString('utf8', 0, MAX_REASON_BYTES) || `status ${response.statusCode}`);
}
