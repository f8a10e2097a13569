import { forecast } from './forecast';

const hourly = (hours: number, usedAt: (hour: number) => number) =>
  Array.from({ length: hours + 1 }, (_, hour) => ({ time: Date.UTC(2026, 0, 1, hour), usedBytes: usedAt(hour) }));

describe('the forecast for a disk', () => {
  it('extrapolates steady growth', () => {
    const samples = hourly(24, (hour) => 10 * hour);
    expect(forecast(samples, 720)).toEqual({ growthBytesPerDay: 240, fullAt: '2026-01-04T00:00:00Z' });
  });

  it('is absent in the first hour', () => {
    const samples = [0, 3_000_000].map((time) => ({ time, usedBytes: time }));
    expect(forecast(samples, 1e7)).toEqual({});
  });

  it.each([0, -1, 1])('has no date for a growth of %d bytes an hour on a large disk', (rate) => {
    const samples = hourly(48, (hour) => 500 + rate * hour);
    expect(forecast(samples, 1e6)).toEqual({ growthBytesPerDay: 24 * rate });
  });

  it('sees growth after a cleanup, and before a quiet day', () => {
    const cleaned = hourly(96, (hour) => (hour < 48 ? 9000 : 10 * hour));
    const quiet = hourly(96, (hour) => 10 * Math.min(hour, 72));
    expect(forecast(cleaned, 10_000).growthBytesPerDay).toBe(240);
    expect(forecast(quiet, 10_000).growthBytesPerDay).toBeGreaterThan(180);
  });
});
