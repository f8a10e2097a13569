import { KeyedMutex, Semaphore } from './semaphore';

/** A task that the test completes. */
function held(): { work: () => Promise<string>; end: () => void; fail: () => void; started: () => boolean } {
  let isStarted = false;
  let settle: { resolve: (value: string) => void; reject: (error: Error) => void } | undefined;
  const work = (): Promise<string> => {
    isStarted = true;
    return new Promise((resolve, reject) => (settle = { resolve, reject }));
  };
  return {
    work,
    end: () => settle?.resolve('done'),
    fail: () => settle?.reject(new Error('failed')),
    started: () => isStarted,
  };
}

describe('Semaphore', () => {
  it('limits concurrency, and starts waiting tasks in order when one succeeds or fails', async () => {
    const semaphore = new Semaphore(2);
    const all = Array.from({ length: 4 }, held);
    const results = all.map(({ work }) => semaphore.run(work));
    const started = (): boolean[] => all.map((one) => one.started());
    expect(started()).toEqual([true, true, false, false]);
    all[1]?.fail();
    await expect(results[1]).rejects.toThrow('failed');
    expect(started()).toEqual([true, true, true, false]);
    all[0]?.end();
    await expect(results[0]).resolves.toBe('done');
    expect(started()).toEqual([true, true, true, true]);
    all[2]?.end();
    all[3]?.end();
    await Promise.all([results[2], results[3]]);
    const later = held();
    void semaphore.run(later.work);
    expect(later.started()).toBe(true);
    later.end();
  });
});

describe('KeyedMutex', () => {
  it('runs tasks with the same key in order, and others concurrently', async () => {
    const semaphore = new KeyedMutex();
    const [first, second, other] = [held(), held(), held()];
    const results = [semaphore.run('a', first.work), semaphore.run('a', second.work), semaphore.run('b', other.work)];
    expect([first, second, other].map((one) => one.started())).toEqual([true, false, true]);
    first.fail();
    await expect(results[0]).rejects.toThrow('failed');
    expect(second.started()).toBe(true);
    second.end();
    other.end();
    await expect(Promise.all(results.slice(1))).resolves.toEqual(['done', 'done']);
  });
});
