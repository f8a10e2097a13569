import { type Steps } from '#machinery';
import { nextStep, runPaced } from './pacing';

afterEach(() => jest.restoreAllMocks());

it.each([
  [1, ['first', 'second', 'other']],
  [100, ['first', 'other', 'second']],
])('after a step of %d ms the order of work is %j', async (stepMs, expected) => {
  let now = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => now);
  const order: string[] = [];
  function* work(): Steps<void> {
    order.push('first');
    now += stepMs;
    yield;
    order.push('second');
  }
  await nextStep();
  const other = new Promise((resolve) => setImmediate(() => resolve(order.push('other'))));
  await Promise.all([runPaced(work()), other]);
  expect(order).toEqual(expected);
});
