import { type ResourceQuota } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type Compare } from '#store';
import { type TransactionPart } from '../../../storage/object-storage';
import { decodeStored, encodeForStore, type VersionedObject } from '../../../core/cache/versioned-object';

/**
 * Returns the quota with an object added to its usage, or undefined if that stays the same.
 * @throws Forbidden if the quota refuses the object
 */
export type QuotaChange = (quota: DeepReadonly<ResourceQuota>) => KubernetesObject | undefined;

/** The quotas of a namespace. */
export interface QuotaSource {
  /** May be outdated. */
  cached(namespace: string): readonly VersionedObject[];
  latest(namespace: string): Promise<readonly VersionedObject[]>;
  /** Sets the field managers of a quota that a write changes. */
  recordUpdate(changed: KubernetesObject, old: DeepReadonly<KubernetesObject>): Promise<void>;
}

/** The writes in one namespace that are being charged. */
interface Account {
  /** Charges that are being decided or wait for that. */
  deciding: number;
  /** Resolves when the last charge is decided. */
  last: Promise<void>;
  /** Transactions on their way to the store. They never reject. */
  readonly transactions: Set<Promise<void>>;
  /** Quotas as they are after these transactions, if all of them succeed. The cache may be behind. */
  readonly expected: Map<string, VersionedObject>;
  /** Whether a transaction has failed, so that `expected` is wrong. */
  isOutdated: boolean;
  /** How many additional charges wait for the transactions before them, because others write the same quotas. */
  cautious: number;
}

const cautiousAfterConflict = 16;

/**
 * Charges objects to quotas in the transaction that writes the objects. The usage in a quota's status therefore never
 * lags behind the stored objects, whichever gateway writes them, and whenever the controller counts them.
 *
 * A transaction requires the quotas as the one before it leaves them, but does not wait for it. If one fails, those
 * behind it fail, too, and are decided again.
 */
export class QuotaLedger {
  private readonly accounts = new Map<string, Account>();

  constructor(private readonly quotas: QuotaSource) {}

  /** Checks an object without charging it. @throws the error of `change` */
  async check(namespace: string, change: QuotaChange): Promise<void> {
    try {
      applyTo(this.quotas.cached(namespace), change);
    } catch {
      // Only the latest quotas may refuse an object: others may have been reduced meanwhile.
      applyTo(await this.quotas.latest(namespace), change);
    }
  }

  /**
   * Returns the operations that charge an object. The caller must call `settled`, and send transactions in the order in
   * which their charges resolve. Otherwise they fail and have to be repeated.
   * @throws the error of `change`
   */
  async charge(namespace: string, change: QuotaChange): Promise<TransactionPart | undefined> {
    if (this.quotas.cached(namespace).length === 0) return undefined;
    const account = this.accountOf(namespace);
    const previous = account.last;
    let decided: () => void = () => undefined;
    account.last = new Promise((resolve) => (decided = resolve));
    account.deciding++;
    await previous;
    try {
      const charged = await this.decide(namespace, account, change);
      return charged.length === 0 ? undefined : await this.transactionPart(namespace, account, charged);
    } finally {
      account.deciding--;
      this.closeIfUnused(namespace, account);
      decided();
    }
  }

  private accountOf(namespace: string): Account {
    const account = this.accounts.get(namespace) ?? {
      deciding: 0,
      last: Promise.resolve(),
      transactions: new Set(),
      expected: new Map(),
      isOutdated: false,
      cautious: 0,
    };
    this.accounts.set(namespace, account);
    return account;
  }

  private closeIfUnused(namespace: string, { deciding, transactions }: Account): void {
    if (deciding === 0 && transactions.size === 0) this.accounts.delete(namespace);
  }

  private async decide(namespace: string, account: Account, change: QuotaChange): Promise<readonly Charged[]> {
    if (account.cautious > 0) {
      account.cautious--;
      await Promise.all(account.transactions);
    }
    if (!account.isOutdated) {
      try {
        return applyTo(this.expected(namespace, account), change);
      } catch {
        // Transactions on their way may fail, and the controller may have reduced the usage.
      }
    }
    await Promise.all(account.transactions);
    account.expected.clear();
    account.isOutdated = false;
    return applyTo(await this.quotas.latest(namespace), change);
  }

  private expected(namespace: string, { expected }: Account): readonly VersionedObject[] {
    return this.quotas.cached(namespace).map((quota) => {
      const own = expected.get(quota.key);
      return own !== undefined && (own.revision === unknownRevision || own.revision > quota.revision) ? own : quota;
    });
  }

  private async transactionPart(
    namespace: string,
    account: Account,
    charged: readonly Charged[],
  ): Promise<TransactionPart> {
    for (const { before, after } of charged) await this.quotas.recordUpdate(after, before.object);
    const writes = charged.map(({ before, after }) => {
      const expected = decodeStored(before.key, encodeForStore(after), unknownRevision);
      account.expected.set(before.key, expected);
      return { before, expected };
    });
    let complete: () => void = () => undefined;
    const transaction = new Promise<void>((resolve) => (complete = resolve));
    account.transactions.add(transaction);
    return {
      compare: writes.map(({ before }) => isUnchanged(before)),
      success: writes.map(({ expected: { key, value } }) => ({ type: 'put', request: { key, value } })),
      settled: (revision) => {
        if (revision === undefined) {
          account.isOutdated = true;
          account.cautious = cautiousAfterConflict;
        } else {
          for (const { expected } of writes) {
            const isLast = account.expected.get(expected.key) === expected;
            if (isLast) account.expected.set(expected.key, expected.at(revision));
          }
        }
        account.transactions.delete(transaction);
        this.closeIfUnused(namespace, account);
        complete();
      },
    };
  }
}

/** The revision of a quota whose transaction has not been served yet. */
const unknownRevision = 0;

/**
 * The condition that a quota is still the same. While its revision is unknown, this compares its value. That fails if
 * quotas are encrypted at rest, and the next attempt knows the revision.
 */
function isUnchanged({ key, revision, value }: VersionedObject): Compare {
  return revision === unknownRevision
    ? { key, target: 'value', result: 'equal', operand: value }
    : { key, target: 'mod', result: 'equal', operand: revision };
}

/** A quota before and after a change. */
interface Charged {
  readonly before: VersionedObject;
  readonly after: KubernetesObject;
}

function applyTo(quotas: readonly VersionedObject[], change: QuotaChange): readonly Charged[] {
  return quotas.flatMap((before) => {
    const after = change(before.object);
    return after === undefined ? [] : [{ before, after }];
  });
}
