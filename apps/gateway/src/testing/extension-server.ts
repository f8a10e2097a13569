import { once } from 'node:events';
import { type IncomingMessage, type ServerResponse } from 'node:http';
import https from 'node:https';
import { type AddressInfo } from 'node:net';
import { type Duplex } from 'node:stream';
import { type TLSSocket } from 'node:tls';
import { createCa, issueCertificate, type KeyPair } from '#pki';

/** A request as the extension API server received it. */
export interface Received {
  readonly method: string;
  readonly url: string;
  /** Common name of the client certificate; undefined if another CA signed it. */
  readonly client: string | undefined;
  readonly headers: IncomingMessage['headersDistinct'];
  readonly body: string;
}

/** An API server for `widgets.example.com/v1`, with a CA of its own. */
export interface ExtensionServerFixture {
  readonly port: number;
  readonly ca: KeyPair;
  /** All requests except for discovery. */
  readonly received: Received[];
  /** Discovery and OpenAPI by path. Tests may replace them. */
  readonly documents: Record<string, object | null>;
  stop(): Promise<void>;
}

const api = '/apis/widgets.example.com/v1';
const widget = (name: string): object => ({ apiVersion: api.slice(6), kind: 'Widget', metadata: { name } });
const definition = (description: string): object => ({ type: 'object', description });

const defaultDocuments: Readonly<Record<string, object>> = {
  [api]: {
    kind: 'APIResourceList',
    groupVersion: api.slice(6),
    resources: [
      { name: 'widgets', singularName: 'widget', namespaced: true, kind: 'Widget', verbs: ['get', 'list', 'watch'] },
      { name: 'widgets/status', singularName: '', namespaced: true, kind: 'Widget', verbs: ['get'] },
    ],
  },
  '/openapi/v2': {
    swagger: '2.0',
    paths: {
      [`${api}/widgets`]: {
        get: { responses: { '200': { description: 'OK', schema: { $ref: '#/definitions/example.Widget' } } } },
      },
      '/apis/apps/v1/deployments': { get: {} },
    },
    definitions: {
      'example.Widget': {
        ...definition('A widget.'),
        maxProperties: 9,
        properties: { metadata: { $ref: '#/definitions/io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta' } },
      },
      'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta': definition('Other metadata.'),
      unused: definition('Not referenced.'),
    },
  },
  '/openapi/v3': {
    paths: {
      [api.slice(1)]: { serverRelativeURL: `/openapi/v3${api}?hash=1` },
      'apis/apps/v1': { serverRelativeURL: '/openapi/v3/apis/apps/v1?hash=1' },
    },
  },
  [`/openapi/v3${api}`]: { openapi: '3.0.0', info: { title: 'widgets' } },
};

/** @param frontProxy the CA of clients that may name users */
export async function startExtensionServer(frontProxy: KeyPair): Promise<ExtensionServerFixture> {
  const now = Date.now();
  const ca = await createCa('extension', now);
  const request = { commonName: 'widgets', dnsNames: ['widgets.default.svc'], usages: ['server'] } as const;
  const pair = await issueCertificate(ca, request, now);
  const received: Received[] = [];
  const documents: Record<string, object | null> = { ...defaultDocuments };
  const server = https.createServer(
    {
      cert: pair.certificatePem,
      key: pair.keyPem,
      ca: frontProxy.certificatePem,
      requestCert: true,
      rejectUnauthorized: false,
    },
    (incoming, response) => void respond(incoming, response, received, documents),
  );
  server.on('upgrade', (incoming: IncomingMessage, socket: Duplex) => {
    received.push(describe(incoming, ''));
    socket.write('HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n');
    socket.on('error', () => undefined).pipe(socket);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    port: (server.address() as AddressInfo).port,
    ca,
    received,
    documents,
    async stop() {
      const closed = once(server, 'close');
      server.close();
      server.closeAllConnections();
      await closed;
    },
  };
}

async function respond(
  incoming: IncomingMessage,
  response: ServerResponse,
  received: Received[],
  documents: Readonly<Record<string, object | null>>,
): Promise<void> {
  const path = incoming.url?.split('?')[0] ?? '';
  const json = (status: number, value: object | null): unknown =>
    response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(value));
  const document = documents[path];
  if (document !== undefined) return void json(200, document);
  let body = '';
  for await (const chunk of incoming) body += String(chunk);
  received.push(describe(incoming, body));
  if (path.endsWith('/moved')) return void response.writeHead(302, { location: 'https://example.com/' }).end();
  if (!incoming.url?.includes('watch=')) return void json(200, { kind: 'WidgetList', items: [widget('a')] });
  response.writeHead(200, { 'content-type': 'application/json' });
  // The watch stays open.
  response.write(`${JSON.stringify({ type: 'ADDED', object: widget('a') })}\n`);
}

function describe({ method = '', url = '', headersDistinct, socket }: IncomingMessage, body: string): Received {
  const connection = socket as TLSSocket;
  const client = connection.authorized ? String(connection.getPeerCertificate().subject.CN) : undefined;
  return { method, url, client, headers: headersDistinct, body };
}
