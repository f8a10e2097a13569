import { readdir, rm, stat, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isProcessRunning } from '#host';

const MAX_PAUSE_MS = 40;
/** An older claim was left by a crash, and its process ID may have been reused. */
const STALE_MS = 600_000;

/**
 * A mutex between processes that needs only files. Each process writes the claim `<prefix>.<pid>`, and has the mutex if it then sees no
 * claim of another running process. Otherwise it withdraws and tries again, so the order is not that of arrival.
 */
export async function withFileMutex<T>(prefix: string, work: () => Promise<T>): Promise<T> {
  const claim = `${prefix}.${process.pid}`;
  for (;;) {
    try {
      await writeFile(claim, '');
      if (!(await hasOtherClaim(prefix))) return await work();
    } finally {
      await rm(claim, { force: true });
    }
    await sleep(Math.random() * MAX_PAUSE_MS);
  }
}

async function hasOtherClaim(prefix: string): Promise<boolean> {
  for (const name of await readdir(dirname(prefix))) {
    if (!name.startsWith(`${basename(prefix)}.`)) continue;
    const pid = Number(name.slice(basename(prefix).length + 1));
    if (pid === process.pid || !isProcessRunning(pid)) continue;
    // The claim may have been withdrawn since.
    const claim = await stat(join(dirname(prefix), name)).catch(() => undefined);
    if (claim !== undefined && Date.now() - claim.mtimeMs < STALE_MS) return true;
  }
  return false;
}
