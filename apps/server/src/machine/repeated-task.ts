import { type Clock, delay, errorMessage, hasReason } from '#machinery';
import { StoreError } from '#store';
import { type Logger } from '#telemetry';

export interface TaskDefinition {
  /** Appears in the log and in the problem: `certificate-renewal`. */
  readonly name: string;
  /** One run. `done` ends the task. It must return soon after the supervisor begins to stop. */
  readonly run: () => Promise<'done' | void>;
  /** Between the end of one run and the start of the next. A function is called after each run. */
  readonly pauseMs: number | (() => number);
  /** Default: the first run starts at once. */
  readonly firstPauseMs?: number;
  /** Replaces the timer of each pause, for a task that an event can wake. It must not reject. */
  readonly pause?: (ms: number) => Promise<void>;
  /** The owner turns `failure` into a more specific problem than `task-failing`. */
  readonly isReportedByOwner?: true;
}

export interface TaskFailure {
  /** The error of the last run. */
  readonly message: string;
  /** When the last run started, in milliseconds since the epoch. */
  readonly startedAt: number;
  /** The failure has lasted for half a minute, or will have by the next run. */
  readonly isLasting: boolean;
}

const LASTING_MS = 30_000;

/** Repeats the periodic work of a server, one run at a time. An error does not end the task: it is logged, and kept until a run succeeds. */
export class RepeatedTask {
  /** Undefined while the task works. */
  failure: TaskFailure | undefined;
  /** Resolves when the task is done, or when its signal has aborted and the last run has ended. Never rejects. */
  readonly ended: Promise<void>;
  private failingSince = 0;

  constructor(
    readonly definition: TaskDefinition,
    private readonly signal: AbortSignal,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    this.ended = this.repeat();
  }

  private async repeat(): Promise<void> {
    const { run, firstPauseMs } = this.definition;
    if (firstPauseMs !== undefined) await this.pause(firstPauseMs);
    while (!this.signal.aborted) {
      const startedAt = this.clock.now();
      const outcome = await run().then(
        (result) => ({ result }),
        (error: unknown) => ({ error }),
      );
      if (this.signal.aborted) return;
      const { pauseMs } = this.definition;
      const nextMs = typeof pauseMs === 'number' ? pauseMs : pauseMs();
      if ('error' in outcome) this.recordFailure(outcome.error, startedAt, nextMs);
      else this.failure = undefined;
      if ('result' in outcome && outcome.result === 'done') return;
      await this.pause(nextMs);
    }
  }

  private recordFailure(error: unknown, startedAt: number, nextMs: number): void {
    const { name } = this.definition;
    // That outage is a problem of its own, and ends before the task runs again.
    if (isControlPlaneDown(error)) return this.logger.debug({ err: error }, `the task ${name} waits for the cluster`);
    const message = errorMessage(error);
    if (message !== this.failure?.message) this.logger.warn({ err: error }, `the task ${name} has failed`);
    const now = this.clock.monotonic();
    if (this.failure === undefined) this.failingSince = now;
    this.failure = { message, startedAt, isLasting: now + nextMs - this.failingSince >= LASTING_MS };
  }

  private pause(ms: number): Promise<void> {
    // `delay` rejects only when the signal aborts, which ends the loop.
    return this.definition.pause?.(ms) ?? delay(this.clock, ms, this.signal).catch(() => undefined);
  }
}

/** Whether the error, or one of its causes, says that the API or the store is unavailable. */
function isControlPlaneDown(error: unknown): boolean {
  if (hasReason(error, 'ServiceUnavailable', 'Timeout')) return true;
  if (error instanceof StoreError) return error.code === 'unavailable';
  return error instanceof Error && isControlPlaneDown(error.cause);
}
