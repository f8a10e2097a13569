import { Inject, Injectable } from '@nestjs/common';
import { type KubernetesObject, serviceUnavailable, timeout, unknownError } from '#machinery';
import {
  type Compare,
  type KeyValueStore,
  type RequestOp,
  StoreError,
  type TxnRequest,
  type TxnResponse,
} from '#store';
import { type GatewayConfig } from '../config';
import { CacheFeed, resourcePrefix } from '../core/cache/cache-feed';
import { decodeValue, type StoredValue } from '../core/cache/stored-value';
import { type VersionedObject, decodeStored, encodeForStore, storedAs } from '../core/cache/versioned-object';
import { timedOut } from '../core/request/request-timeout';
import { type WriteContext } from '../core/request/write-context';
import { CONFIG, STORE } from '../core/tokens';
import { ChangeLog } from './changes/change-log';
import { FenceGuard } from './fence-guard';
import { LeasePool } from './lease-pool';
import { ValueBuffers } from './value-buffers';

/** Additional comparisons and operations for a write's transaction, such as the allocation of addresses and ports. */
export interface TransactionPart {
  readonly compare: readonly Compare[];
  readonly success: readonly RequestOp[];
  /** Called once, with the revision of the write, or with undefined if it did not succeed. */
  settled?(revision: number | undefined): void;
}

/** Both parts in one transaction. */
export function joinParts(a: TransactionPart | undefined, b: TransactionPart | undefined): TransactionPart | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return {
    compare: [...a.compare, ...b.compare],
    success: [...a.success, ...b.success],
    settled(revision) {
      a.settled?.(revision);
      b.settled?.(revision);
    },
  };
}

export interface PutDecision {
  readonly type: 'put';
  readonly object: KubernetesObject;
  readonly part?: TransactionPart;
  /** Lifetime of the object in the store. */
  readonly ttlSeconds?: number;
}

/** The result of an update function. */
export type Decision =
  | PutDecision
  | { readonly type: 'delete'; readonly part?: TransactionPart }
  | { readonly type: 'keep' };

/**
 * Computes an update from the current state. Must be free of side effects: it is called again if the state was
 * outdated.
 */
export type Decide = (current: VersionedObject | undefined) => Decision | Promise<Decision>;

export interface Outcome {
  /** The state after the write; for a deletion the state that was deleted, at the deletion's revision. */
  readonly object: VersionedObject | undefined;
}

/** Attempts before a request fails. Each conflict means that another writer has succeeded. */
const maximumAttempts = 100;

/** Writes objects with optimistic transactions on one key, beginning with the cached state. */
@Injectable()
export class ObjectStorage {
  private readonly buffers = new ValueBuffers();

  constructor(
    @Inject(STORE) private readonly store: KeyValueStore,
    private readonly feed: CacheFeed,
    private readonly leases: LeasePool,
    private readonly changes: ChangeLog,
    @Inject(CONFIG) private readonly config: GatewayConfig,
  ) {}

  /**
   * `GuaranteedUpdate`: computes the new state and writes it with compare-and-swap. Repeats both with the latest state
   * on conflicts. With a fence in the context the write succeeds only during the leader's term.
   * @throws Conflict if the term is over
   */
  update(key: string, decide: Decide, context: WriteContext): Promise<Outcome> {
    return this.buffers.lend((buffer) => this.updateWith(buffer, key, decide, context));
  }

  /** @param buffer for the encoded object. The result must not refer to it */
  private async updateWith(buffer: Buffer, key: string, decide: Decide, context: WriteContext): Promise<Outcome> {
    const { fence } = context;
    const guardian = fence === undefined ? undefined : new FenceGuard(fence, this);
    let current = this.cached(key);
    let isCurrent = false;
    for (let attempt = 0; attempt < maximumAttempts; attempt++) {
      let decision: Decision;
      try {
        decision = await decide(current);
      } catch (error) {
        if (isCurrent) throw error;
        // The error may be due to an outdated cache. Try again with the latest state.
        const latest = await this.read(key);
        isCurrent = true;
        if (latest?.revision === current?.revision) throw error;
        current = latest;
        continue;
      }
      if (decision.type === 'keep') {
        // Without a transaction, nothing else would reveal an outdated cache.
        const latest = isCurrent ? current : await this.read(key);
        if (latest?.revision === current?.revision) return { object: current };
        current = latest;
        isCurrent = true;
        continue;
      }
      const value = decision.type === 'put' ? encodeForStore(decision.object, buffer) : undefined;
      if (
        decision.type === 'put' &&
        decision.part === undefined &&
        current?.hasState(decision.object, value) === true
      ) {
        // An encrypted value may have been written with a former key.
        const stored = isCurrent && this.config.encryption === undefined ? undefined : await this.readValue(key);
        const latest = isCurrent && stored === undefined ? current : this.decode(stored);
        isCurrent = true;
        if (latest?.revision !== current.revision) {
          current = latest;
          continue;
        }
        // Writing the same object again encrypts it with the current key.
        if (stored?.isStale !== true) return { object: current };
      }
      const response = await this.write(key, current, decision, value, guardian, context);
      if (response.succeeded) {
        if (decision.type === 'delete' || value === undefined) {
          return { object: current?.at(response.revision) };
        }
        const seen = this.cached(key);
        if (seen?.revision === response.revision) return { object: seen };
        const copy = value.buffer === buffer.buffer ? Buffer.from(value) : value;
        const object = storedAs(key, decision.object, copy, response.revision);
        return { object: object ?? decodeStored(key, copy, response.revision) };
      }
      guardian?.outdated();
      const range = response.responses[0];
      current = this.decode(range?.type === 'range' ? range.response.kvs[0] : undefined);
      isCurrent = true;
    }
    throw timeout('the object changed too often to be written', 1);
  }

  /** Writes a decision if the object and everything that it depends on are unchanged. */
  private async write(
    key: string,
    current: VersionedObject | undefined,
    decision: Exclude<Decision, { type: 'keep' }>,
    value: Uint8Array | undefined,
    guardian: FenceGuard | undefined,
    context: WriteContext,
  ): Promise<TxnResponse> {
    const { part } = decision;
    const after = decision.type === 'put' ? decision.object : undefined;
    const endWrite = after && value && this.feed.ownWrites.begin(key, after, value);
    let revision: number | undefined;
    try {
      if (context.request?.hasTimedOut === true) throw timedOut();
      const write: RequestOp =
        decision.type === 'put' && value !== undefined
          ? { type: 'put', request: { key, value, ...(await this.leaseOf(decision.ttlSeconds)) } }
          : { type: 'delete', request: { key } };
      const record = this.changes.operationFor(key, current?.object, after, value?.byteLength ?? 0, context);
      const response = await this.txn({
        compare: [
          { key, target: 'mod', result: 'equal', operand: current?.revision ?? 0 },
          ...(part?.compare ?? []),
          ...((await guardian?.compare()) ?? []),
        ],
        success: [write, ...(part?.success ?? []), ...(record === undefined ? [] : [record])],
        failure: [{ type: 'range', request: { key } }],
      });
      if (response.succeeded) revision = response.revision;
      return response;
    } finally {
      endWrite?.();
      part?.settled?.(revision);
    }
  }

  /** Reads the latest state from the store. */
  async read(key: string): Promise<VersionedObject | undefined> {
    return this.decode(await this.readValue(key));
  }

  private async readValue(key: string): Promise<StoredValue | undefined> {
    const { kvs } = await guard(this.store.range({ key }));
    return kvs[0];
  }

  cached(key: string): VersionedObject | undefined {
    const prefix = resourcePrefix(key);
    return prefix === undefined ? undefined : this.feed.cache(prefix).get(key);
  }

  private decode(kv: StoredValue | undefined): VersionedObject | undefined {
    if (kv === undefined) return undefined;
    const cached = this.cached(kv.key);
    return cached?.revision === kv.modRevision ? cached : decodeValue(kv);
  }

  private async leaseOf(ttlSeconds: number | undefined): Promise<{ lease?: bigint }> {
    return ttlSeconds === undefined ? {} : { lease: await guard(this.leases.leaseFor(ttlSeconds)) };
  }

  private txn(request: TxnRequest): Promise<TxnResponse> {
    return guard(this.store.txn(request));
  }
}

/** Converts errors of the store to API errors. */
export async function guard<T>(promise: Promise<T>): Promise<T> {
  try {
    return await promise;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    switch (error.code) {
      case 'unavailable':
      case 'closed':
        throw serviceUnavailable(error.message);
      case 'request-too-large':
      case 'no-space':
        // Like upstream, return etcd's text as a 500 without a reason.
        throw unknownError(error.message);
      default:
        throw error;
    }
  }
}
