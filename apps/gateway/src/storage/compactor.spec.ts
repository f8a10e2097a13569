import { createMemoryStore } from '#store';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { Compactor } from './compactor';

describe('Compactor', () => {
  it('removes history when it is between five and six minutes old', async () => {
    const clock = new FakeClock();
    const store = createMemoryStore({ clock, logger: silentLogger() });
    // They take turns, so that two gateways keep as much history as one.
    const compactors = [1, 2].map(() => new Compactor(store, clock, silentLogger()));
    for (const compactor of compactors) compactor.onApplicationBootstrap();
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
});
