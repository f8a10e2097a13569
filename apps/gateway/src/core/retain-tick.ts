import { executionAsyncResource } from 'node:async_hooks';

const retained: object[] = [];

/**
 * Keeps one entry of the queue of `process.nextTick` alive, and with it the entries' hidden class. A full garbage collection in an idle
 * process would free that class. V8 then builds all later entries on its slow path, and Node.js creates several for each HTTP request.
 */
export function retainTick(): void {
  process.nextTick(() => {
    retained[0] ??= executionAsyncResource();
  });
}
