import { Console } from 'node:console';

export interface OutputOptions {
  readonly output?: 'json';
}

/** The only big integers are the IDs of the store, which are hexadecimal in the text output, too. */
export function printJson(value: unknown): void {
  const text = JSON.stringify(value, (_, one: unknown) => (typeof one === 'bigint' ? one.toString(16) : one), 2);
  process.stdout.write(`${text}\n`);
}

/** Sends all text for people to standard error from now on, so that standard output has only what `printJson` writes. */
export function reserveStandardOutput(): void {
  globalThis.console = new Console(process.stderr);
}
