import { createMemoryStore } from '#store';
import { silentLogger } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { Compactor } from './compactor';

describe('Compactor', () => {
  it('removes history when it is between five and six minutes old', async () => {
    const clock = new FakeClock();
    const store = createMemoryStore({ clock, logger: silentLogger() });
    // They take turns, so that two gateways keep as much history as one.
    const compactors = [1, 2].map(() => new Compactor(store, clock, silentLogger(), {}));
    for (const compactor of compactors) compactor.onApplicationBootstrap();
    await settle();
    await clock.advance(90_000);
    const { revision } = await store.put({ key: 'a', value: Buffer.from('1') });
    await store.put({ key: 'a', value: Buffer.from('2') });
    const readable = (): Promise<boolean> =>
      store.range({ key: 'a', revision }).then(
        () => true,
        () => false,
      );
    await clock.advance(5 * 60_000);
    expect(await readable()).toBe(true);
    await clock.advance(60_000);
    expect(await readable()).toBe(false);
    for (const compactor of compactors) compactor.onApplicationShutdown();
    await store.close();
    expect(clock.pending).toBe(0);
  });

  it('removes history although the gateway restarts after each round', async () => {
    const clock = new FakeClock();
    const store = createMemoryStore({ clock, logger: silentLogger() });
    const revisions: number[] = [];
    for (let minute = 0; minute < 12; minute++) {
      revisions.push((await store.put({ key: 'a', value: Buffer.from('1') })).revision);
      const compactor = new Compactor(store, clock, silentLogger(), {});
      compactor.onApplicationBootstrap();
      await settle();
      await clock.advance(61_000);
      compactor.onApplicationShutdown();
    }
    await expect(store.range({ key: 'a', revision: revisions.at(-6) })).rejects.toMatchObject({ code: 'compacted' });
    await expect(store.range({ key: 'a', revision: revisions.at(-5) })).resolves.toMatchObject({ count: 1 });
    await store.close();
  });
});
