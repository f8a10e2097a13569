import { type CacheEvent } from '../../core/cache/resource-cache';
import { WatchBacklogs } from './watch-backlogs';

test('counts shared events once, and terminates only the watcher that is furthest behind', () => {
  const backlogs = new WatchBacklogs(10_000);
  const [fast, slow] = [{ terminate: jest.fn() }, { terminate: jest.fn() }];
  const publish = (bytes: number): void => {
    const batch = [{ object: { value: new Uint8Array(bytes) } } as CacheEvent];
    for (const watcher of [slow, fast]) backlogs.push(watcher, batch);
  };
  publish(6000);
  publish(3000);
  backlogs.release(fast, 1);
  expect(slow.terminate).not.toHaveBeenCalled();
  publish(3000);
  expect(slow.terminate).toHaveBeenCalledTimes(1);
  expect([backlogs.bytesOf(fast), backlogs.bytesOf(slow)]).toEqual([6000, 0]);
});
