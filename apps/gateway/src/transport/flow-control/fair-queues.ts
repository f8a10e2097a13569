import { createHash } from 'node:crypto';

export interface QueueOptions {
  readonly queues: number;
  readonly handSize: number;
  readonly queueLengthLimit: number;
}

interface Queue<T> {
  readonly waiting: Waiting<T>[];
  executing: number;
  /** Virtual time at which the next request of the queue starts. */
  start: number;
}

export interface Waiting<T> {
  readonly value: T;
  readonly seats: number;
  readonly queue: Queue<T>;
}

/** Assumed for a request until its actual duration is known (upstream's value). */
const ESTIMATED_MS = 3;

/**
 * The waiting requests of a priority level, as upstream's: each flow has a few of the queues (shuffle sharding), so that a busy flow
 * can rarely fill all queues of another one. Queues get the same time, weighted by seats (start-time fair queuing). No I/O.
 */
export class FairQueues<T> {
  private readonly queues: readonly Queue<T>[];
  private virtualTime = 0;
  private count = 0;

  constructor(private readonly options: QueueOptions) {
    this.queues = Array.from({ length: options.queues }, () => ({ waiting: [], executing: 0, start: 0 }));
  }

  /** Number of waiting requests. */
  get length(): number {
    return this.count;
  }

  /** @returns undefined if the queue is full */
  enqueue(flow: string, value: T, seats: number): Waiting<T> | undefined {
    const queue = this.shortestOf(deal(flow, this.options));
    if (queue === undefined || queue.waiting.length >= this.options.queueLengthLimit) return undefined;
    if (queue.waiting.length === 0 && queue.executing === 0) queue.start = Math.max(queue.start, this.virtualTime);
    const request = { value, seats, queue };
    queue.waiting.push(request);
    this.count++;
    return request;
  }

  /** The request that is next in turn. */
  peek(): Waiting<T> | undefined {
    let next: Queue<T> | undefined;
    for (const queue of this.queues) {
      if (queue.waiting.length > 0 && (next === undefined || queue.start < next.start)) next = queue;
    }
    return next?.waiting[0];
  }

  /** Takes a request out of its queue to execute it. Call `finish` afterwards. */
  start(request: Waiting<T>): void {
    const { queue, seats } = request;
    queue.waiting.splice(queue.waiting.indexOf(request), 1);
    this.count--;
    this.virtualTime = Math.max(this.virtualTime, queue.start);
    queue.start += ESTIMATED_MS * seats;
    queue.executing++;
  }

  finish({ queue, seats }: Waiting<T>, durationMs: number): void {
    queue.start += (durationMs - ESTIMATED_MS) * seats;
    queue.executing--;
  }

  /** Removes a request that no longer waits. @returns whether it was there */
  remove(value: T): boolean {
    for (const { waiting } of this.queues) {
      const index = waiting.findIndex((request) => request.value === value);
      if (index < 0) continue;
      waiting.splice(index, 1);
      this.count--;
      return true;
    }
    return false;
  }

  /** Removes and returns all waiting requests. */
  drain(): readonly T[] {
    this.count = 0;
    return this.queues.flatMap(({ waiting }) => waiting.splice(0).map(({ value }) => value));
  }

  private shortestOf(hand: readonly number[]): Queue<T> | undefined {
    let shortest: Queue<T> | undefined;
    for (const index of hand) {
      const queue = this.queues[index];
      if (queue !== undefined && (shortest === undefined || loadOf(queue) < loadOf(shortest))) shortest = queue;
    }
    return shortest;
  }
}

function loadOf({ waiting, executing }: Queue<unknown>): number {
  return waiting.length + executing;
}

/** The queues of a flow, all different: a hand of cards from a deck that the hash of the flow shuffles. */
export function deal(flow: string, { queues, handSize }: Pick<QueueOptions, 'queues' | 'handSize'>): readonly number[] {
  let hash = createHash('sha256').update(flow).digest().readBigUInt64LE();
  const hand: number[] = [];
  for (let left = queues; left > queues - Math.min(handSize, queues); left--) {
    let card = Number(hash % BigInt(left));
    hash /= BigInt(left);
    // The card's position among those that are left.
    for (const taken of [...hand].sort((a, b) => a - b)) if (taken <= card) card++;
    hand.push(card);
  }
  return hand;
}
