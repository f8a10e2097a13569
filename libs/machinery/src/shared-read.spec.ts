import { FakeClock } from '#testing';
import { SharedRead } from './shared-read';

describe('a shared read', () => {
  it('runs once for all callers until its result is old, or expired', async () => {
    const clock = new FakeClock();
    let reads = 0;
    const shared = new SharedRead(1_000, () => Promise.resolve(++reads), clock);
    expect(await Promise.all([shared.get(), shared.get()])).toEqual([1, 1]);
    await clock.advance(999);
    expect(await shared.get()).toBe(1);
    await clock.advance(1);
    const running = shared.get();
    shared.expire();
    expect([await running, await shared.get()]).toEqual([2, 3]);
  });

  it('tries again after an error', async () => {
    const shared = new SharedRead(0, jest.fn().mockRejectedValueOnce(new Error('down')).mockResolvedValue('up'));
    await expect(shared.get()).rejects.toThrow('down');
    expect(await shared.get()).toBe('up');
  });
});
