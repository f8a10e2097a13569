import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, errorMessage, hasReason, Semaphore, type Timer } from '#machinery';
import { type Logger } from '#telemetry';
import { localSnapshots, type NodeSnapshotRequest, readNodeRequests, type SnapshotResult } from '#volumes';
import { type NodeConfig } from '../../config';
import { LocalNode } from '../../node/local-node';
import { CLIENT, CLOCK, CONFIG, LOGGER } from '../../tokens';
import { isDiskShort, retainedHeadroom } from '../disk-headroom';
import { type StoredSnapshot } from './snapshot-files';
import { SnapshotOperations } from './snapshot-operations';
import { orderForRemoval, selectSurplus } from './snapshot-retention';

const PERIOD_MS = 10_000;
/** All snapshots yield when less than this multiple of an eviction threshold is free. */
const LAST_HEADROOM = 1.2;
const MAX_ERROR_LENGTH = 500;

interface Task {
  readonly request: NodeSnapshotRequest;
  readonly controller: AbortController;
  readonly ended: Promise<void>;
  result?: SnapshotResult;
}

/**
 * Takes snapshots of local volumes and returns volumes to them, as annotations of the Node request, and reports the snapshots in another
 * annotation. Requests for different volumes run side by side.
 */
@Injectable()
export class LocalVolumeSnapshots implements OnModuleDestroy {
  private readonly operations: SnapshotOperations;
  private readonly lock = new Semaphore(1);
  /** By the request's ID. A task stays for as long as the cached Node has its request, so that none runs twice. */
  private readonly tasks = new Map<string, Task>();
  private node: DeepReadonly<Node> | undefined;
  private timer?: Timer;
  private isActive: boolean;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(LocalNode) private readonly events: Pick<LocalNode, 'event'>,
  ) {
    this.operations = new SnapshotOperations(config, clock);
    this.isActive = config.takesVolumeSnapshots === true;
  }

  /** To be called with each version of this agent's Node. */
  follow(node: DeepReadonly<Node>): void {
    this.node = node;
    this.wake();
  }

  /** Deletes snapshots while their disk is short of space. Call it before eviction measures the disk. */
  async makeRoom(): Promise<void> {
    if (this.isActive) await this.lock.run(() => this.yieldSpace());
  }

  /** The next agent repeats the requests that were running. */
  async onModuleDestroy(): Promise<void> {
    this.isActive = false;
    await this.lock.run(() => Promise.resolve(this.timer?.cancel()));
    for (const { controller } of this.tasks.values()) controller.abort(new Error('the node agent stops'));
    await Promise.all([...this.tasks.values()].map(({ ended }) => ended));
  }

  private wake(): void {
    if (this.isActive) void this.lock.run(() => this.sync());
  }

  private async sync(): Promise<void> {
    const { node } = this;
    if (!this.isActive || node === undefined) return;
    try {
      await this.tidy();
      await this.yieldSpace();
      const annotations = this.respond(readNodeRequests(node));
      const report = await this.report();
      if (report !== node.metadata?.annotations?.[localSnapshots.report]) annotations[localSnapshots.report] = report;
      // With the version, a result never replaces a later request.
      const metadata = { resourceVersion: node.metadata?.resourceVersion, annotations };
      if (Object.keys(annotations).length > 0)
        await this.client.patch(resources.nodes, { namespace: '', name: this.config.nodeName }, 'merge', { metadata });
    } catch (error) {
      if (!hasReason(error, 'NotFound') && !hasReason(error, 'Conflict'))
        this.logger.warn({ err: error }, 'cannot update the snapshots of local volumes');
    }
    this.timer?.cancel();
    this.timer = this.clock.setTimer(PERIOD_MS, () => this.wake());
  }

  /** Starts and ends tasks. @returns the changes to the annotations */
  private respond(requests: ReadonlyMap<string, NodeSnapshotRequest>): Record<string, string | null> {
    const responses: Record<string, string | null> = {};
    const wanted = new Set<string>();
    for (const [annotation, request] of requests) {
      const isValid = Date.parse(request.expiresAt) > this.clock.now();
      if (!isValid) responses[annotation] = null;
      if (!isValid || request.result !== undefined) continue;
      wanted.add(request.id);
      const task = this.tasks.get(request.id);
      if (task?.result !== undefined) responses[annotation] = JSON.stringify({ ...request, result: task.result });
      else if (task === undefined && !request.volumes.some((volume) => this.isBusy(volume))) this.start(request);
    }
    for (const [id, task] of this.tasks) {
      if (wanted.has(id)) continue;
      if (task.result === undefined) task.controller.abort(new Error('the request was withdrawn, or has expired'));
      else this.tasks.delete(id);
    }
    return responses;
  }

  private start(request: NodeSnapshotRequest): void {
    const controller = new AbortController();
    const { signal } = controller;
    const describeFailure = (error: unknown): SnapshotResult => {
      this.logger.warn({ err: error, request }, 'a request for a snapshot of a local volume has failed');
      return { error: errorMessage(signal.aborted ? signal.reason : error).slice(0, MAX_ERROR_LENGTH) };
    };
    const ended = this.operations
      .run(request, signal)
      .catch(describeFailure)
      .then((result) => {
        task.result = result;
        this.wake();
      });
    const task: Task = { request, controller, ended };
    this.tasks.set(request.id, task);
  }

  private listRunning(): Task[] {
    return [...this.tasks.values()].filter(({ result }) => result === undefined);
  }

  private isBusy(volume: string): boolean {
    return this.listRunning().some(({ request }) => request.volumes.includes(volume));
  }

  /** A volume that fails holds up no other. */
  private async tidy(): Promise<void> {
    for (const volume of await this.operations.files.listVolumes()) {
      if (this.isBusy(volume)) continue;
      await this.operations
        .tidy(volume)
        .catch((err: unknown) => this.logger.warn({ err, volume }, 'cannot tidy the snapshots of a local volume'));
    }
  }

  /** Outdated snapshots go before the data that is retained for deleted claims, and the others after it. */
  private async yieldSpace(): Promise<void> {
    const { files } = this.operations;
    if ((await files.listVolumes()).length === 0) return;
    const isShort = (headroom: number): Promise<boolean> => isDiskShort(this.config, files.root, headroom);
    const idle = (await files.listAll()).filter(({ volume }) => !this.isBusy(volume));
    const surplus = selectSurplus(idle, this.clock.now());
    for (const snapshot of surplus) await this.discard(snapshot, 'the node has too many snapshots');
    const { outdated, others } = orderForRemoval(
      idle.filter((one) => !surplus.includes(one)),
      this.clock.now(),
    );
    const reason = 'its disk is short of space';
    for (const snapshot of outdated) if (await isShort(retainedHeadroom)) await this.discard(snapshot, reason);
    const copying = this.listRunning().filter(({ request }) => ['take', 'stage'].includes(request.action));
    // An incomplete copy goes before any complete one. The end of its task wakes this again.
    if (copying.length > 0 && (await isShort(LAST_HEADROOM))) {
      for (const { controller } of copying) controller.abort(new Error(reason));
      return;
    }
    for (const snapshot of others) if (await isShort(LAST_HEADROOM)) await this.discard(snapshot, reason);
  }

  private async discard(snapshot: StoredSnapshot, reason: string): Promise<void> {
    const text = `Deleting the snapshot ${snapshot.name} of the volume ${snapshot.volume}, because ${reason}`;
    this.logger.warn({ volume: snapshot.volume }, text);
    this.events.event('Warning', 'VolumeSnapshotDiscarded', text);
    await this.operations.files.remove(snapshot);
  }

  private async report(): Promise<string> {
    const byVolume = Map.groupBy(await this.operations.files.listAll(), ({ volume }) => volume);
    const entries = [...byVolume].map(([volume, all]) => [volume, all.map(({ name, time }) => ({ name, time }))]);
    return JSON.stringify(Object.fromEntries(entries));
  }
}
