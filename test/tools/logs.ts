import { errorMessage } from '#machinery';

/** The last lines of a log, below a heading. */
export function logTail(heading: string, log: string, lines: number): string {
  return [`── ${heading}`, ...log.trimEnd().split('\n').slice(-lines)].join('\n');
}

export function errorWithLogs(cause: unknown, logs: string): Error {
  return new Error(`${errorMessage(cause)}\n${logs}`, { cause });
}
