import { setTimeout as wait } from 'node:timers/promises';

const SHORTEST_PAUSE_MS = 50;
const USUAL_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 2000;
/** Triples all time limits in CI, where many tests run at the same time. */
const PATIENCE = process.env['CI'] === undefined ? 1 : 3;

/**
 * Repeats an assertion until it passes. After `timeoutMs`, rejects with its last failure.
 *
 * Many assertions run kubectl, which would keep a processor busy. So pauses grow to a tenth of the time that has passed,
 * and are longer after slow attempts.
 */
export async function eventually<T>(assertion: () => Promise<T> | T, timeoutMs = 20_000): Promise<T> {
  const start = performance.now();
  for (;;) {
    const attemptStart = performance.now();
    try {
      return await assertion();
    } catch (error) {
      const passed = performance.now() - start;
      if (passed >= timeoutMs * PATIENCE) throw error;
      const pauseMs = Math.max(USUAL_PAUSE_MS, 2 * (performance.now() - attemptStart));
      await wait(Math.min(Math.max(SHORTEST_PAUSE_MS, passed / 10), pauseMs, LONGEST_PAUSE_MS));
    }
  }
}
