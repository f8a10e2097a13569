import { BrokenPromise, contains, empty, missingIn, type Write } from './writes';

/** Promises 1 and 3: follows what the pod of one cluster has seen. */
export class VisibleWrites {
  /** The last state that the pod has seen. */
  last = empty;
  /** A failover has lost these writes, and no person knows. */
  unnoticed: Write[] = [];
  /** By the ID of a move: the time after which a person has accepted the loss of writes. */
  readonly confirmed = new Map<string, number>();
  private readonly excused = new Set<Write>();
  /** The excused writes whose loss no person had accepted before the failover. */
  private readonly excusedByFailover = new Set<Write>();
  private hasFailedOver = false;
  private isAccepted = false;

  /** The next pod may lack these writes. */
  excuse(mayBeLost: (write: Write) => boolean): void {
    for (const write of missingIn([], this.last)) if (mayBeLost(write)) this.excused.add(write);
  }

  /** A person knows what the failovers so far have lost. */
  acceptLosses(): void {
    this.unnoticed = [];
    this.isAccepted = true;
  }

  /** A person has returned the volume to this data. They know of its writes, even if they leave it again before a pod has started. */
  noteRollback(data: Write): void {
    this.unnoticed = this.unnoticed.filter((write) => !contains(data, write));
  }

  /** For the cluster that a recovery founds. */
  copy(): VisibleWrites {
    const copy = new VisibleWrites();
    copy.last = this.last;
    for (const write of this.excused) copy.excused.add(write);
    return copy;
  }

  /** The controller has failed over by itself. */
  noteFailover(maxAgeSeconds = 0): void {
    const limit = this.last.time - 1000 * maxAgeSeconds;
    for (const write of missingIn([], this.last)) {
      if (write.time < limit || this.excused.has(write)) continue;
      this.excused.add(write);
      this.excusedByFailover.add(write);
    }
    this.hasFailedOver = true;
    this.isAccepted = false;
  }

  /** The pod has this data now. */
  serve(data: Write, host: string): void {
    const lost = missingIn([data], this.last);
    const unasked = lost.filter((write) => !this.excused.has(write));
    if (unasked.length > 0) {
      if (this.hasFailedOver)
        throw new BrokenPromise(1, 'a failover has lost writes that are older than failoverMaxAge');
      throw new BrokenPromise(3, `the pod on ${host} has gone back in time by ${unasked.length} writes`);
    }
    if (!this.isAccepted) this.unnoticed.push(...lost.filter((write) => this.excusedByFailover.has(write)));
    this.unnoticed = this.unnoticed.filter((write) => !contains(data, write));
    this.last = data;
    this.hasFailedOver = false;
    this.excused.clear();
    this.excusedByFailover.clear();
  }
}
