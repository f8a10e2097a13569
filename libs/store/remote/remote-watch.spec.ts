import { once } from 'node:events';
import { Server, ServerCredentials, type ServerDuplexStream } from '@grpc/grpc-js';
import { etcdserverpb, watchService } from '#protocols/etcd';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { connectStore } from '../connect';
import { type KeyValueStore, type WatchBatch } from '../src/key-value-store';

type WatchStream = ServerDuplexStream<etcdserverpb.WatchRequest, etcdserverpb.WatchResponse>;

const KEEP_ALIVE_MS = 10_000;

let clock: FakeClock;
let server: Server;
let store: KeyValueStore;
let streams: AsyncIterator<WatchStream>;

/** Serves only watches, and never responds on its own: the tests write the responses. */
beforeEach(async () => {
  clock = new FakeClock();
  server = new Server();
  const opened: WatchStream[] = [];
  let wake: () => void = () => undefined;
  const watch = (stream: WatchStream): void => {
    stream.on('error', () => undefined);
    opened.push(stream);
    wake();
  };
  server.addService({ watch: watchService.watch }, { watch });
  streams = (async function* () {
    for (;;) {
      while (opened.length > 0) yield opened.shift()!;
      await new Promise<void>((resolve) => (wake = resolve));
    }
  })();
  const port = await new Promise<number>((resolve, reject) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (error, bound) =>
      error === null ? resolve(bound) : reject(error),
    ),
  );
  store = await connectStore({
    endpoints: [`http://127.0.0.1:${port}`],
    clock,
    random: () => 0,
    logger: silentLogger(),
    keepAliveMs: KEEP_ALIVE_MS,
  });
});
afterEach(async () => {
  await store.close();
  server.forceShutdown();
});

async function nextStream(): Promise<WatchStream> {
  return (await streams.next()).value as WatchStream;
}

const response = (part: Parameters<typeof etcdserverpb.WatchResponse.fromPartial>[0]): etcdserverpb.WatchResponse =>
  etcdserverpb.WatchResponse.fromPartial({ header: { clusterId: 1n, revision: 7n }, ...part });

it('keeps an idle watch on its stream although the server does not respond to progress requests', async () => {
  const batches: WatchBatch[] = [];
  let onBatch: () => void = () => undefined;
  store.watch(
    { key: 'a', startRevision: 8 },
    {
      onBatch: (batch) => {
        batches.push(batch);
        onBatch();
      },
      onEnd: () => undefined,
    },
  );
  const stream = await nextStream();
  const isReconnected = nextStream().then(() => true);
  const deliver = async (revision: bigint): Promise<void> => {
    const received = new Promise<void>((resolve) => (onBatch = resolve));
    const kv = { key: Buffer.from('a'), modRevision: revision };
    stream.write(response({ header: { clusterId: 1n, revision }, events: [{ kv }] }));
    expect(await Promise.race([received, isReconnected])).toBeUndefined();
  };
  stream.write(response({ created: true }));
  await deliver(8n);
  await clock.advance(60 * KEEP_ALIVE_MS);
  await deliver(9n);
  expect(batches.map(({ revision }) => revision)).toEqual([8, 9]);
});

it('opens another stream when the server does not respond to the request to create a watch', async () => {
  store.watch({ key: 'a', startRevision: 8 }, { onBatch: () => undefined, onEnd: () => undefined });
  const silent = await nextStream();
  const cancelled = once(silent, 'cancelled');
  await once(silent, 'data');
  await clock.advance(2 * KEEP_ALIVE_MS);
  await cancelled;
  await clock.advance(KEEP_ALIVE_MS);
  const [request] = (await once(await nextStream(), 'data')) as [etcdserverpb.WatchRequest];
  expect(request.requestUnion).toMatchObject({ $case: 'createRequest', createRequest: { startRevision: 8n } });
});
