let batch: Promise<void> | undefined;

/**
 * Lets the requests of one event loop iteration start together, when it has read from all sockets. They then take each step of the
 * gateway at the same time, so that the step's code stays in the processor's caches.
 * @returns undefined for the first request of an iteration, so that an idle gateway adds no delay
 */
export function joinBatch(): Promise<void> | undefined {
  if (batch !== undefined) return batch;
  batch = new Promise((resolve) =>
    setImmediate(() => {
      batch = undefined;
      resolve();
    }),
  );
  return undefined;
}
