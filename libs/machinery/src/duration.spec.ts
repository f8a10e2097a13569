import { durationMs, formatDuration, parseDuration } from './duration';

test.each([
  ['1m0s', 60_000],
  ['15.5s', 15_500],
  ['1h30m', 5_400_000],
  ['500ms', 500],
  ['2d', 172_800_000],
  ['100us', 0.1],
  ['0', 0],
  ['-1s', undefined],
  ['10', undefined],
  ['', undefined],
])('reads %j as %s ms', (text, expected) => {
  expect(durationMs(text)).toBe(expected);
});

test.each([
  ['-1.5h', { nanos: -5_400_000_000_000n }],
  ['.5s1.ns', { nanos: 500_000_001n }],
  ['.s', { error: 'invalid duration ".s"' }],
  ['1h30', { error: 'missing unit in duration "1h30"' }],
  ['2d', { error: 'unknown unit "d" in duration "2d"' }],
])('parses %j as Go does', (text, expected) => {
  expect(parseDuration(text)).toEqual(expected);
});

test.each([
  [0, '0s'],
  [249.6, '250ms'],
  [10_000, '10s'],
  [60_250, '1m0.25s'],
  [3_600_000, '1h0m0s'],
])('formats %d ms as %s', (ms, expected) => {
  expect(formatDuration(ms)).toBe(expected);
});
