import { onStopSignal, REPEATED_SIGNAL_MS } from './stop-signals';

afterEach(() => jest.useRealTimers());

it('counts a forwarded Ctrl-C once, and leaves a later one to the system', () => {
  jest.useFakeTimers();
  const handlers = () => process.listenerCount('SIGINT') + process.listenerCount('SIGTERM');
  const before = handlers();
  const stop = jest.fn();
  const remove = onStopSignal(stop);
  process.emit('SIGINT', 'SIGINT');
  process.emit('SIGINT', 'SIGINT');
  expect([stop.mock.calls.length, handlers()]).toEqual([1, before + 2]);
  jest.advanceTimersByTime(REPEATED_SIGNAL_MS);
  expect(handlers()).toBe(before + 1);
  remove();
  expect(handlers()).toBe(before);
});
