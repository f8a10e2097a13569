import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

const CHECK_MS = 2500;
/** The share of time that the event loop of an idle cluster is at work. */
const IDLE_SHARE = 0.1;
const MAX_COLLECTIONS = 10;
/** The size of V8's space for new objects after it has shrunk. It grows to 32 MiB during the start. */
const SHRUNK_BYTES = 4 << 20;

/**
 * Collects the garbage of the start, so that the operating system gets about 30 MB back. In an idle cluster, V8 would not do it for
 * hours. Waits until the cluster is idle, because a collection blocks the process for a tenth of a second.
 */
export async function releaseStartupMemory(signal: AbortSignal): Promise<void> {
  // V8 shrinks the space for new objects only in a collection after some seconds in which few of them were created.
  for (let collections = 0; collections < MAX_COLLECTIONS && sizeOfNewSpace() > SHRUNK_BYTES;) {
    const start = performance.eventLoopUtilization();
    try {
      await sleep(CHECK_MS, undefined, { signal, ref: false });
    } catch {
      return; // Only the signal ends the wait early.
    }
    if (performance.eventLoopUtilization(start).utilization >= IDLE_SHARE) continue;
    collectGarbage();
    collections++;
  }
}

function sizeOfNewSpace(): number {
  return getHeapSpaceStatistics().find(({ space_name: name }) => name === 'new_space')?.space_size ?? 0;
}

/** Collects all garbage. */
export function collectGarbage(): void {
  // Node.js offers this function only behind a flag, which contexts read when they are created.
  setFlagsFromString('--expose-gc');
  const gc = runInNewContext('gc') as () => void;
  setFlagsFromString('--no-expose-gc');
  gc();
}
