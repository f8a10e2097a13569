import { type KeyValueStore, StoreError } from '#store';
import { type Random } from '#testing';

const TTL_S = 3;
/** How late a lease may expire in a healthy cluster. */
const MAX_EXPIRY_DELAY_MS = 60_000;

/**
 * Grants leases, renews each for a while, and checks that its key is deleted in time: not before the TTL has passed since the
 * last successful renewal was sent, and not much later. A key that was detached from the lease must stay.
 */
export class LeaseChecker {
  readonly violations: string[] = [];
  /** Number of expired leases. */
  ended = 0;
  private isOver = false;
  private readonly work: Promise<void>;

  constructor(
    private readonly stores: () => readonly KeyValueStore[],
    private readonly random: Random,
    private readonly now: () => number,
    private readonly prefix = 'lease/',
  ) {
    this.work = this.run();
    // `finish` reports the error.
    this.work.catch(() => undefined);
  }

  async finish(): Promise<void> {
    this.isOver = true;
    await this.work;
  }

  private async run(): Promise<void> {
    for (let number = 1; !this.isOver; number++) {
      try {
        await this.checkLease(`${this.prefix}${number}`);
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        await this.pause(200);
      }
    }
  }

  private async checkLease(key: string): Promise<void> {
    let safeUntil = this.now() + TTL_S * 1_000;
    const { id } = await this.any().leaseGrant(TTL_S);
    await this.any().put({ key, value: Buffer.from('held'), lease: id });
    const detached = `${key}/detached`;
    await this.any().put({ key: detached, value: Buffer.from('held'), lease: id });
    await this.any().put({ key: detached, value: Buffer.from('kept') });
    for (let renewals = this.random.between(0, 4); renewals > 0 && !this.isOver; renewals--) {
      await this.pause(700);
      const asked = this.now();
      try {
        if ((await this.any().leaseKeepAlive(id)) > 0) safeUntil = Math.max(safeUntil, asked + TTL_S * 1_000);
      } catch (error) {
        // Without a response the renewal may not have happened.
        if (!(error instanceof StoreError)) throw error;
      }
    }
    await this.checkExpiry(key, safeUntil);
    const { kvs } = await this.any().range({ key: detached });
    if (kvs.length === 0) this.violations.push(`${detached} was deleted with a lease from which it had been detached`);
    await this.any().deleteRange({ key: detached });
  }

  private async checkExpiry(key: string, safeUntil: number): Promise<void> {
    for (;;) {
      const asked = this.now();
      try {
        const { kvs } = await this.any().range({ key });
        const responded = this.now();
        if (kvs.length === 0) {
          if (responded < safeUntil)
            this.violations.push(`${key} was deleted ${Math.round(safeUntil - responded)} ms early`);
          this.ended++;
          return;
        }
        if (this.isOver && asked > safeUntil + MAX_EXPIRY_DELAY_MS) {
          this.violations.push(`${key} is still there ${Math.round(asked - safeUntil)} ms after its lease`);
          return;
        }
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
      }
      await this.pause(100);
    }
  }

  private any(): KeyValueStore {
    return this.random.one(this.stores());
  }

  private pause(ms: number): Promise<void> {
    return new Promise((resolve) => setTimeout(resolve, ms));
  }
}
