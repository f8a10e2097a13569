import { once } from 'node:events';
import { createServer, get, type IncomingMessage } from 'node:http';
import { type AddressInfo } from 'node:net';
import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type WatchResult, type WatchSink } from '../../core/request/api-result';
import { streamWatch } from './watch-response';

const options = { accept: undefined, pretty: false, includeObject: '', nowMs: 0 };
const form = { encoding: 'json', as: '', version: 'v1' } as const;

/** Serves one watch over HTTP. `start` gets the sink of its events. */
async function watch(
  start: (sink: WatchSink) => void,
): Promise<{ response: IncomingMessage; ended: Promise<void>; stop: () => void }> {
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  const server = createServer((_request, response) => {
    response.writeHead(200);
    response.flushHeaders();
    const result = { type: 'watch', start: (sink: WatchSink) => (start(sink), () => undefined) };
    streamWatch(response, result as unknown as WatchResult, form, options, end);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const request = get({ host: '127.0.0.1', port: (server.address() as AddressInfo).port, agent: false });
  request.on('error', () => undefined);
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  return {
    response,
    ended,
    stop: () => {
      server.closeAllConnections();
      server.close();
    },
  };
}

const event = (name: string, bytes = 0) =>
  ({ type: 'ADDED', object: { kind: 'ConfigMap', metadata: { name }, data: { key: 'ä'.repeat(bytes / 2) } } }) as const;

test('sends the initial state and later events as lines', async () => {
  const { response, ended, stop } = await watch((sink) => {
    sink.send(event('initial'));
    setImmediate(() => {
      sink.send(event('first', 100));
      sink.send(event('second'));
      sink.end();
    });
  });
  const lines = (await text(response)).split('\n');
  expect(lines.pop()).toBe('');
  expect(lines.map((line) => JSON.parse(line) as unknown)).toEqual([
    event('initial'),
    event('first', 100),
    event('second'),
  ]);
  await ended;
  stop();
});

test('sends a state of any size to a client that reads, if the sender waits for it', async () => {
  const sendState = async (sink: WatchSink): Promise<void> => {
    for (let count = 0; count < 20; count++) {
      sink.send(event('initial', 1 << 20));
      await sink.drained?.();
    }
    sink.end();
  };
  const { response, stop } = await watch((sink) => void sendState(sink));
  expect((await text(response)).split('\n')).toHaveLength(21);
  stop();
});

test('does not start for a client that has disconnected', () => {
  const response = new PassThrough().destroy();
  const start = jest.fn(() => () => undefined);
  const end = jest.fn();
  streamWatch(response, { type: 'watch', start } as unknown as WatchResult, form, options, end);
  expect(start).not.toHaveBeenCalled();
  expect(end).toHaveBeenCalledTimes(1);
});
