import {
  type KeyValue,
  type KeyValueStore,
  type RangeResponse,
  type RequestOp,
  StoreError,
  type TxnResponse,
} from '#store';
import { type Random } from '#testing';
import { type CompactionState } from './compactor';
import { type Operation } from './history';
import { decodeValue, encodeValue, wasNeverSent } from './values';

/** The state of a key at one revision. */
export interface Entry {
  readonly key: string;
  readonly value: number;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
}

export type LedgerInput =
  /** Lists all keys. */
  | { readonly type: 'list'; readonly revision?: number; readonly isSerializable?: boolean }
  /**
   * Writes all values (0 deletes the key) if all expected mod revisions match (0: the key does not exist). Each value is used
   * only once, and at least one is not 0.
   */
  | {
      readonly type: 'move';
      readonly expected: readonly (readonly [key: string, modRevision: number])[];
      readonly writes: readonly (readonly [key: string, value: number])[];
    };

export interface LedgerOutput {
  readonly revision: number;
  /** Whether a move's conditions were met. */
  readonly succeeded: boolean;
  /** All keys after the operation. */
  readonly entries: readonly Entry[];
}

export type LedgerOperation = Operation<LedgerInput, LedgerOutput>;

export const LEDGER = 's/';
export const LEDGER_END = 's0';
const KEYS = 10;
/** Large values, so that snapshots are frequent and writes span several sectors. */
const MAX_VALUE_BYTES = 4_096;
/** How far before and after the compacted revision clients read. */
const [MAX_BEFORE_COMPACTION, MAX_AFTER_COMPACTION] = [3, 60];

/** Clients that change several keys in a transaction, and list all keys: linearizable, serializable, and at old revisions. */
export class Ledger {
  readonly operations: LedgerOperation[] = [];
  readonly violations: string[] = [];
  private isOver = false;
  private readonly clients: Promise<void>[] = [];

  /** @param nextValue returns a value that was not used before */
  constructor(
    private readonly now: () => number,
    private readonly nextValue: () => number,
    private readonly compaction: CompactionState,
  ) {}

  add(stores: () => readonly KeyValueStore[], random: Random): void {
    const client = this.client(1_000 + this.clients.length, stores, random);
    // `finish` reports the error.
    client.catch(() => undefined);
    this.clients.push(client);
  }

  async finish(): Promise<void> {
    this.isOver = true;
    await Promise.all(this.clients);
  }

  private async client(client: number, stores: () => readonly KeyValueStore[], random: Random): Promise<void> {
    let known: readonly Entry[] = [];
    while (!this.isOver) {
      const input = this.randomInput(known, random);
      const call = this.now();
      const compacted = this.compaction.acknowledged;
      try {
        const output = await perform(random.one(stores()), input, random);
        this.operations.push({ client, input, call, return: this.now(), output });
        known = output.entries;
        if (isCompacted(input, compacted))
          this.violations.push(`read at ${input.revision}, although ${compacted} was compacted`);
      } catch (error) {
        if (!(error instanceof StoreError)) throw error;
        this.checkError(input, error);
        if (input.type === 'move' && !wasNeverSent(error))
          this.operations.push({ client, input, call, return: Infinity });
        await new Promise((resolve) => setTimeout(resolve, random.between(10, 100)));
      }
    }
  }

  private checkError(input: LedgerInput, error: StoreError): void {
    if (['unavailable', 'closed', 'no-space'].includes(error.code)) return;
    if (input.type === 'list' && input.revision !== undefined) {
      if (error.code === 'compacted' && input.revision < this.compaction.requested) return;
      // A serializable read at a member that is behind.
      if (error.code === 'future-revision' && input.isSerializable === true) return;
    }
    this.violations.push(`${JSON.stringify(input)} failed with ${error.code}: ${error.message}`);
  }

  private randomInput(known: readonly Entry[], random: Random): LedgerInput {
    if (random.chance(0.4)) {
      const isSerializable = random.chance(0.5);
      const isBeforeCompaction = random.chance(0.3);
      const revision =
        this.compaction.requested +
        (isBeforeCompaction ? -random.between(1, MAX_BEFORE_COMPACTION) : random.between(0, MAX_AFTER_COMPACTION));
      const exists = revision > 0 && revision <= Math.max(0, ...known.map(({ modRevision }) => modRevision));
      return { type: 'list', isSerializable, ...(exists && random.chance(0.5) ? { revision } : {}) };
    }
    const keys = random.shuffled(Array.from({ length: KEYS }, (_, number) => `${LEDGER}${number}`));
    const expected = keys
      .slice(0, random.between(0, 3))
      .map((key) => [key, known.find((entry) => entry.key === key)?.modRevision ?? 0] as const);
    // Write some of the compared keys, and others.
    const writes = random
      .shuffled(keys.slice(0, 5))
      .slice(0, random.between(1, 4))
      .map((key, at) => [key, at > 0 && random.chance(0.4) ? 0 : this.nextValue()] as const);
    return { type: 'move', expected, writes };
  }
}

/** Serializable reads are exempt, because the member may not have applied the compaction yet. */
function isCompacted(input: LedgerInput, compacted: number): input is LedgerInput & { readonly revision: number } {
  return (
    input.type === 'list' && input.isSerializable !== true && input.revision !== undefined && input.revision < compacted
  );
}

async function perform(store: KeyValueStore, input: LedgerInput, random: Random): Promise<LedgerOutput> {
  const everything = { key: LEDGER, rangeEnd: LEDGER_END };
  if (input.type === 'list') {
    const { revision, isSerializable = false } = input;
    const request = { ...everything, ...(revision && { revision }), serializable: isSerializable };
    if (random.chance(0.7)) {
      const response = await store.range(request);
      return { revision: response.revision, succeeded: true, entries: entriesOf(response) };
    }
    const response = await store.txn({ compare: [], success: [{ type: 'range', request }] });
    return { revision: response.revision, succeeded: true, entries: entriesIn(response) };
  }
  const listAll: RequestOp = { type: 'range', request: everything };
  const response = await store.txn({
    compare: input.expected.map(([key, operand]) => ({ key, target: 'mod', result: 'equal', operand })),
    success: [
      ...input.writes.map(([key, value]): RequestOp => {
        if (value === 0) return { type: 'delete', request: { key } };
        return { type: 'put', request: { key, value: encodeValue(value, random.between(0, MAX_VALUE_BYTES)) } };
      }),
      listAll,
    ],
    failure: [listAll],
  });
  return { revision: response.revision, succeeded: response.succeeded, entries: entriesIn(response) };
}

function entriesIn({ responses }: TxnResponse): Entry[] {
  const last = responses.at(-1);
  if (last?.type !== 'range') throw new Error('the transaction has no response to its last request');
  return entriesOf(last.response);
}

function entriesOf({ kvs }: RangeResponse): Entry[] {
  return kvs.map(entryOf);
}

function entryOf({ key, value, createRevision, modRevision, version }: KeyValue): Entry {
  return { key, value: decodeValue(value), createRevision, modRevision, version };
}
