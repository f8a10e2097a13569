import { formatMoment, formatSpan } from './format-times';

it.each([
  [12, 12, '12 ms'],
  [0, 40, '≤ 40 ms'],
  [0, 420, '≤ 0.5 s'],
  [1234, 1234, '1.2 s'],
  [4150, 5149, '4.1–5.2 s'],
  [200_400, 201_399, '201 s'],
  [5000, 86_400_000, '≤ 24.0 h'],
])('writes a duration from %d to %d ms as %s', (minMs, maxMs, text) => {
  expect(formatSpan({ minMs, maxMs })).toBe(text);
});

it('shows milliseconds of a time only if they are known', () => {
  const earliest = new Date(2027, 0, 4, 12, 30, 5, 40).getTime();
  expect(formatMoment({ earliest, latest: earliest })).toBe('12:30:05.040');
  expect(formatMoment({ earliest, latest: earliest + 500 })).toBe('12:30:05');
  expect(formatMoment({ earliest, latest: earliest + 5000 })).toBe('~12:30:05');
  expect(formatMoment({ earliest, latest: earliest, clockErrorMs: 700 })).toBe('~12:30:05');
});
