import { type PriorityLevelConfiguration } from '#api';
import { type DeepReadonly } from '#machinery';

/** How many seats the requests of a priority level may occupy at once. */
export interface SeatLimits {
  /** The level's share of the server. */
  readonly nominal: number;
  /** The part of it that no other level may borrow. */
  readonly lower: number;
  /** With seats that it borrows. */
  readonly upper: number;
  readonly isExempt: boolean;
}

type Level = DeepReadonly<PriorityLevelConfiguration>;

/** Distributes the seats of the server by the shares of the levels, with upstream's rounding. */
export function seatLimits(levels: readonly Level[], serverSeats: number): ReadonlyMap<string, SeatLimits> {
  const shares = levels.map(sharesOf);
  const sum = shares.reduce((total, share) => total + share, 0);
  const nominals = shares.map((share) => (sum === 0 ? 0 : Math.ceil((serverSeats * share) / sum)));
  const total = nominals.reduce((all, nominal) => all + nominal, 0);
  return new Map(
    levels.map((level, index) => {
      const { type, limited, exempt } = level.spec ?? {};
      const isExempt = type === 'Exempt';
      const nominal = nominals[index] ?? 0;
      const lendable = Math.round((nominal * ((isExempt ? exempt : limited)?.lendablePercent ?? 0)) / 100);
      const { borrowingLimitPercent } = limited ?? {};
      const upper =
        borrowingLimitPercent === undefined ? total : nominal + Math.round((nominal * borrowingLimitPercent) / 100);
      return [level.metadata?.name ?? '', { nominal, lower: nominal - lendable, upper, isExempt }];
    }),
  );
}

function sharesOf({ spec }: Level): number {
  return spec?.type === 'Exempt'
    ? (spec.exempt?.nominalConcurrencyShares ?? 0)
    : (spec?.limited?.nominalConcurrencyShares ?? 30);
}

/** The seats that requests occupy. A level gets seats beyond its lower limit only while the other levels do not need them. */
export class Seats {
  private limits: ReadonlyMap<string, SeatLimits> = new Map();
  private total = 0;
  private readonly occupied = new Map<string, number>();

  /** Requests keep their seats if the limits change. */
  configure(limits: ReadonlyMap<string, SeatLimits>): void {
    this.limits = limits;
    this.total = [...limits.values()].reduce((sum, { nominal }) => sum + nominal, 0);
  }

  limitsOf(level: string): SeatLimits | undefined {
    return this.limits.get(level);
  }

  occupiedBy(level: string): number {
    return this.occupied.get(level) ?? 0;
  }

  /** @returns whether the request may start; it then has its seats */
  take(level: string, count: number): boolean {
    if (!this.hasRoom(level, count)) return false;
    this.occupied.set(level, this.occupiedBy(level) + count);
    return true;
  }

  release(level: string, count: number): void {
    const left = this.occupiedBy(level) - count;
    if (left > 0) this.occupied.set(level, left);
    else this.occupied.delete(level);
  }

  private hasRoom(level: string, count: number): boolean {
    const limits = this.limits.get(level);
    const own = this.occupiedBy(level);
    // A request that needs more seats than the level has runs alone.
    if (limits === undefined || limits.isExempt || own === 0) return true;
    if (own + count <= limits.lower) return true;
    if (own + count > limits.upper) return false;
    let reserved = own + count;
    for (const [name, { lower }] of this.limits) {
      if (name !== level) reserved += Math.max(lower, this.occupiedBy(name));
    }
    return reserved <= this.total;
  }
}
