import { InvalidArgumentError } from 'commander';

export function durationMs(text: string): number {
  const [, amount, unit = 'h'] = /^(\d{1,6})([smhd]?)$/.exec(text) ?? [];
  const units: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
  if (amount === undefined || (amount !== '0' && !/[smhd]$/.test(text))) {
    throw new InvalidArgumentError('must be a duration such as 30m, 24h or 7d, or 0.');
  }
  return Number(amount) * (units[unit] ?? 0);
}

export function integer(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!Number.isInteger(value) || value < min || value > max) {
      throw new InvalidArgumentError(`must be a whole number from ${min} to ${max}.`);
    }
    return value;
  };
}
