import { once } from 'node:events';
import { type IncomingMessage } from 'node:http';
import { request, type Server } from 'node:https';
import { type AddressInfo, connect } from 'node:net';
import { PassThrough } from 'node:stream';
import { json, text } from 'node:stream/consumers';
import { Controller, type INestApplication, Module, Post } from '@nestjs/common';
import { UserError } from '#machinery';
import { createCa, issueCertificate, kubeletClientRequest, nodeRequest } from '#pki';
import {
  type Bytes,
  type Json,
  type NoBody,
  type NodeRequest,
  type OperationContract,
  operations,
} from '#servers-api/operations';
import { silentLogger } from '#telemetry';
import { LOGGER } from '../local-server';
import { type TlsOptions } from '../supervisor-client';
import { createHttpsApplication } from './https-application';
import { CallerSignal, Operation } from './operation';

let streaming: { stream: PassThrough; signal: AbortSignal };

function declare<Request, Response extends Json<unknown> | Bytes>(
  path: string,
  callers: OperationContract['callers'],
  request: OperationContract<Request>['request'],
  response: Response,
): OperationContract<Request, Response> {
  return { path, callers, request, response, description: '', since: '0.1.0', servedBy: ['server'] };
}

const anyJson: Json<unknown> = { format: 'json' };
const noBody: OperationContract<NoBody>['request'] = {};

@Controller()
class Routes {
  @Operation(declare('secret', 'administrators', noBody, anyJson))
  secret() {
    return 'text';
  }

  @Operation(declare('own', 'node', operations.backup.held.request, anyJson))
  own({ node }: NodeRequest) {
    return { node };
  }

  @Operation(declare('public', 'anybody', { buildSchema: (z) => z.object({ error: z.optional(z.string()) }) }, anyJson))
  open({ error }: { error?: string }) {
    if (error) throw new UserError(error);
  }

  @Post('undeclared')
  undeclared() {
    return 'text';
  }

  @Operation(declare('bytes', 'administrators', noBody, { format: 'bytes' }))
  bytes(@CallerSignal() signal: AbortSignal) {
    streaming = { stream: new PassThrough(), signal };
    streaming.stream.write('first');
    return streaming.stream;
  }
}

@Module({ controllers: [Routes], providers: [{ provide: LOGGER, useValue: silentLogger() }], exports: [LOGGER] })
class Root {}

describe("the supervisor's port", () => {
  const callers: Record<string, TlsOptions> = {};
  let application: INestApplication<Server>;
  let port: number;

  beforeAll(async () => {
    const [ca, foreignCa] = await Promise.all([createCa('own', Date.now()), createCa('foreign', Date.now())]);
    callers['anonymous'] = { ca: ca.certificatePem };
    for (const [name, signer, subject] of [
      ['administrator', ca, kubeletClientRequest()],
      ['stranger', foreignCa, kubeletClientRequest()],
      ['node', ca, nodeRequest('a', ['127.0.0.1'])],
    ] as const) {
      const { certificatePem: cert, keyPem: key } = await issueCertificate(signer, subject, Date.now());
      callers[name] = { ca: ca.certificatePem, cert, key };
    }
  });
  beforeEach(async () => {
    application = await createHttpsApplication({ module: Root, global: true }, () => callers['node']!, silentLogger());
    await application.listen(0, '127.0.0.1');
    ({ port } = application.getHttpServer().address() as AddressInfo);
  });
  afterEach(() => application.close());

  async function post(caller: string, path: string, body: unknown = {}) {
    const sent = request({ host: '127.0.0.1', port, path, method: 'POST', agent: false, ...callers[caller] });
    return ((await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage])[0];
  }

  const forbidden = { message: expect.stringContaining('needs the certificate') };
  const large = { padding: 'x'.repeat(17_000) };

  it.each([
    ['administrator', '/secret', 200, {}, 'text'],
    ['administrator', '/own', 200, { node: 'b' }, { node: 'b' }],
    ['administrator', '/public', 200, large, null],
    ['administrator', '/later', 404, {}, { message: 'this server does not know the request /later' }],
    ['node', '/own', 200, { node: 'a' }, { node: 'a' }],
    ['node', '/own', 403, { node: 'b' }, { message: 'the node a may only ask for itself' }],
    ['node', '/own', 403, null, { message: 'the node a may only ask for itself' }],
    ['node', '/secret', 403, { node: 'a' }, forbidden],
    ['stranger', '/secret', 403, {}, forbidden],
    ['anonymous', '/own', 403, {}, forbidden],
    ['anonymous', '/undeclared', 403, {}, forbidden],
    ['anonymous', '/public', 200, {}, null],
    ['anonymous', '/public', 400, { error: 'no token' }, { message: 'no token' }],
    ['anonymous', '/public', 400, large, { message: 'invalid request: it has more than 16384 bytes' }],
  ])('responds to the caller "%s" at %s with %i', async (caller, path, status, body, expected) => {
    const response = await post(caller, path, body);
    expect([response.statusCode, await json(response)]).toEqual([status, expected]);
  });

  it('never ends a response cleanly whose stream was destroyed', async () => {
    const response = await post('administrator', '/bytes');
    streaming.stream.destroy();
    await expect(text(response)).rejects.toThrow('aborted');
  });

  it('aborts the work of a caller that is gone', async () => {
    const response = await post('administrator', '/bytes');
    expect(streaming.signal.aborted).toBe(false);
    response.destroy();
    await once(streaming.signal, 'abort');
    expect(streaming.signal.reason).toBeInstanceOf(UserError);
  });

  it('closes with an open response and an unfinished handshake', async () => {
    const ended = text(await post('administrator', '/bytes')).catch(String);
    const dropped = once(connect(port, '127.0.0.1').resume(), 'close');
    await once(application.getHttpServer(), 'connection');
    const refusal = once(application.getHttpServer(), 'tlsClientError');
    await Promise.all([application.close(), dropped]);
    expect(await ended).toContain('aborted');
    expect(await refusal).toMatchObject([{ code: 'ECONNRESET' }, {}]);
  });
});
