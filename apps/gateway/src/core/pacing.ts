import { setImmediate, setTimeout } from 'node:timers/promises';
import { type Steps } from '#machinery';

/** Work on a body or an object of this size can take tens of milliseconds, if it consists of small values. */
export const largeBytes = 32 * 1024;
/** After shorter steps one iteration of the event loop is enough for other requests. */
const shortStepMs = 5;
const longStepMs = 20;
const longestPauseMs = 50;

let last: Promise<void> = Promise.resolve();

/**
 * Call this before each step of work on a large object. The steps of all requests then run one at a time, and after a long one the event
 * loop is left to other requests for a while. A client needs several iterations of the loop for a TLS handshake and a GET.
 *
 * It uses real time, since it shares out the real processor.
 */
export function nextStep(): Promise<void> {
  const turn = last;
  last = turn.then(async () => {
    const start = performance.now();
    // The caller's step runs before this ends.
    await setImmediate();
    const stepMs = performance.now() - start;
    if (stepMs > shortStepMs) await setTimeout(Math.min(stepMs / 2, longestPauseMs));
  });
  // A reaction that is added later runs later, so the step begins after the clock was read.
  return turn.then(() => undefined);
}

/** Runs a computation, and lets other requests go first whenever it has taken long. Short ones are not interrupted. */
export async function runPaced<T>(steps: Steps<T>): Promise<T> {
  let start = performance.now();
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
    if (performance.now() - start < longStepMs) continue;
    await nextStep();
    start = performance.now();
  }
}
