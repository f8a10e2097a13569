import fs from 'node:fs/promises';
import path from 'node:path';
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { type Bus, type BusError, type BusSubscription } from '#bus';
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
import { workloadOf } from '#pods';
import { type ContainerRuntime, type ContainerStatus } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../../config';
import { NodePods } from '../../node/node-pods';
import { type PodObject, uidOf } from '../../pod-model/pod-containers';
import { BUS, CLOCK, CONFIG, LOGGER, RUNTIME } from '../../tokens';
import { copyLog } from '../copy-log';
import { dropOpenLine } from './drop-open-line';
import { ShippedLog } from './shipped-log';

const roundMs = 500;
/** After the start of a container, which may soon be removed with its log. */
const promptMs = 50;
/** After a failure. Doubles each time, until the service responds or announces itself. */
const retryMs = { first: 2_000, longest: 30_000 };
/** Doubles each time a response does not arrive, since the service may be overloaded. It stores a repeated request only once. */
const responseMs = { first: 5_000, longest: 30_000 };
/** After a restart, how long to wait for the pod of a running container before its log is sent without the pod's labels and workload. */
const podsMs = 10_000;
/** The agent stops collecting logs if the service has not announced itself for this long, by default as long as it keeps lines. */
const absenceMs = 7 * 24 * 3_600_000;

interface LogCopy {
  readonly abort: AbortController;
  isComplete: boolean;
  /** Whether the complete copy has been searched for new files. */
  isFollowed: boolean;
}

/**
 * Sends the logs of a node's containers to the log service. Does nothing until the service announces itself. While it is down, the files of
 * the logs are kept, also of containers that are removed.
 */
@Injectable()
export class LogShipper implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly logs = new Map<string, ShippedLog>();
  private readonly copies = new Map<string, LogCopy>();
  private readonly stopping = new AbortController();
  private announcement: BusSubscription | undefined;
  private endWatch: (() => void) | undefined;
  private timer: Timer | undefined;
  private round: Promise<void> = Promise.resolve();
  private isRestored = false;
  private isRunning = false;
  /** Whether a round is running. */
  private isBusy = false;
  /** Time of the monotonic clock at which logs are sent next. */
  private dueAt = Infinity;
  private needsScan = true;
  /** By the monotonic clock. */
  private announcedAt: number;
  private begunAt = 0;
  private retryAt = 0;
  private retryMs = retryMs.first;
  private responseMs = responseMs.first;
  private failure = '';
  /** Created when there is a log service. Has a directory for each container. */
  private readonly directory: string;

  constructor(
    @Inject(CONFIG) private readonly config: Pick<NodeConfig, 'nodeName' | 'directory' | 'logBufferBytes'>,
    @Inject(BUS) private readonly bus: Pick<Bus, 'subscribe' | 'request'>,
    @Inject(RUNTIME) private readonly runtime: Pick<ContainerRuntime, 'listContainers' | 'logFile' | 'logs' | 'watch'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly pods: NodePods,
  ) {
    this.directory = path.join(config.directory, 'log-shipping');
    this.announcedAt = clock.monotonic();
  }

  async onApplicationBootstrap(): Promise<void> {
    const { bus, clock, config } = this;
    const { signal } = this.stopping;
    let isWanted = false;
    const announced = (): void => {
      isWanted = true;
      this.announcedAt = clock.monotonic();
      this.retryAt = 0;
      this.begin();
    };
    this.announcement = bus.subscribe(logReadySubject, announced);
    // A service that is there already responds. Any other announces itself when it starts.
    const greeting: LogRequest = { batches: [] };
    bus
      .request(logSubject(config.nodeName), greeting, { deadlineMs: responseMs.first, signal })
      .then(announced, () => undefined);
    const hasLogs = await this.restore();
    this.isRestored = true;
    if (isWanted || hasLogs) this.begin();
  }

  async onModuleDestroy(): Promise<void> {
    this.stopping.abort(new Error('stopped'));
    this.announcement?.close();
    this.end();
    await this.round;
  }

  /** Continues with the logs that an earlier agent has left. @returns false if there was no log service */
  private async restore(): Promise<boolean> {
    const { directory, clock, logger } = this;
    const names = await fs.readdir(directory).catch(() => undefined);
    for (const name of names ?? []) {
      try {
        const log = await ShippedLog.restore(path.join(directory, name), clock.now());
        if (log !== undefined) this.logs.set(log.source.id, log);
      } catch (error) {
        logger.warn({ err: error, container: name }, 'cannot read the log that was being collected');
      }
    }
    return names !== undefined;
  }

  /** Does nothing before the logs are restored, since new ones would use the same files. */
  private begin(): void {
    if (!this.isRestored || this.isRunning || this.stopping.signal.aborted) return;
    this.isRunning = true;
    this.begunAt = this.clock.monotonic();
    this.needsScan = true;
    const scan = (): void => {
      this.needsScan = true;
      this.schedule(promptMs);
    };
    this.endWatch = this.runtime.watch(({ type }) => {
      if (type === 'started' || type === 'removed') scan();
    }, scan);
    this.schedule(0);
  }

  private end(): void {
    this.isRunning = false;
    this.endWatch?.();
    this.timer?.cancel();
    this.dueAt = Infinity;
    for (const { abort } of this.copies.values()) abort.abort(new Error('stopped'));
    this.copies.clear();
  }

  /** Starts a round after this time at the latest, or after the current one. */
  private schedule(afterMs: number): void {
    const { clock } = this;
    const dueAt = clock.monotonic() + afterMs;
    if (!this.isRunning || dueAt >= this.dueAt) return;
    this.dueAt = dueAt;
    if (this.isBusy) return;
    this.timer?.cancel();
    this.timer = clock.setTimer(afterMs, () => {
      this.isBusy = true;
      this.dueAt = Infinity;
      this.round = this.work()
        .catch((error: unknown) => this.report(error))
        .then(() => {
          this.isBusy = false;
          const delayMs = Math.min(roundMs, Math.max(0, this.dueAt - clock.monotonic()));
          this.dueAt = Infinity;
          this.schedule(delayMs);
        });
    });
  }

  /** Logs a failure once, and not at each retry until the service responds. */
  private report(error: unknown): void {
    const { message } = error as Error;
    if (this.stopping.signal.aborted) return;
    if (message !== this.failure) this.logger.warn({ err: error }, 'cannot send the logs of containers');
    this.failure = message;
  }

  private async work(): Promise<void> {
    const { clock, directory } = this;
    if (clock.monotonic() - this.announcedAt > absenceMs) {
      this.end();
      this.logs.clear();
      return fs.rm(directory, { recursive: true, force: true });
    }
    if (this.needsScan) await this.scan();
    await this.follow();
    while (this.isRunning && clock.monotonic() >= this.retryAt && (await this.send()));
  }

  /** Finds new and removed containers. */
  private async scan(): Promise<void> {
    this.needsScan = false;
    const { runtime, directory, clock } = this;
    try {
      const containers = (await runtime.listContainers()).filter(({ state }) => state !== 'created');
      const present = new Set(containers.map(({ id }) => id));
      for (const log of this.logs.values()) await log.setActive(present.has(log.source.id));
      const pods = new Map(this.pods.current().map((pod) => [uidOf(pod), pod]));
      for (const container of containers) {
        if (this.logs.has(container.id)) continue;
        const pod = pods.get(container.pod.uid);
        if (pod === undefined && clock.monotonic() - this.begunAt < podsMs) {
          this.needsScan = true;
          continue;
        }
        const source = sourceOf(container, pod);
        this.logs.set(container.id, await ShippedLog.create(path.join(directory, container.id), source, clock.now()));
      }
    } catch (error) {
      this.needsScan = true;
      throw error;
    }
  }

  private async follow(): Promise<void> {
    for (const [id, log] of this.logs) {
      const copy = this.copies.get(id);
      const isFollowed = copy?.isComplete !== false;
      // The rest of a removed container's log may still be copied.
      if (!log.isActive && copy?.isFollowed !== false) continue;
      await log.follow(this.runtime.logFile(id) ?? this.copyOf(id));
      if (copy !== undefined) copy.isFollowed = isFollowed;
    }
    await this.limitSpace();
  }

  /** Deletes the oldest file of the largest log until there is enough space, so that one with many lines does not displace the others. */
  private async limitSpace(): Promise<void> {
    const maximumBytes = this.config.logBufferBytes ?? 2 ** 30;
    const logs = [...this.logs.values()];
    let bytes = logs.reduce((sum, log) => sum + log.keptBytes, 0);
    while (bytes > maximumBytes) {
      const largest = logs.reduce((one, other) => (other.keptBytes > one.keptBytes ? other : one));
      const before = largest.keptBytes;
      await largest.dropOldest();
      const lost = before - largest.keptBytes;
      bytes -= lost;
      const { pod, container } = largest.source;
      this.logger.warn({ pod, container, bytes: lost }, 'lines lost: the log service does not store them');
    }
  }

  /** For runtimes without log files: a copy of the log. */
  private copyOf(id: string): string {
    const file = path.join(this.directory, id, 'copy');
    if (!this.copies.has(id)) {
      const copy: LogCopy = { abort: new AbortController(), isComplete: false, isFollowed: false };
      this.copies.set(id, copy);
      const { signal } = copy.abort;
      const copying = dropOpenLine(file).then(() => copyLog(this.runtime, id, file, signal));
      copying.then(
        () => (copy.isComplete = true),
        (error: unknown) => {
          if (copy.abort.signal.aborted) return;
          this.logger.warn({ err: error, container: id }, 'log not copied');
          // The next round continues the copy.
          this.copies.delete(id);
        },
      );
    }
    return file;
  }

  /** Sends what fits into a message. @returns whether there may be more */
  private async send(): Promise<boolean> {
    const { clock } = this;
    const sent: ShippedLog[] = [];
    const batches: LogBatch[] = [];
    let room = maximumBatchBytes;
    for (const [id, log] of this.logs) {
      if (room <= 0) break;
      const next = await log.next(room, clock.monotonic());
      if (next === undefined) {
        if (!log.isActive && this.copies.get(id)?.isFollowed !== false) await this.forget(id, log);
        continue;
      }
      room -= next.bytes;
      sent.push(log);
      batches.push(next.batch);
    }
    if (batches.length === 0) return false;
    const response = await this.request({ batches });
    if (response === undefined) return false;
    for (const [index, log] of sent.entries()) {
      const position = response.positions[index] ?? batches[index]?.to ?? 0;
      await log.continueAt(position);
    }
    // The next messages begin with other logs, so that one with many lines does not delay the others.
    for (const { source } of sent) this.moveToEnd(source.id);
    return true;
  }

  /** @returns undefined if there is no response; the lines are sent again then */
  private async request(request: LogRequest): Promise<LogAnswer | undefined> {
    const { bus, clock, config } = this;
    try {
      const options = { deadlineMs: this.responseMs, signal: this.stopping.signal };
      const response = (await bus.request(logSubject(config.nodeName), request, options)) as LogAnswer;
      this.responseMs = Math.max(responseMs.first, this.responseMs / 2);
      this.retryMs = retryMs.first;
      this.failure = '';
      return response;
    } catch (error) {
      const { code } = error as Partial<BusError>;
      if (code === 'timeout') {
        this.responseMs = Math.min(responseMs.longest, this.responseMs * 2);
      } else {
        this.retryAt = clock.monotonic() + this.retryMs;
        this.retryMs = Math.min(retryMs.longest, this.retryMs * 2);
      }
      // The log service is not running, for example during an update.
      if (code === 'no-responders') return undefined;
      throw error;
    }
  }

  private moveToEnd(id: string): void {
    const log = this.logs.get(id);
    this.logs.delete(id);
    if (log !== undefined) this.logs.set(id, log);
  }

  private async forget(id: string, log: ShippedLog): Promise<void> {
    this.logs.delete(id);
    this.copies.delete(id);
    await log.remove();
  }
}

function sourceOf({ id, name, pod }: ContainerStatus, object: PodObject | undefined): LogSource {
  const { kind, name: workload } = object === undefined ? { kind: 'Pod', name: pod.name } : workloadOf(object);
  return {
    id,
    namespace: pod.namespace,
    pod: pod.name,
    podUid: pod.uid,
    podCreatedAt: object?.metadata?.creationTimestamp,
    container: name,
    workload: { kind, name: workload },
    labels: { ...object?.metadata?.labels },
  };
}
