import { FakeClock } from '#testing';
import { delay, pollUntil } from './clock';

describe('pollUntil', () => {
  const polling = { timeoutMs: 250, intervalMs: 100 };
  let clock: FakeClock;
  beforeEach(() => {
    clock = new FakeClock();
  });

  it('checks at once and after each interval, and resolves with the first result', async () => {
    const start = clock.monotonic();
    const times: number[] = [];
    const results = [undefined, false, 'found', 'later'] as const;
    const found = pollUntil(clock, polling, () => results[times.push(clock.monotonic() - start) - 1]);
    await clock.advance(1000);
    expect(await found).toBe('found');
    expect(times).toEqual([0, 100, 200]);
  });

  it.each([0, '', null])('takes %p as a result', async (value) => {
    expect(await pollUntil(clock, polling, () => value)).toBe(value);
  });

  it('checks a last time after the timeout, and then resolves to undefined', async () => {
    const check = jest.fn(() => false);
    const found = pollUntil(clock, polling, check);
    await clock.advance(1000);
    expect(await found).toBeUndefined();
    expect(check).toHaveBeenCalledTimes(4);
  });

  it.each([0, -5])('checks once if the timeout is %i', async (timeoutMs) => {
    const check = jest.fn(() => false);
    expect(await pollUntil(clock, { ...polling, timeoutMs }, check)).toBeUndefined();
    expect(check).toHaveBeenCalledTimes(1);
  });

  it.each([
    ['found', 'found'],
    [false, undefined],
  ])('lets a check that outlasts the timeout decide (%p)', async (result, expected) => {
    const check = jest.fn(() => delay(clock, 300).then(() => result));
    const found = pollUntil(clock, polling, check);
    await clock.advance(1000);
    expect(await found).toBe(expected);
    expect(check).toHaveBeenCalledTimes(1);
  });

  it('rejects with the error of a check', async () => {
    await expect(pollUntil(clock, polling, () => Promise.reject(new Error('broken')))).rejects.toThrow('broken');
  });

  it('rejects with the reason of the signal, and checks no more', async () => {
    const stopping = new AbortController();
    const check = jest.fn(() => false);
    const found = pollUntil(clock, { ...polling, signal: stopping.signal }, check);
    await clock.advance(50);
    stopping.abort(new Error('stopping'));
    await expect(found).rejects.toThrow('stopping');
    await clock.advance(1000);
    expect(check).toHaveBeenCalledTimes(1);
  });
});
