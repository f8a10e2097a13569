import { type Clock, type Timer } from './clock';

/** Repeats work, with a pause between the end of one run and the start of the next. */
export class PeriodicTask {
  private timer: Timer | undefined;
  private running: Promise<void> | undefined;
  private isStopped = false;

  /** @param work must not reject */
  constructor(
    private readonly clock: Clock,
    private readonly pauseMs: number | (() => number),
    private readonly work: () => Promise<void>,
  ) {}

  startNow(): void {
    this.running = this.work().finally(() => this.start());
  }

  start(afterMs = typeof this.pauseMs === 'number' ? this.pauseMs : this.pauseMs()): void {
    if (!this.isStopped) this.timer = this.clock.setTimer(afterMs, () => this.startNow());
  }

  /** Resolves when the current run has ended. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.timer?.cancel();
    await this.running;
  }
}
