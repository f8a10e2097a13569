let batch: Promise<void> | undefined;

/**
 * Resolves when the event loop has read from all sockets that are ready. The requests of one iteration then pass each step of
 * the gateway together, so that its code stays in the processor's caches. A single request is not delayed noticeably.
 */
export function nextBatch(): Promise<void> {
  return (batch ??= new Promise((resolve) =>
    setImmediate(() => {
      batch = undefined;
      resolve();
    }),
  ));
}
