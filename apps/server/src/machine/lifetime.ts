import { setMaxListeners } from 'node:events';
import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { delay, systemClock, UserError } from '#machinery';
import { type Logger } from '#telemetry';
import { LOGGER } from './local-server';

/** Why a supervisor ends. After `restart` it starts again from the installed files. After `exit` something else may start it again. */
export type EndReason = 'stop' | 'restart' | 'exit';

/** Tells background work when the supervisor stops, and waits for that work before the processes stop. */
@Injectable()
export class Lifetime implements OnModuleDestroy {
  private readonly stopping = new AbortController();
  private readonly loops: Promise<void>[] = [];
  /** Aborts when the application closes. */
  readonly signal = this.stopping.signal;
  end: (reason: EndReason) => void = () => undefined;
  /** Resolves at the first call of `end`. The owner of the application then closes it. */
  readonly ended = new Promise<EndReason>((resolve) => (this.end = resolve));
  /** Whether it ends with `stop`. Otherwise a single server goes on serving visitors until the next supervisor runs. */
  isFinal = false;

  constructor(@Inject(LOGGER) private readonly logger: Logger) {
    // Each loop and each of its requests listens.
    setMaxListeners(0, this.signal);
    void this.ended.then((reason) => (this.isFinal = reason === 'stop'));
  }

  /** @param loop must resolve soon after `signal` aborts. If it rejects before that, the process exits. */
  track(loop: Promise<void>): void {
    this.loops.push(loop);
  }

  /** Returns early if the signal aborts. */
  pause(ms: number, signal = this.signal): Promise<void> {
    return delay(systemClock, ms, signal).catch(() => undefined);
  }

  async onModuleDestroy(): Promise<void> {
    this.stopping.abort(new UserError('the server is stopping'));
    for (const result of await Promise.allSettled(this.loops))
      if (result.status === 'rejected')
        this.logger.error({ err: result.reason }, 'background work did not stop cleanly');
  }
}
