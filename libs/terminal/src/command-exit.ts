import { UserError } from '#machinery';

/** Thrown when the command has run in a child process, whose exit code this process is to return. */
export class ChildExit extends Error {
  override readonly name = 'ChildExit';

  constructor(readonly exitCode: number) {
    super(`exit code ${exitCode}`);
  }
}

/**
 * Calls `use` with a signal that aborts on SIGINT, SIGTERM and SIGHUP, and when a parent with an IPC channel ends.
 * The reason's `signal` has the name of the signal.
 */
export async function withInterruption<T>(use: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const abort = (signal?: string): void => controller.abort(Object.assign(new UserError('interrupted'), { signal }));
  const events = ['SIGINT', 'SIGTERM', 'SIGHUP', 'disconnect'];
  for (const event of events) process.on(event, abort);
  try {
    return await use(controller.signal);
  } finally {
    for (const event of events) process.off(event, abort);
  }
}
