import { randomUUID } from 'node:crypto';
import { Inject, Injectable } from '@nestjs/common';
import { type Lease, resources } from '#api';
import { type Clock, type DeepReadonly, encodeJson, type KubernetesObject } from '#machinery';
import { type KeyValueStore, type RequestOp } from '#store';
import { objectKey, prefixEnd, resourceKeyPrefix } from '../../core/cache/keys';
import { type StoredValue } from '../../core/cache/stored-value';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLOCK, STORE } from '../../core/tokens';
import { type Author, type ChangeRecord, describeChange } from './change-record';

/** A change that a reader has not acknowledged yet. */
export interface PendingChange extends ChangeRecord {
  readonly id: string;
  /** The UID of the object's Namespace. Absent for cluster-scoped objects, and in the records of earlier versions. */
  readonly namespaceUid?: string;
  /** The object's resourceVersion after the change. */
  readonly resourceVersion: string;
}

const isUnreadable = ({ problem }: StoredValue): boolean => problem !== undefined;

/** Who reads changes renews this lease. Changes are kept for its reader as long as it lasts. */
const lease = { namespace: 'kube-system', name: 'nestor-history' } as const;
const leaseKey = objectKey(
  resourceKeyPrefix(resources.leases.group, resources.leases.plural),
  lease.namespace,
  lease.name,
);
const prefix = '/nestor/changes/';
/** Limits the memory of the store, which also holds these changes. */
const MAX_PENDING_BYTES = 64 << 20;
/** For larger objects, only the fact of the change is recorded, so that both fit in one transaction. */
const MAX_OBJECT_BYTES = 1 << 20;
/** Keeps a response below the size limit of messages on the bus. */
const MAX_RESPONSE_BYTES = 512 << 10;
const MAX_RESPONSE = 500;

/**
 * Keeps changes of objects until a reader has acknowledged them. A change is written in the transaction of the object, so that neither exists
 * without the other. Without a reader it costs nothing.
 */
@Injectable()
export class ChangeLog {
  /** Bytes that this gateway has written since the log was last known to be empty. */
  private pendingBytes = 0;
  private isCounting = false;

  constructor(
    @Inject(STORE) private readonly store: KeyValueStore,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly table: ResourceTable,
  ) {}

  /** The operation that records a write, for its transaction. Undefined if nobody reads, or the change is not worth recording. */
  operationFor(
    key: string,
    before: DeepReadonly<KubernetesObject> | undefined,
    after: DeepReadonly<KubernetesObject> | undefined,
    objectBytes: number,
    context: Author,
  ): RequestOp | undefined {
    const now = this.clock.now();
    if (!this.hasReader(now) || this.isFull()) return undefined;
    const change = describeChange(key, before, after, context, now);
    if (change === undefined) return undefined;
    const namespaces = this.table.require(resources.namespaces);
    const namespaceUid = namespaces.cache.get(namespaces.key('', change.namespace))?.object.metadata?.uid;
    const record = { ...change, namespaceUid };
    const isLarge = objectBytes > MAX_OBJECT_BYTES;
    const value = Buffer.from(encodeJson(isLarge ? { ...record, changes: [], isTruncated: true } : record));
    this.pendingBytes += value.length;
    const order = now.toString(36).padStart(9, '0');
    return { type: 'put', request: { key: `${prefix}${order}-${randomUUID()}`, value } };
  }

  /** Records a request that stores no object, as the creation of `description`. */
  async recordRequest(key: string, description: KubernetesObject, author: Author): Promise<void> {
    const operation = this.operationFor(key, undefined, description, 0, author);
    if (operation !== undefined) await this.store.txn({ compare: [], success: [operation], failure: [] });
  }

  /** The oldest changes that are not acknowledged. */
  async pending(): Promise<readonly PendingChange[]> {
    const { kvs: found, more } = await this.store.range({
      key: prefix,
      rangeEnd: prefixEnd(prefix),
      limit: MAX_RESPONSE,
    });
    if (!more) this.pendingBytes = 0;
    const lost = found.filter(isUnreadable);
    // Their key is gone. They would be in the way of all later changes.
    if (lost.length > 0) await this.acknowledge(lost.map(({ key }) => key.slice(prefix.length)));
    const kvs = found.filter((kv) => !lost.includes(kv));
    let bytes = 0;
    const fitting = kvs.filter(({ value }, index) => (bytes += value.length) <= MAX_RESPONSE_BYTES || index === 0);
    return fitting.map(({ key, value, modRevision }) => ({
      ...(JSON.parse(Buffer.from(value).toString('utf8')) as ChangeRecord),
      id: key.slice(prefix.length),
      resourceVersion: String(modRevision),
    }));
  }

  /** Removes changes that a reader has stored. */
  async acknowledge(ids: readonly string[]): Promise<void> {
    const success = ids.map((id): RequestOp => ({ type: 'delete', request: { key: `${prefix}${id}` } }));
    // etcd accepts 128 operations in a transaction.
    for (let start = 0; start < success.length; start += 100) {
      await this.store.txn({ compare: [], success: success.slice(start, start + 100), failure: [] });
    }
  }

  private hasReader(now: number): boolean {
    const stored = this.table.require(resources.leases).cache.get(leaseKey);
    if (stored === undefined) return false;
    const { renewTime, leaseDurationSeconds = 0 } = (stored.object as DeepReadonly<Lease>).spec ?? {};
    return renewTime !== undefined && now < Date.parse(renewTime) + leaseDurationSeconds * 1000;
  }

  /** A reader that is down for long must not fill the store. */
  private isFull(): boolean {
    if (this.pendingBytes < MAX_PENDING_BYTES) return false;
    if (!this.isCounting) void this.count();
    return true;
  }

  private async count(): Promise<void> {
    this.isCounting = true;
    try {
      const { count } = await this.store.range({ key: prefix, rangeEnd: prefixEnd(prefix), countOnly: true });
      if (count === 0) this.pendingBytes = 0;
    } catch {
      // The next write counts again.
    } finally {
      this.isCounting = false;
    }
  }
}
