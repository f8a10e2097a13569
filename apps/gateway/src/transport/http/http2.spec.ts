import { once } from 'node:events';
import { type ClientHttp2Stream, constants, type SecureClientSessionOptions } from 'node:http2';
import { createInterface } from 'node:readline';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { systemClock } from '#machinery';
import { issueCertificate, kubeletClientRequest } from '#pki';
import { FakeClock } from '#testing';
import { anonymous, Authenticator } from '../../auth/authn/authenticator';
import { maximumRequestMs } from '../../core/request/request-timeout';
import { configMap, configMaps, type Harness, startHarness } from '../../testing/harness';
import { Http2Client, responseOf } from '../../testing/http2-client';
import { maximumBodyBytes } from './body-reader';
import { maximumStreams } from './http2-sessions';

const reviews = '/apis/authentication.k8s.io/v1/selfsubjectreviews';
const largeValue = 'x'.repeat(1_000_000);

describe('HTTP/2', () => {
  let harness: Harness;
  let clients: Http2Client[] = [];

  const connect = (options?: SecureClientSessionOptions): Http2Client => {
    const client = new Http2Client(harness, options);
    clients.push(client);
    return client;
  };
  const watch = async (client: Http2Client, name: string): Promise<ClientHttp2Stream> => {
    const stream = client.open('GET', `${configMaps}?watch=1&fieldSelector=metadata.name=${name}`);
    await once(stream, 'response');
    return stream;
  };
  /** The gateway counts a request when it has ended. */
  const endedWatches = async (): Promise<number> => {
    const { text } = await harness.call('GET', '/metrics');
    const lines = text.split('\n').filter((line) => /^apiserver_request_total.*verb="WATCH"/.test(line));
    return lines.reduce((sum, line) => sum + Number(line.split(' ')[1]), 0);
  };

  const untilWatchesHaveEnded = async (count: number): Promise<void> => {
    let ended = await endedWatches();
    while (ended < count) ended = await endedWatches();
    expect(ended).toBe(count);
  };

  beforeAll(async () => {
    harness = await startHarness();
  });
  afterEach(() => {
    jest.restoreAllMocks();
    for (const { session } of clients) session.destroy();
    clients = [];
  });
  afterAll(() => harness.stop());

  it('reads bodies with and without a length', async () => {
    const client = connect();
    const body = configMap('with-length');
    const length = { 'content-length': JSON.stringify(body).length };
    expect(await client.call('POST', configMaps, body, length)).toMatchObject({ status: 201 });
    const large = { metadata: { name: 'without-length' }, data: { largeValue } };
    expect((await client.call('POST', configMaps, large)).text).toContain(largeValue);
  });

  it('sends the same list as HTTP/1.1, also compressed', async () => {
    await harness.call('POST', configMaps, { body: { metadata: { name: 'listed' }, data: { largeValue } } });
    const { items } = (await harness.call('GET', configMaps)).body as { items: object[] };
    const client = connect();
    expect(JSON.parse((await client.call('GET', configMaps)).text)).toMatchObject({ items });
    const compressed = await buffer(client.open('GET', configMaps, { 'accept-encoding': 'gzip' }));
    expect(JSON.parse(String(gunzipSync(compressed)))).toMatchObject({ items });
  });

  it('responds to HEAD without a body, and to an unknown method with 400', async () => {
    const client = connect();
    expect(await client.call('HEAD', '/livez')).toMatchObject({ text: '', headers: { 'content-length': '2' } });
    expect(await client.call('FETCH', '/livez')).toMatchObject({ status: 400 });
  });

  it('asks for a body that the client holds back', async () => {
    const stream = connect().open('POST', configMaps, { expect: '100-continue' });
    await once(stream, 'continue');
    expect(await responseOf(stream.end(JSON.stringify(configMap('expected'))))).toMatchObject({ status: 201 });
  });

  it('rejects a body that is too large, ends its stream and keeps the connection', async () => {
    const client = connect();
    const stream = client.open('POST', configMaps, { 'content-length': maximumBodyBytes + 1 }).resume();
    expect(await once(stream, 'response')).toMatchObject([{ ':status': 413 }, expect.anything(), expect.anything()]);
    await once(stream, 'aborted');
    expect(await client.call('GET', '/livez')).toMatchObject({ status: 200 });
  });

  it('does not take a cancelled upload for a whole body', async () => {
    const client = connect();
    const stream = client.open('POST', configMaps).on('error', () => undefined);
    stream.write(JSON.stringify(configMap('cancelled')));
    await client.call('GET', '/livez');
    stream.destroy(new Error('cancelled'));
    expect(await client.call('POST', configMaps, configMap('cancelled'))).toMatchObject({ status: 201 });
  });

  it.each(['NGHTTP2_CANCEL', 'NGHTTP2_NO_ERROR'] as const)('ends a watch that is reset with %s', async (code) => {
    const client = connect();
    const before = await endedWatches();
    const [reset, kept] = await Promise.all([watch(client, code), watch(client, `after-${constants[code]}`)]);
    reset.close(constants[code]);
    await untilWatchesHaveEnded(before + 1);
    await client.call('POST', configMaps, configMap(`after-${constants[code]}`));
    expect(String(await once(kept, 'data'))).toContain('ADDED');
    client.session.destroy();
    await untilWatchesHaveEnded(before + 2);
  });

  it('refuses no request of a client that keeps all its streams busy', async () => {
    const client = connect();
    await once(client.session, 'remoteSettings');
    const calls = Array.from({ length: 2 * maximumStreams }, () => [
      client.call('GET', '/livez'),
      client.call('POST', '/version', {}),
    ]);
    const statuses = (await Promise.all(calls.flat())).map(({ status }) => status);
    expect(new Set(statuses)).toEqual(new Set([200, 405]));
  });

  it('sends a burst to a watcher that reads, and cleanly ends only the watch that is not read', async () => {
    const client = connect();
    const names = Array.from({ length: 20 }, (_, index) => `burst-${10 + index}`);
    for (const name of names)
      await client.call('POST', configMaps, { metadata: { name, labels: { burst: 'yes' } }, data: { largeValue } });
    const burst = `${configMaps}?labelSelector=burst`;
    const revision = /"resourceVersion":"(\d+)"/.exec((await harness.call('GET', `${burst}&limit=1`)).text)?.[1];
    const clock = new FakeClock();
    const setTimer = systemClock.setTimer.bind(systemClock);
    jest
      .spyOn(systemClock, 'setTimer')
      .mockImplementation((ms, callback) => (ms === 1000 ? clock.setTimer(ms, callback) : setTimer(ms, callback)));
    const open = async (query: string): Promise<ClientHttp2Stream> => {
      const stream = client.open('GET', `${burst}&watch=1${query}`);
      await once(stream, 'response');
      return stream;
    };
    const read = async (stream: ClientHttp2Stream): Promise<unknown[]> => {
      const received: unknown[] = [];
      for await (const line of createInterface(stream)) {
        const { object } = JSON.parse(line) as { object: { code?: number; metadata: { name: string } } };
        if (received.push(object.code ?? object.metadata.name) === names.length) break;
      }
      return received;
    };
    const [fast, slow, slowWithState] = await Promise.all([
      open(`&resourceVersion=${revision}`),
      open(`&resourceVersion=${revision}`),
      open(''),
    ]);
    await harness.call('DELETE', burst);
    expect(await read(fast)).toEqual(names);
    await clock.advance(5000);
    expect(await read(slow)).toEqual([names[0]]);
    expect(await read(slowWithState)).toEqual([names[0], 410]);
    expect((await harness.call('GET', '/metrics')).text).toContain(
      'apiserver_terminated_watchers_total{group="",resource="configmaps"} 2',
    );
  });

  it('aborts a large response that the client does not read within a minute', async () => {
    await harness.call('POST', configMaps, { body: { metadata: { name: 'unread' }, data: { largeValue } } });
    const clock = new FakeClock();
    jest.spyOn(systemClock, 'setTimer').mockImplementation((ms, callback) => clock.setTimer(ms, callback));
    const stream = connect().open('GET', `${configMaps}/unread`);
    await once(stream, 'response');
    const failed = once(stream, 'error');
    await clock.advance(maximumRequestMs);
    expect(await failed).toMatchObject([{ message: expect.stringContaining('NGHTTP2_INTERNAL_ERROR') }]);
  });

  it.each([
    ['no credentials', '', 403],
    ['an invalid token', 'Bearer wrong', 401],
  ])('responds to all requests of a connection with %s', async (_name, authorization, status) => {
    const client = connect();
    const call = async () => (await client.call('GET', configMaps, undefined, { authorization })).status;
    expect([await call(), ...(await Promise.all([call(), call(), call()]))]).toEqual([status, status, status, status]);
  });

  it('closes the connection of a client without credentials that cancels a request', async () => {
    let authenticate = (): void => undefined;
    const verifying = new Promise<void>((resolve) => {
      jest.spyOn(Authenticator.prototype, 'authenticate').mockImplementationOnce(() => {
        resolve();
        return new Promise((accept) => (authenticate = () => accept(anonymous)));
      });
    });
    const client = connect();
    const stream = client.open('GET', configMaps);
    await verifying;
    stream.close(constants.NGHTTP2_CANCEL);
    await once(stream.resume(), 'close');
    await client.call('GET', '/livez');
    authenticate();
    expect((await once(client.session, 'goaway'))[0]).toBe(constants.NGHTTP2_NO_ERROR);
  });

  it('accepts a client certificate until it expires', async () => {
    const pair = await issueCertificate(harness.ca, kubeletClientRequest(), Date.now());
    const client = connect({ cert: pair.certificatePem, key: pair.keyPem });
    const review = () => client.call('POST', reviews, {}, { authorization: '' });
    expect((await review()).text).toContain(kubeletClientRequest().commonName);
    jest.spyOn(Date, 'now').mockReturnValue(Date.parse('2200-01-01'));
    expect((await review()).text).toContain('system:anonymous');
  });

  it('sends GOAWAY on stop, ends watches and finishes pending requests', async () => {
    const own = await startHarness();
    const client = new Http2Client(own);
    const upload = client.open('POST', configMaps);
    const watched = buffer(await watch(client, 'none'));
    const stopped = own.stop();
    await once(client.session, 'goaway');
    expect(await watched).toHaveLength(0);
    expect(await responseOf(upload.end(JSON.stringify(configMap('last'))))).toMatchObject({ status: 201 });
    await stopped;
  });
});
