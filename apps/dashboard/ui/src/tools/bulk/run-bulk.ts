export type Outcome = { state: 'waiting' | 'running' | 'done' } | { state: 'failed'; error: Error };

/** The browser has six connections to the server, and the page needs one for other requests. */
const parallelRequests = 5;

/**
 * Runs an action for each item, several at a time, and says how each one ended. A refusal does not stop the others. After
 * `signal` is aborted, no more ones begin. Never rejects.
 */
export async function runBulk<T>(
  items: readonly T[],
  run: (item: T) => Promise<unknown>,
  signal: AbortSignal,
  onOutcome: (item: T, outcome: Outcome) => void,
): Promise<void> {
  const queue = items.values();
  const work = async (): Promise<void> => {
    for (const item of queue) {
      if (signal.aborted) return;
      onOutcome(item, { state: 'running' });
      try {
        await run(item);
        onOutcome(item, { state: 'done' });
      } catch (error) {
        onOutcome(item, { state: 'failed', error: error instanceof Error ? error : new Error(String(error)) });
      }
    }
  };
  await Promise.all(Array.from({ length: parallelRequests }, work));
}
