import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { type Bus, type HeartbeatReceipt, heartbeatSubject } from '#bus';
import { type Clock, PeriodicTask } from '#machinery';
import { users } from '#process';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { BUS, CLOCK, CONFIG, LOGGER, RANDOM } from '../tokens';

const LONGEST_PAUSE_MS = 60_000;

/** Sends a worker's heartbeats to the leading node controller, so that they cost no write. */
@Injectable()
export class BusHeartbeats implements OnApplicationBootstrap, OnModuleDestroy {
  /** Whether the node controller acknowledged the last heartbeat that was sent as a request. */
  isHeard = false;
  lastReceipt: HeartbeatReceipt | undefined;
  private readonly task: PeriodicTask;
  private readonly periodMs: number;
  private askAt = -Infinity;
  private failures = 0;

  constructor(
    @Inject(CONFIG) private readonly config: Pick<
      NodeConfig,
      'nodeName' | 'leaseDurationSeconds' | 'sendsBusHeartbeats'
    >,
    @Inject(BUS) private readonly bus: Pick<Bus, 'publish' | 'request'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {
    this.periodMs = (config.leaseDurationSeconds ?? 0) * 250;
    this.task = new PeriodicTask(clock, this.periodMs, () => this.beat());
  }

  onApplicationBootstrap(): void {
    if (this.config.sendsBusHeartbeats) this.task.startNow();
  }

  onModuleDestroy(): Promise<void> {
    return this.task.stop();
  }

  private async beat(): Promise<void> {
    const { bus, periodMs } = this;
    const [user, now] = [users.node(this.config.nodeName), this.clock.monotonic()];
    try {
      if (now < this.askAt) return this.lastReceipt && bus.publish(heartbeatSubject('plain', user), {});
      const receipt = await bus.request(heartbeatSubject('receipt', user), {}, { deadlineMs: periodMs / 2 });
      this.lastReceipt = receipt as HeartbeatReceipt;
      this.isHeard = true;
      this.askAt = now + this.lastReceipt.pauseMs * (1 + this.random() / 4);
    } catch (error) {
      this.isHeard = false;
      this.logger.debug({ err: error }, 'no receipt for a heartbeat; renewing the Lease instead');
      // Servers of version 0.2.0 never respond, and their brokers log each attempt.
      this.askAt = now + (this.lastReceipt?.pauseMs ?? Math.min(LONGEST_PAUSE_MS, periodMs * this.failures++));
    }
  }
}
