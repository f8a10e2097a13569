import { Injectable, type OnApplicationBootstrap, type OnApplicationShutdown } from '@nestjs/common';
import { type BusSubscription, type Message, unbase32 } from '#bus';
import { type ControllerDependencies, InjectConfig, InjectDependencies } from '#controller';
import { type LogAnswer, logQueue, logReadySubject, type LogRequest, logSubject } from '#bus/log-batches';
import { type Timer } from '#machinery';
import { type LogsConfig } from '../config';
import { LogWriter, type ReceivedBatch } from './log-writer';
import { LogMetrics } from '../log-metrics';
import { PodCheck } from './pod-check';
import { receiveBatch } from './receive-batch';
import { WriteQueue } from './write-queue';

const announcementMs = 10_000;
const nodePrefix = 'system:node:';

/** Receives the logs of the node agents, and answers when they are stored. */
@Injectable()
export class IngestService implements OnApplicationBootstrap, OnApplicationShutdown {
  private readonly queue: WriteQueue;
  private readonly pods: PodCheck;
  private server: BusSubscription | undefined;
  private timer: Timer | undefined;

  constructor(
    private readonly metrics: LogMetrics,
    @InjectConfig() private readonly config: LogsConfig,
    @InjectDependencies() private readonly dependencies: ControllerDependencies,
  ) {
    const { source } = config.database;
    this.pods = new PodCheck(dependencies.client);
    const writer = new LogWriter(source);
    this.queue = new WriteQueue((batches) => writer.write(batches));
  }

  onApplicationBootstrap(): void {
    this.server = this.config.bus.serve(logSubject(), logQueue, (message) => this.receive(message));
    this.announce();
  }

  async onApplicationShutdown(): Promise<void> {
    this.timer?.cancel();
    this.server?.close();
    await this.config.bus.flush();
    await this.queue.idle();
  }

  private announce(): void {
    this.config.bus.publish(logReadySubject, {});
    this.timer = this.dependencies.clock.setTimer(announcementMs, () => this.announce());
  }

  private async receive({ subject, payload }: Message): Promise<LogAnswer> {
    const node = unbase32(subject.split('.').at(-1) ?? '').slice(nodePrefix.length);
    const { batches } = payload as Partial<LogRequest>;
    if (!Array.isArray(batches)) throw new Error('the request has no batches');
    const received = await Promise.all(
      batches.map(async (one: unknown) => {
        const batch = await receiveBatch(node, one);
        return batch !== undefined && (await this.pods.allows(node, batch.source)) ? batch : undefined;
      }),
    );
    const valid = received.filter((batch): batch is ReceivedBatch => batch !== undefined);
    if (valid.length < received.length) {
      this.dependencies.logger.warn(
        { node, batches: received.length - valid.length },
        'logs were not stored: they are invalid, or of a pod of another node',
      );
    }
    const positions = (await this.queue.add(valid)).values();
    this.metrics.receivedBytes.inc(valid.reduce((sum, { entries }) => sum + entries.length, 0));
    return { positions: received.map((batch) => (batch === undefined ? null : (positions.next().value ?? null))) };
  }
}
