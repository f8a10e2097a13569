import { systemClock } from '#machinery';
import { createMemoryStore, type KeyValueStore, type WatchBatch } from '#store';
import { Registry, silentLogger } from '#telemetry';
import { createStoreServer, type RunningStoreServer } from '../../../apps/store';
import { eventually } from '../../tools/eventually';
import { connect } from './connect';
import { TcpProxy } from './tcp-proxy';

let backingStore: KeyValueStore;
let server: RunningStoreServer;
let proxy: TcpProxy;

beforeEach(async () => {
  backingStore = createMemoryStore({ clock: systemClock });
  server = await createStoreServer(
    { host: '127.0.0.1', port: 0 },
    { store: backingStore, clock: systemClock, logger: silentLogger(), metrics: new Registry() },
  );
  proxy = await TcpProxy.start(server.address);
});
afterEach(async () => {
  await proxy.stop();
  await server.stop();
  await backingStore.close();
});

it('reconnects an idle watch when its connection no longer carries data', async () => {
  const store = await connect([`http://127.0.0.1:${proxy.port}`], { keepAliveMs: 1_000 });
  try {
    const batches: WatchBatch[] = [];
    store.watch({ key: 'a' }, { onBatch: (batch) => batches.push(batch), onEnd: () => undefined });
    await store.put({ key: 'a', value: Buffer.from('1') });
    await eventually(() => expect(batches).toHaveLength(1));
    proxy.silence();
    // Nothing but HTTP/2 pings can detect this: the watch is the client's only call.
    await backingStore.put({ key: 'a', value: Buffer.from('2') });
    await eventually(() => expect(batches).toHaveLength(2), 15_000);
  } finally {
    await store.close();
  }
});
