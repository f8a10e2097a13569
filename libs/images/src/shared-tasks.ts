import { unlessAborted } from '#machinery';

/** One of the callers that share a task. */
export interface Caller<P> {
  readonly signal?: AbortSignal;
  readonly progress?: (progress: P) => void;
}

interface Task<T, P> {
  readonly result: Promise<T>;
  readonly abort: AbortController;
  readonly callers: Set<Caller<P>>;
}

/**
 * Deduplicates concurrent tasks with the same key (singleflight): callers join a running task and get its progress. The task is aborted when the
 * last caller aborts. If it fails, callers that joined it start their own, because the cause may be specific to the first caller,
 * such as its credentials.
 */
export class SharedTasks<T, P> {
  private readonly tasks = new Map<string, Task<T, P>>();

  async run(
    key: string,
    caller: Caller<P>,
    start: (signal: AbortSignal, progress: (progress: P) => void) => Promise<T>,
  ): Promise<T> {
    for (;;) {
      caller.signal?.throwIfAborted();
      const running = this.tasks.get(key);
      if (running === undefined) return this.wait(this.begin(key, start), caller);
      try {
        return await this.wait(running, caller);
      } catch (error) {
        if (caller.signal?.aborted === true) throw error;
      }
    }
  }

  private begin(key: string, start: (signal: AbortSignal, progress: (progress: P) => void) => Promise<T>): Task<T, P> {
    const abort = new AbortController();
    const callers = new Set<Caller<P>>();
    const progress = (value: P): void => {
      for (const caller of callers) caller.progress?.(value);
    };
    const result = start(abort.signal, progress).finally(() => this.tasks.delete(key));
    // Callers handle the rejection. This avoids an unhandled one if all of them have aborted.
    result.catch(() => undefined);
    const task = { result, abort, callers };
    this.tasks.set(key, task);
    return task;
  }

  private async wait(task: Task<T, P>, caller: Caller<P>): Promise<T> {
    task.callers.add(caller);
    const { signal } = caller;
    try {
      return await (signal === undefined ? task.result : unlessAborted(signal, () => task.result));
    } finally {
      task.callers.delete(caller);
      if (task.callers.size === 0) task.abort.abort(signal?.reason);
    }
  }
}
