import { Inject, Injectable, type OnModuleDestroy } from '@nestjs/common';
import { type PodCondition, type PodStatus, resources } from '#api';
import { type ObjectClient } from '#client';
import { deepEqualSemantic } from '#controller';
import { inspectedCondition } from '#images/pins';
import { backoffMs, type Clock, type DeepReadonly, findCondition, hasReason, type Timer } from '#machinery';
import { postStartCondition, suspendingCondition } from '#pods';
import { type Logger } from '#telemetry';
import { type PodObject, podText, uidOf } from '../../pod-model/pod-containers';
import { CLIENT, CLOCK, LOGGER, RANDOM } from '../../tokens';

interface Entry {
  pod: PodObject;
  wanted: DeepReadonly<PodStatus>;
  /** The status in the API, as far as known, and its resource version. */
  written: DeepReadonly<PodStatus> | undefined;
  version: number;
  /** The latest pod from the API. It may arrive before the response to an earlier write. */
  observed?: PodObject;
  isQueued: boolean;
  isWriting: boolean;
  failures: number;
  waiters: ((isWritten: boolean) => void)[];
}

const maxConcurrentWrites = 8;
/** How long to wait for more changes before a write, so that short-lived states are not written. */
const gatherMs = 5;

/**
 * Writes pod statuses to the API: only if they changed, always the latest, with limited concurrency, and with retries.
 * Conditions of other components are not touched (strategic merge by type). The API rejects a write if the pod was
 * replaced by another of the same name, because the patch contains the UID.
 */
@Injectable()
export class StatusWriter implements OnModuleDestroy {
  private readonly entries = new Map<string, Entry>();
  /** Waiting for `gatherMs`, and then for a free place among the concurrent writes. */
  private readonly gathering: Entry[] = [];
  private readonly queue: Entry[] = [];
  private readonly retries = new Set<Timer>();
  private timer: Timer | undefined;
  private active = 0;
  private retriesEnded = false;
  private isStopped = false;

  constructor(
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(RANDOM) private readonly random: () => number,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** The latest status that was set, whether it is written yet or not. */
  statusOf(uid: string): DeepReadonly<PodStatus> | undefined {
    return this.entries.get(uid)?.wanted;
  }

  set(pod: PodObject, status: DeepReadonly<PodStatus>): void {
    const entry = this.entries.get(uidOf(pod));
    if (entry === undefined) {
      const fresh: Entry = {
        pod,
        wanted: status,
        written: pod.status,
        version: versionOf(pod),
        isQueued: false,
        isWriting: false,
        failures: 0,
        waiters: [],
      };
      this.entries.set(uidOf(pod), fresh);
      this.enqueue(fresh);
      return;
    }
    entry.pod = pod;
    entry.wanted = status;
    this.enqueue(entry);
  }

  /**
   * To be called when the pod changed in the API: restores a status that another client has changed. Versions older
   * than the last write are ignored.
   */
  observe(pod: PodObject): void {
    const entry = this.entries.get(uidOf(pod));
    if (entry === undefined) return;
    entry.observed = pod;
    if (entry.isQueued || entry.isWriting || versionOf(pod) <= entry.version) return;
    entry.written = pod.status;
    entry.version = versionOf(pod);
    this.enqueue(entry);
  }

  /** Resolves to true when all changes so far are written, or the pod no longer exists; to false if they will not be written. */
  flushed(uid: string): Promise<boolean> {
    const entry = this.entries.get(uid);
    if (entry === undefined || (!entry.isQueued && !entry.isWriting)) return Promise.resolve(true);
    if (this.retriesEnded && entry.failures > 0) return Promise.resolve(false);
    return new Promise((resolve) => entry.waiters.push(resolve));
  }

  /** To be called when the pod is deleted. */
  forget(uid: string): void {
    const entry = this.entries.get(uid);
    this.entries.delete(uid);
    if (entry !== undefined) settle(entry, true);
  }

  /** From now on, a write that fails is not repeated. To be called before waiting for pods, which may wait for their status. */
  endRetries(): void {
    this.retriesEnded = true;
    for (const timer of this.retries) timer.cancel();
    for (const entry of this.entries.values()) if (entry.failures > 0) settle(entry, false);
  }

  onModuleDestroy(): void {
    this.endRetries();
    this.isStopped = true;
    this.timer?.cancel();
    for (const entry of this.entries.values()) settle(entry, false);
  }

  private enqueue(entry: Entry): void {
    if (this.isStopped || entry.isQueued || entry.isWriting) return;
    if (entry.written !== undefined && deepEqualSemantic(comparable(entry.wanted), comparable(entry.written))) return;
    entry.isQueued = true;
    this.gathering.push(entry);
    this.timer ??= this.clock.setTimer(gatherMs, () => {
      this.timer = undefined;
      this.queue.push(...this.gathering.splice(0));
      this.pump();
    });
  }

  private pump(): void {
    while (this.active < maxConcurrentWrites && !this.isStopped) {
      const entry = this.queue.shift();
      if (entry === undefined) return;
      entry.isQueued = false;
      if (this.entries.get(uidOf(entry.pod)) !== entry) continue;
      this.active++;
      entry.isWriting = true;
      void this.write(entry).finally(() => {
        this.active--;
        this.pump();
      });
    }
  }

  private async write(entry: Entry): Promise<void> {
    const { pod, wanted } = entry;
    const { namespace = '', name = '' } = pod.metadata ?? {};
    try {
      const patch = { metadata: { uid: uidOf(pod) }, status: statusPatch(wanted, entry.written) };
      const options = { subresource: 'status' };
      const response = await this.client.patch(resources.pods, { namespace, name }, 'strategic', patch, options);
      entry.written = wanted;
      entry.version = versionOf(response);
      entry.failures = 0;
    } catch (error) {
      // The pod was deleted, or replaced by another of the same name.
      if (!hasReason(error, 'NotFound', 'Conflict')) return this.retry(entry, error);
      entry.written = wanted;
    }
    entry.isWriting = false;
    if (entry.wanted !== wanted) this.enqueue(entry);
    if (entry.observed !== undefined) this.observe(entry.observed);
    if (!entry.isQueued) settle(entry, true);
  }

  private retry(entry: Entry, error: unknown): void {
    const { clock, random, logger } = this;
    entry.failures++;
    logger.warn({ err: error, pod: podText(entry.pod) }, 'cannot write pod status');
    const delayMs = backoffMs(entry.failures, { firstMs: 100, maxMs: 10_000 }, random);
    if (this.retriesEnded) return settle(entry, false);
    const timer = clock.setTimer(delayMs, () => {
      this.retries.delete(timer);
      entry.isWriting = false;
      this.enqueue(entry);
    });
    this.retries.add(timer);
  }
}

/** Resource versions are store revisions, which only increase. */
function versionOf({ metadata }: PodObject): number {
  return Number(metadata?.resourceVersion ?? 0);
}

function settle(entry: Entry, isWritten: boolean): void {
  for (const resolve of entry.waiters.splice(0)) resolve(isWritten);
}

/** Conditions that are removed when they no longer hold. */
const transientConditions = ['PodResizePending', 'PodResizeInProgress', postStartCondition, suspendingCondition];
const owned = new Set([
  ...['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady', 'PodScheduled'],
  'AllContainersRestarting',
  inspectedCondition,
  ...transientConditions,
]);

function comparable({ conditions = [], ...status }: DeepReadonly<PodStatus>): object {
  const own = conditions.filter(({ type }) => owned.has(type));
  return { ...status, conditions: Object.fromEntries(own.map((condition) => [condition.type, condition])) };
}

/**
 * The patch from `written` to `wanted`. It removes fields that this node has set before and that are no longer in
 * `wanted`.
 */
export function statusPatch(wanted: DeepReadonly<PodStatus>, written: DeepReadonly<PodStatus> | undefined): object {
  const patch: Record<string, unknown> = { ...wanted };
  for (const field of ['reason', 'message', 'podIP'] as const) {
    if (wanted[field] === undefined && written?.[field] !== undefined) patch[field] = null;
  }
  for (const field of ['podIPs', 'hostIPs'] as const) {
    const kept = wanted[field] ?? [];
    const gone = (written?.[field] ?? []).filter(({ ip }) => !kept.some((other) => other.ip === ip));
    if (gone.length > 0) patch[field] = [...kept, ...gone.map(({ ip }) => ({ ip, $patch: 'delete' }))];
  }
  const ended = transientConditions.filter((type) => findCondition(written, type) && !findCondition(wanted, type));
  // Conditions are merged by type, field by field, so that removed fields must be set to null.
  const conditions = (wanted.conditions ?? []).map((condition) => {
    const before = findCondition(written, condition.type);
    const cleared: Partial<Record<keyof PodCondition, null>> = {};
    for (const field of ['reason', 'message'] as const) {
      if (condition[field] === undefined && before?.[field] !== undefined) cleared[field] = null;
    }
    return { ...condition, ...cleared };
  });
  patch.conditions = [...conditions, ...ended.map((type) => ({ type, $patch: 'delete' }))];
  return patch;
}
