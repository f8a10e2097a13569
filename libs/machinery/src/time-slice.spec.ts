import { systemClock } from './clock';
import { inTimeSlice } from './time-slice';

it('starts work in order, and leaves what exceeds the slice to later turns of the event loop', async () => {
  let now = 0;
  const clock = { ...systemClock, monotonic: () => now };
  const started: number[] = [];
  const results = [1, 2, 3, 4, 5].map((number) =>
    inTimeSlice(clock, async () => {
      now += 6;
      return started.push(number);
    }),
  );
  expect(started).toEqual([1, 2]);
  await new Promise(setImmediate);
  expect(started).toEqual([1, 2, 3, 4]);
  expect(await Promise.all(results)).toEqual([1, 2, 3, 4, 5]);
});
