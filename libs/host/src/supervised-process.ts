import { type ChildProcess } from 'node:child_process';
import { type EventEmitter } from 'node:events';
import { type Clock, errorMessage, type Timer } from '#machinery';

/** A child process, or a stand-in that emits its events `error`, `exit` and `close`. */
export type SupervisedChild = EventEmitter &
  Pick<ChildProcess, 'pid' | 'kill'> &
  Partial<Pick<ChildProcess, 'connected' | 'disconnect' | 'stdio' | 'unref'>>;

export interface SupervisedProcessOptions {
  /** Called for each start. An exception counts as an exit. */
  readonly spawn: () => SupervisedChild;
  /** Called after an unplanned exit, with the delay before the restart. `stop` cancels the restart. */
  readonly onExit: (how: string, delayMs: number) => void;
  /** Appended to the exit code or signal, when the process's output has been read. */
  readonly explainExit?: () => string;
  /** The delay before a restart doubles up to `maxMs`, and resets when the process has run for `stableMs` (default: a minute). */
  readonly backOff: { readonly firstMs: number; readonly maxMs: number; readonly stableMs?: number };
  /** Time between the two `stopSignals`. */
  readonly stopMs: number;
  /** Default: SIGTERM, then SIGKILL. */
  readonly stopSignals?: readonly [NodeJS.Signals, NodeJS.Signals];
  readonly clock: Clock;
}

const OUTPUT_MS = 1_000;

/** Runs a child process, and restarts it with exponential back-off when it exits. */
export class SupervisedProcess {
  /** Unplanned exits since the supervisor started. */
  restarts = 0;
  /** How the last unplanned exit happened, with the process's explanation. */
  lastExit: string | undefined;
  private child: SupervisedChild | undefined;
  private exited: Promise<void> = Promise.resolve();
  private isWanted = false;
  private delayMs = 0;
  private timer: Timer | undefined;

  constructor(private readonly options: SupervisedProcessOptions) {}

  /** Undefined while the process is down. */
  get pid(): number | undefined {
    return this.child?.pid;
  }

  /** Does nothing if the process runs, or waits for its restart. */
  start(): void {
    if (this.isWanted) return;
    this.isWanted = true;
    this.delayMs = 0;
    if (this.child === undefined) this.spawn();
  }

  signal(signal: NodeJS.Signals): void {
    if (this.pid !== undefined) this.child?.kill(signal);
  }

  /** Resolves when the process has exited. */
  async stop(): Promise<void> {
    const { clock, stopMs, stopSignals: [ask, force] = ['SIGTERM', 'SIGKILL'] as const } = this.options;
    // A second signal would end the process without a clean stop.
    if (this.isWanted) this.signal(ask);
    this.isWanted = false;
    this.timer?.cancel();
    const limit = clock.setTimer(stopMs, () => this.signal(force));
    await this.exited;
    limit.cancel();
  }

  /** Lets the process run on by itself, without its pipes. This object must not be used afterwards. */
  release(): void {
    this.isWanted = false;
    this.timer?.cancel();
    if (this.child?.connected) this.child.disconnect?.();
    for (const pipe of this.child?.stdio ?? []) pipe?.destroy();
    this.child?.unref?.();
  }

  private spawn(): void {
    const { clock } = this.options;
    const startedAt = clock.monotonic();
    this.exited = this.run()
      .catch(errorMessage)
      .then((how) => this.ended(how, clock.monotonic() - startedAt));
  }

  /** Resolves with how the process has exited. Rejects if it cannot be created. */
  private run(): Promise<string> {
    return new Promise((resolve, reject) => {
      const child = (this.child = this.options.spawn());
      child.on('error', (error: Error) => child.pid === undefined && reject(error));
      child.once('exit', (code: number | null, signal: string | null) => {
        // Its last lines may arrive after the exit. Its own children may keep the pipes open for good.
        const report = (): void => resolve(`${signal ?? `exit code ${code}`}${this.options.explainExit?.() ?? ''}`);
        const limit = setTimeout(report, OUTPUT_MS);
        child.once('close', () => (clearTimeout(limit), report()));
      });
    });
  }

  private ended(how: string, ranMs: number): void {
    const { firstMs, maxMs, stableMs = 60_000 } = this.options.backOff;
    this.child = undefined;
    if (!this.isWanted) return;
    this.restarts++;
    this.lastExit = how;
    this.delayMs = this.delayMs === 0 || ranMs > stableMs ? firstMs : Math.min(maxMs, 2 * this.delayMs);
    this.timer = this.options.clock.setTimer(this.delayMs, () => this.spawn());
    this.options.onExit(how, this.delayMs);
  }
}
