import { type Clock, type Timer } from '#machinery';
import { type ClusterEvent } from './cluster-event';
import { count } from './fit-error';
import { hasSameDemands, type PodInfo } from './pod-info';
import { PriorityHeap } from './priority-heap';
import { endsBackoffBefore, QueueLanes } from './queue-lanes';

export interface QueueSettings {
  /** Back-off after the first failed attempt. It doubles with each additional one. */
  readonly initialBackoffMs: number;
  readonly maxBackoffMs: number;
}

/** Upstream's defaults. */
export const defaultQueueSettings: QueueSettings = { initialBackoffMs: 1_000, maxBackoffMs: 10_000 };

/** Unschedulable pods are retried after this time even if no event can help them (upstream's podMaxInUnschedulablePodsDuration). */
const MAX_UNSCHEDULABLE_MS = 5 * 60_000;
/** Back-offs end at multiples of this time. Pods whose back-offs end together are retried by priority. */
const BACKOFF_WINDOW_MS = 1_000;

export interface QueuedPod {
  info: PodInfo;
  attempts: number;
  /** Monotonic time of the first attempt. */
  firstAttemptAt: number;
  /** Order of entry into the queue, which decides among equal priorities. */
  readonly turn: number;
}

const NO_PLUGINS: ReadonlySet<string> = new Set();

type Place = 'active' | 'backoff' | 'unschedulable' | 'gated' | 'in-flight';

interface Entry extends QueuedPod {
  place: Place;
  /** Number of failures that determine the back-off: errors in a row, or attempts without a fitting node. */
  failures: number;
  hasError: boolean;
  /** Monotonic time of the end of the last attempt. */
  failedAt: number;
  /** Monotonic time at which the back-off, or the time as unschedulable, ends. */
  due: number;
  /** The plugins that rejected the pod. */
  plugins: ReadonlySet<string>;
  /** While the scheduler evicts pods for this one, it is not retried. `woken`: an event arrived meanwhile, so retry afterwards. */
  hold?: { woken: boolean } | undefined;
}

/** Whether an event can make a pod schedulable that these plugins have rejected. */
export type Benefits = (pod: PodInfo, plugins: ReadonlySet<string>, event: ClusterEvent) => boolean;

/**
 * Pending pods. *Active* pods can be scheduled, in order of priority and age. After a failed attempt a pod is *unschedulable* until an event can help it,
 * and then in *back-off* until enough time has passed, or until there are no active pods (KEP-5142). *Gated* pods wait until their scheduling gates are
 * removed (KEP-3521).
 */
export class SchedulingQueue {
  private readonly entries = new Map<string, Entry>();
  private readonly unschedulable = new Set<Entry>();
  private readonly lanes: QueueLanes<Entry>;
  /** Back-offs after errors. They never end early, so that a failing API server is not flooded. */
  private readonly errors = new PriorityHeap<Entry>(endsBackoffBefore);
  private turns = 0;
  private timer?: { readonly due: number; readonly timer: Timer } | undefined;

  constructor(
    private readonly clock: Clock,
    private readonly settings: QueueSettings,
    private readonly benefits: Benefits,
    /** Called when there may be a pod to pop. Not called from within `pop`. */
    private readonly wake: () => void,
    /** With it, the pods of the namespace with the lowest share go first among equal priorities. */
    shareOf?: (namespace: string) => number,
  ) {
    this.lanes = new QueueLanes((entry, place) => this.isAt(entry, place), shareOf);
  }

  get size(): number {
    return this.entries.size;
  }

  has(uid: string): boolean {
    return this.entries.has(uid);
  }

  counts(): Record<Exclude<Place, 'in-flight'>, number> {
    const counts = { active: 0, backoff: 0, unschedulable: 0, gated: 0 };
    for (const entry of this.entries.values()) if (entry.place !== 'in-flight') counts[entry.place]++;
    return counts;
  }

  /** The number of pods that want a node now. */
  waitingByNamespace(): Map<string, number> {
    const counts = new Map<string, number>();
    for (const { info, place } of this.entries.values()) if (place !== 'gated') count(counts, info.namespace);
    return counts;
  }

  /** Adds or updates a pod. If the update can make an unschedulable pod schedulable, it is retried. */
  add(info: PodInfo): void {
    const known = this.entries.get(info.uid);
    if (known === undefined) {
      const state = { place: 'gated', failures: 0, hasError: false, failedAt: 0, due: 0, plugins: NO_PLUGINS } as const;
      const entry: Entry = { info, attempts: 0, firstAttemptAt: 0, turn: this.turns++, ...state };
      this.entries.set(info.uid, entry);
      this.activate(entry);
      return;
    }
    const old = known.info;
    known.info = info;
    if (known.place === 'gated') this.activate(known);
    else if (known.place === 'unschedulable' && !hasSameDemands(old.pod, info.pod))
      this.consider(known, { kind: 'TargetPod', old, new: info });
  }

  /** The pod was scheduled, or it no longer exists. */
  remove(uid: string): void {
    const entry = this.entries.get(uid);
    if (entry === undefined) return;
    this.entries.delete(uid);
    this.unschedulable.delete(entry);
  }

  /** The next pod to schedule. After the attempt, call `remove`, `retryLater` or `park`. */
  pop(): QueuedPod | undefined {
    const entry = this.lanes.pop();
    if (entry === undefined) return undefined;
    entry.place = 'in-flight';
    if (entry.attempts === 0) entry.firstAttemptAt = this.clock.monotonic();
    entry.attempts++;
    return entry;
  }

  /** The attempt failed with an error. Retries after the back-off. */
  retryLater(uid: string): void {
    const entry = this.entries.get(uid);
    if (entry === undefined) return;
    this.fail(entry, true);
    this.backOff(entry);
  }

  /**
   * No node fits. Holds the pod until an event can help it.
   * @param plugins the plugins that rejected the pod
   * @param isHeld whether to wait for `release` too
   */
  park(uid: string, plugins: ReadonlySet<string>, isHeld = false): void {
    const entry = this.entries.get(uid);
    if (entry === undefined) return;
    this.fail(entry, false);
    entry.place = 'unschedulable';
    entry.plugins = plugins;
    entry.hold = isHeld ? { woken: false } : undefined;
    entry.due = entry.failedAt + MAX_UNSCHEDULABLE_MS;
    this.unschedulable.add(entry);
    if (!isHeld) this.lanes.markFailure(entry);
    this.arm(entry.due);
  }

  /** Ends the hold of a parked pod. Retries it if an event has occurred that can help it, or if `retry` is set. */
  release(uid: string, retry = false): void {
    const entry = this.entries.get(uid);
    if (entry?.hold === undefined) return;
    const { woken } = entry.hold;
    entry.hold = undefined;
    if (woken || retry) this.retry(entry);
  }

  /** Retries the unschedulable pods that a change of the cluster can help. @param isConcerned limits the pods */
  onEvent(event: ClusterEvent, isConcerned: (pod: PodInfo) => boolean = () => true): void {
    for (const entry of this.unschedulable) if (isConcerned(entry.info)) this.consider(entry, event);
  }

  /** Retries all unschedulable pods, because they may now preempt others. */
  retryAll(): void {
    for (const entry of this.unschedulable) this.retryUnlessHeld(entry);
  }

  stop(): void {
    this.timer?.timer.cancel();
    this.timer = undefined;
    this.entries.clear();
    this.unschedulable.clear();
    this.lanes.clear();
  }

  /** Removed pods stay in the heaps until they are popped. */
  private isAt(entry: Entry, place: Place): boolean {
    return entry.place === place && this.entries.get(entry.info.uid) === entry;
  }

  private fail(entry: Entry, hasError: boolean): void {
    entry.failures = entry.hasError === hasError ? entry.failures + 1 : 1;
    entry.hasError = hasError;
    entry.failedAt = this.clock.monotonic();
  }

  private consider(entry: Entry, event: ClusterEvent): void {
    if (entry.plugins.size === 0 || this.benefits(entry.info, entry.plugins, event)) this.retryUnlessHeld(entry);
  }

  private retryUnlessHeld(entry: Entry): void {
    if (entry.hold === undefined) this.retry(entry);
    else entry.hold.woken = true;
  }

  private retry(entry: Entry): void {
    this.unschedulable.delete(entry);
    if (this.backoffEnd(entry) > this.clock.monotonic()) this.backOff(entry);
    else this.activate(entry);
  }

  private activate(entry: Entry): void {
    if ((entry.info.pod.spec?.schedulingGates ?? []).length > 0) {
      entry.place = 'gated';
      return;
    }
    entry.place = 'active';
    this.lanes.push(entry, 'active');
    this.wake();
  }

  private backOff(entry: Entry): void {
    entry.place = 'backoff';
    entry.due = this.backoffEnd(entry);
    if (entry.hasError) this.errors.push(entry);
    else this.lanes.push(entry, 'backoff');
    this.arm(entry.due);
    if (!entry.hasError) this.wake();
  }

  private backoffEnd({ failedAt, failures }: Entry): number {
    const { initialBackoffMs, maxBackoffMs } = this.settings;
    const end = failedAt + Math.min(maxBackoffMs, initialBackoffMs * 2 ** (failures - 1));
    return Math.floor(end / BACKOFF_WINDOW_MS) * BACKOFF_WINDOW_MS;
  }

  /** One timer for the earliest due entry. */
  private arm(due: number): void {
    if (this.timer !== undefined && this.timer.due <= due) return;
    this.timer?.timer.cancel();
    this.timer = { due, timer: this.clock.setTimer(Math.max(0, due - this.clock.monotonic()), () => this.flush()) };
  }

  private flush(): void {
    this.timer = undefined;
    const now = this.clock.monotonic();
    let next = Infinity;
    for (const heap of [...this.lanes.backoffHeaps(), this.errors]) {
      for (let entry = heap.peek(); entry !== undefined; entry = heap.peek()) {
        if (this.isAt(entry, 'backoff') && entry.due > now) {
          next = Math.min(next, entry.due);
          break;
        }
        heap.pop();
        if (this.isAt(entry, 'backoff')) this.activate(entry);
      }
    }
    for (const entry of this.unschedulable) {
      if (entry.due > now || entry.hold !== undefined)
        next = Math.min(next, Math.max(entry.due, now + BACKOFF_WINDOW_MS));
      else this.retry(entry);
    }
    if (next < Infinity) this.arm(next);
  }
}
