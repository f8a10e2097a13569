import { type Clock, type Timer } from '#machinery';

/** Something that ends when nothing happens for too long. */
export interface Expiring {
  /** On the monotonic clock, in milliseconds. */
  deadline: number;
  expire(): void;
}

const intervalMs = 1_000;
const minimumMs = 20;

/**
 * Ends connections after their deadlines. One timer for all, since a timer for each step of each request would cost more than the step. It fires
 * once a second, and earlier only for deadlines that are due before.
 */
export class Deadlines {
  private readonly members = new Set<Expiring>();
  private timer: Timer | undefined;
  private nextCheck = Infinity;

  /** @param onError gets what a member throws when it expires. The other members are not affected. */
  constructor(
    private readonly clock: Clock,
    private readonly onError: (error: unknown) => void,
  ) {}

  /** The deadline of something that may take this long from now on. */
  after(milliseconds: number): number {
    const deadline = this.clock.monotonic() + milliseconds;
    if (deadline < this.nextCheck && this.members.size > 0) this.schedule(deadline);
    return deadline;
  }

  add(member: Expiring): void {
    this.members.add(member);
    if (this.timer === undefined || member.deadline < this.nextCheck) this.schedule(member.deadline);
  }

  delete(member: Expiring): void {
    this.members.delete(member);
  }

  stop(): void {
    this.members.clear();
    this.timer?.cancel();
    this.timer = undefined;
  }

  private schedule(deadline: number): void {
    const now = this.clock.monotonic();
    const wait = Math.min(intervalMs, Math.max(minimumMs, deadline - now));
    this.timer?.cancel();
    this.nextCheck = now + wait;
    this.timer = this.clock.setTimer(wait, () => this.check());
  }

  private expire(member: Expiring): void {
    try {
      member.expire();
    } catch (error) {
      this.members.delete(member);
      this.onError(error);
    }
  }

  private check(): void {
    this.timer = undefined;
    this.nextCheck = Infinity;
    const now = this.clock.monotonic();
    let earliest = Infinity;
    for (const member of this.members) {
      if (member.deadline <= now) this.expire(member);
      else earliest = Math.min(earliest, member.deadline);
    }
    if (this.members.size > 0 && (this.timer === undefined || earliest < this.nextCheck)) this.schedule(earliest);
  }
}
