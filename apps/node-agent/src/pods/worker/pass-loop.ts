import { type Clock, inTimeSlice, type Timer } from '#machinery';

/**
 * Passes that need only one time slice. A pod that waited between the passes of its start would have each intermediate status written,
 * when the process is busiest.
 */
const passesInARow = 4;

/** Runs the passes of one pod. They never overlap: any number of events during a pass cause one more. */
export class PassLoop {
  private state: 'idle' | 'running' | 'repeating' | 'stopped' = 'idle';
  private running: Promise<void> | undefined;
  private timer: Timer | undefined;

  /** @param pass must not reject */
  constructor(
    private readonly clock: Clock,
    private readonly pass: () => Promise<void>,
  ) {}

  get isStopped(): boolean {
    return this.state === 'stopped';
  }

  wake(): void {
    if (this.state === 'running') this.state = 'repeating';
    else if (this.state === 'idle') this.running = this.run();
  }

  /** Replaces the timer. Infinity only cancels it. */
  wakeIn(ms: number): void {
    this.timer?.cancel();
    if (!this.isStopped && ms !== Infinity) this.timer = this.clock.setTimer(ms, () => this.wake());
  }

  /** Resolves when the current pass has ended. */
  async stop(): Promise<void> {
    this.state = 'stopped';
    this.timer?.cancel();
    await this.running;
  }

  private async run(): Promise<void> {
    this.state = 'running';
    await inTimeSlice(this.clock, () => this.runPasses());
    this.afterPass();
  }

  private async runPasses(): Promise<void> {
    for (let count = 0; count < passesInARow && !this.isStopped; count++) {
      this.state = 'running';
      await this.pass();
      if (this.state === 'running') return;
    }
  }

  private afterPass(): void {
    if (this.state === 'repeating') this.running = this.run();
    else if (this.state === 'running') this.state = 'idle';
  }
}
