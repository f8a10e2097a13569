import { type BeforeApplicationShutdown, type OnApplicationBootstrap } from '@nestjs/common';
import { type ControllerDependencies } from '#controller';
import { delay } from '#machinery';

const FIRST_RETRY_MS = 500;
const LONGEST_RETRY_MS = 30_000;

/** A provider that repeats `run` while the application runs. After an error it waits, for twice as long each time. */
export abstract class RepeatedTask implements OnApplicationBootstrap, BeforeApplicationShutdown {
  private readonly stopping = new AbortController();
  private running: Promise<void> | undefined;

  /** `description` follows "cannot" in the log. */
  constructor(
    private readonly description: string,
    protected readonly dependencies: ControllerDependencies,
  ) {}

  /** Resolves with the milliseconds until the next run. */
  protected abstract run(): Promise<number>;

  onApplicationBootstrap(): void {
    this.running ??= this.repeat();
  }

  /** Resolves when the current run has ended. */
  async beforeApplicationShutdown(): Promise<void> {
    this.stopping.abort();
    await this.running;
  }

  private async repeat(): Promise<void> {
    const { clock, logger } = this.dependencies;
    const { signal } = this.stopping;
    let retryMs = FIRST_RETRY_MS;
    while (!signal.aborted) {
      let pauseMs: number;
      try {
        pauseMs = await this.run();
        retryMs = FIRST_RETRY_MS;
      } catch (error) {
        if (!signal.aborted) logger.warn({ err: error }, `cannot ${this.description}; trying again`);
        pauseMs = retryMs;
        retryMs = Math.min(LONGEST_RETRY_MS, retryMs * 2);
      }
      await delay(clock, pauseMs, signal).catch(() => undefined);
    }
  }
}
