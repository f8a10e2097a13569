import { promisify } from 'node:util';
import { inflateRaw } from 'node:zlib';
import { Controller, type OnApplicationBootstrap, type OnApplicationShutdown, UseFilters } from '@nestjs/common';
import { type BaseRpcContext, Ctx, MessagePattern, Payload } from '@nestjs/microservices';
import { unbase32 } from '#bus';
import { RethrowFilter } from '#bus/nest';
import { type ObjectClient } from '#client';
import { InjectClient, InjectClock, InjectConfig, InjectLogger } from '#controller';
import {
  type LogAnswer,
  type LogBatch,
  logReadySubject,
  type LogRequest,
  type LogSource,
  logSubject,
  maximumBatchBytes,
} from '#bus/log-batches';
import { type Clock, type Timer } from '#machinery';
import { type Logger } from '#telemetry';
import { type LogsConfig } from '../config';
import { LogWriter, type ReceivedBatch } from './log-writer';
import { LogMetrics } from '../log-metrics';
import { PodCheck } from './pod-check';
import { WriteQueue } from './write-queue';

const decompress = promisify(inflateRaw);
const longestName = 512;

const announcementMs = 10_000;
const nodePrefix = /^system:node:/;

/** Receives the logs of the node agents, and responds when they are stored. */
@Controller()
@UseFilters(RethrowFilter)
export class IngestController implements OnApplicationBootstrap, OnApplicationShutdown {
  private readonly queue: WriteQueue;
  private readonly pods: PodCheck;
  private timer: Timer | undefined;

  constructor(
    private readonly metrics: LogMetrics,
    @InjectClient() client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectLogger() private readonly logger: Logger,
    @InjectConfig() private readonly config: LogsConfig,
  ) {
    const { source } = config.database;
    this.pods = new PodCheck(client);
    const writer = new LogWriter(source);
    this.queue = new WriteQueue((batches) => writer.write(batches));
  }

  onApplicationBootstrap(): void {
    this.announce();
  }

  async onApplicationShutdown(): Promise<void> {
    this.timer?.cancel();
    await this.config.bus.flush();
    await this.queue.idle();
  }

  private announce(): void {
    this.config.bus.publish(logReadySubject, {});
    this.timer = this.clock.setTimer(announcementMs, () => this.announce());
  }

  @MessagePattern(logSubject())
  async receive(
    @Payload() { batches }: Partial<LogRequest>,
    @Ctx() context: BaseRpcContext<[subject: string]>,
  ): Promise<LogAnswer> {
    // The lines of the ingress have its user in place of a node's name.
    const node = unbase32(context.getArgs()[0].split('.').at(-1) ?? '').replace(nodePrefix, '');
    if (!Array.isArray(batches)) throw new Error('the request has no batches');
    const received = await Promise.all(
      batches.map(async (one: unknown): Promise<ReceivedBatch | undefined> => {
        const batch = await receiveBatch(node, one);
        const accepted = batch && (await this.pods.accept(node, batch.source));
        return accepted && { ...batch, ...accepted };
      }),
    );
    const valid = received.filter((batch): batch is ReceivedBatch => batch !== undefined);
    if (valid.length < received.length) {
      this.logger.warn(
        { node, batches: received.length - valid.length },
        'logs were not stored: they are invalid, or of a pod of another node',
      );
    }
    const positions = (await this.queue.add(valid)).values();
    this.metrics.receivedBytes.inc(valid.reduce((sum, { entries }) => sum + entries.length, 0));
    return { positions: received.map((batch) => (batch === undefined ? null : (positions.next().value ?? null))) };
  }
}

/** Checks and decompresses what a node has sent. Undefined if it is invalid. */
async function receiveBatch(node: string, value: unknown): Promise<ReceivedBatch | undefined> {
  const { source, from, data } = (value ?? {}) as Partial<LogBatch>;
  if (!isSource(source) || !Number.isSafeInteger(from) || typeof data !== 'string') return undefined;
  try {
    const bytes = Buffer.from(data, 'base64');
    const entries = bytes.length === 0 ? bytes : await decompress(bytes, { maxOutputLength: maximumBatchBytes });
    return { node, source, from: from!, entries };
  } catch {
    return undefined;
  }
}

function isSource(value: unknown): value is LogSource {
  const {
    id,
    namespace,
    pod,
    podUid,
    podCreatedAt = '',
    container,
    workload,
    labels,
  } = (value ?? {}) as Partial<LogSource>;
  const names = [id, namespace, pod, podUid, podCreatedAt, container, workload?.kind, workload?.name];
  return (
    names.every(isName) && typeof labels === 'object' && Object.values(labels).every((one) => typeof one === 'string')
  );
}

function isName(value: unknown): boolean {
  return typeof value === 'string' && value.length <= longestName && !value.includes('\0');
}
