import { setImmediate as nextTurn } from 'node:timers/promises';
import { delay, systemClock as clock } from '#machinery';
import { connectStore, createMemoryStore } from '#store';
import { Registry, silentLogger } from '#telemetry';
import { createStoreServer } from '../../../apps/store';

const logger = silentLogger();
const key = 'counter';

describe('a client whose only store member restarts', () => {
  let stop: () => Promise<unknown>;
  afterEach(() => stop());

  async function connect(limits: { restartMs: number; requestTimeoutMs?: number }) {
    const store = createMemoryStore({ clock, logger });
    const listen = (port: number) =>
      createStoreServer({ host: '127.0.0.1', port }, { store, clock, logger, metrics: new Registry() });
    let server = await listen(0);
    const port = Number(server.address.split(':').at(-1));
    const endpoints = [`http://127.0.0.1:${port}`];
    const client = await connectStore({ endpoints, clock, logger, random: Math.random, ...limits });
    stop = () =>
      client
        .close()
        .then(() => server.stop())
        .then(() => store.close());
    const put = () => client.put({ key, value: Buffer.alloc(1) });
    const restart = async (whileDown: () => Promise<unknown>) => {
      await server.stop();
      await whileDown().finally(async () => (server = await listen(port)));
    };
    await put();
    return { store, put, restart };
  }

  it('applies each write once, also one that crosses the stop', async () => {
    const { store, put, restart } = await connect({ restartMs: 20_000 });
    let count = 1;
    for (let round = 0; round < 5; round++) {
      const pending: Promise<unknown>[] = [];
      for (let turn = 0; turn < 20; turn++) {
        pending.push(put());
        if (turn === round) pending.push(restart(() => delay(clock, 100)));
        void Promise.allSettled(pending);
        count++;
        await nextTurn();
      }
      expect((await Promise.allSettled(pending)).filter(({ status }) => status === 'rejected')).toEqual([]);
    }
    expect((await store.range({ key })).kvs[0]?.version).toBe(count);
  });

  it('waits beyond the limit of a request', async () => {
    const { put, restart } = await connect({ restartMs: 20_000, requestTimeoutMs: 2_000 });
    let write: Promise<unknown> | undefined;
    await restart(() => {
      write = Promise.allSettled([put()]);
      return delay(clock, 2_500);
    });
    expect(await write).toMatchObject([{ status: 'fulfilled' }]);
  });

  it('gives up if the member stays down', async () => {
    const { put, restart } = await connect({ restartMs: 200, requestTimeoutMs: 2_000 });
    await restart(() => expect(put()).rejects.toMatchObject({ code: 'unavailable' }));
  });
});
