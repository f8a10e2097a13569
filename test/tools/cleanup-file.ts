// A suite that is interrupted or killed runs no `afterAll`. So it writes down how to remove its clusters, and the test runner does that.
import { appendFileSync, existsSync, readFileSync } from 'node:fs';

export interface Cleanup {
  /** The data directory. The command runs only if it exists. */
  readonly directory: string;
  /** Has kubectl's cache. */
  readonly cacheDirectory: string;
  readonly command: readonly string[];
  readonly env: Readonly<Record<string, string | undefined>>;
}

/** Does nothing outside of the test runner. */
export function addCleanup(cleanup: Cleanup): void {
  const file = process.env['NESTOR_TEST_CLEANUP'];
  if (file !== undefined) appendFileSync(file, `${JSON.stringify(cleanup)}\n`);
}

export function readCleanups(file: string): Cleanup[] {
  const lines = existsSync(file) ? readFileSync(file, 'utf8').trimEnd().split('\n') : [];
  return lines.map((line) => JSON.parse(line) as Cleanup);
}
