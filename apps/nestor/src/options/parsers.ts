import { CommanderError, InvalidArgumentError } from 'commander';
import { durationMs as parseMs } from '#machinery';

/** A million days, which a `Date` can still add to the present. */
const MAX_MS = 86_400e9;

/** Parses the duration of any flag to whole milliseconds. A number without a unit means seconds. */
export function durationMs(text: string): number {
  const ms = parseMs(text) ?? (text.trim() === '' ? NaN : Number(text) * 1000);
  if (ms >= 0 && ms <= MAX_MS) return Math.ceil(ms);
  throw new InvalidArgumentError('must be a duration such as 90s, 1h30m or 7d, or a number of seconds.');
}

/** Parses a duration to whole seconds, rounded up. */
export function seconds(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Math.ceil(durationMs(text) / 1000);
    if (value < min || value > max) throw new InvalidArgumentError(`must be from ${min} to ${max} seconds.`);
    return value;
  };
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

export const repeated = (text: string, earlier: string[] = []): string[] => [...earlier, text];
export const list = (text: string, earlier: string[] = []): string[] => [...earlier, ...text.split(',')];

/** For commands whose exit code 1 means that they have found something. A wrong command line gets 2. */
export function exitOnUsageError({ exitCode, code, message }: CommanderError): never {
  throw new CommanderError(exitCode === 0 ? 0 : 2, code, message);
}
