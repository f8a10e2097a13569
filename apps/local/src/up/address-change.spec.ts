import { FakeClock } from '#testing';
import { nextAddress } from './address-change';

it.each<[string, boolean, string[][], string | undefined]>([
  ['moves when the address is replaced', false, [[], ['10.0.0.2']], '10.0.0.2'],
  ['moves to loopback while the machine is offline', false, [[]], '127.0.0.1'],
  ['stays when the address comes back soon', false, [[], [], ['10.0.0.1']], undefined],
  ['stays when an address is added', false, [['10.0.0.2', '10.0.0.1']], undefined],
  ['leaves a stopgap for a better address', true, [['10.0.0.2', '10.0.0.1']], '10.0.0.2'],
])('%s', async (_, isReplacement, history, expected) => {
  const clock = new FakeClock();
  const stopping = new AbortController();
  const addresses = (): string[] => (history.length > 1 ? history.shift() : history[0]) ?? [];
  const next = nextAddress({ current: '10.0.0.1', isReplacement, addresses, clock, signal: stopping.signal });
  await clock.advance(60_000);
  stopping.abort();
  expect(await next).toBe(expected);
});
