import { signalNumber } from './stop-signal';

test.each([
  ['SIGTERM', 15],
  ['quit', 3],
  ['37', 37],
  ['SIGRTMIN', 34],
  ['SIGRTMIN+3', 37],
  ['RTMAX-1', 63],
  ['SIGRTMAX+1', undefined],
  ['0', undefined],
  ['65', undefined],
  ['SIGNONE', undefined],
])('the signal %s has the number %s', (text, number) => {
  expect(signalNumber(text)).toBe(number);
});
