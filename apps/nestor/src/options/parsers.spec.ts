import { durationMs, seconds } from './parsers';

it.each(Object.entries({ '0': 0, '30': 30_000, '1h30m': 5_400_000, '7d': 604_800_000, '1.5s': 1500, '1ns': 1 }))(
  'reads the duration %s',
  (text, ms) => expect(durationMs(text)).toBe(ms),
);

it.each(['', '-1', '-1s', '1h30', '2w', 'Infinity', '9999999999d'])('refuses the duration "%s"', (text) => {
  expect(() => durationMs(text)).toThrow('must be a duration');
});

it('checks the bounds of a duration in seconds', () => {
  expect(['2m', '120', '500ms'].map(seconds(1, 120))).toEqual([120, 120, 1]);
  for (const text of ['0', '2m1s']) expect(() => seconds(1, 120)(text)).toThrow('from 1 to 120 seconds');
});
