import { setTimeout as wait } from 'node:timers/promises';
import { type Client, type ClientDuplexStream } from '@grpc/grpc-js';
import { etcdserverpb, mvccpb, watchService } from '#protocols/etcd';
import { type KeyValueStore, StoreError } from '#store';
import { type Random } from '#testing';
import { type CompactionState } from './compactor';
import { LEDGER, LEDGER_END } from './ledger';
import { type Batch, type Change, changeOf } from './observer';

/** The batches that one watch delivered from revision `start` on. */
export interface Segment {
  readonly name: string;
  readonly start: number;
  readonly batches: readonly Batch[];
}

export interface Followed {
  readonly name: string;
  readonly store: KeyValueStore;
  readonly raw: Client;
}

type WatchStream = ClientDuplexStream<etcdserverpb.WatchRequest, etcdserverpb.WatchResponse>;

/**
 * Lists through one member and then watches through another, as caches do. The second member may be ahead or behind. A raw client
 * (`raw.ts`) makes repeated events visible.
 */
export class Follower {
  readonly segments: Segment[] = [];
  readonly violations: string[] = [];
  private isOver = false;
  private readonly work: Promise<void>;

  constructor(
    private readonly members: () => readonly Followed[],
    private readonly random: Random,
    private readonly compaction: CompactionState,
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
    while (!this.isOver) {
      const start = await this.list();
      if (start === undefined) await wait(100);
      else await this.watch(this.random.one(this.members()), start);
    }
  }

  /** @returns the revision to watch from; undefined if the list failed */
  private async list(): Promise<number | undefined> {
    // Sometimes start near the compacted revision instead.
    if (this.random.chance(0.2)) return Math.max(1, this.compaction.requested + this.random.between(-3, 20));
    try {
      const { store } = this.random.one(this.members());
      const serializable = this.random.chance(0.5);
      const { revision } = await store.range({ key: LEDGER, rangeEnd: LEDGER_END, keysOnly: true, serializable });
      return revision + 1;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      return undefined;
    }
  }

  private async watch({ name, raw }: Followed, start: number): Promise<void> {
    const { path, requestSerialize, responseDeserialize } = watchService.watch;
    const stream: WatchStream = raw.makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
    const batches: Batch[] = [];
    const ended = new AbortController();
    let last = start - 1;
    stream.on('error', () => ended.abort());
    stream.on('end', () => ended.abort());
    stream.on('data', ({ events, compactRevision }: etcdserverpb.WatchResponse) => {
      if (compactRevision > 0n && start >= this.compaction.requested)
        this.violations.push(`${name}: a watch from ${start} was cancelled as compacted at ${compactRevision}`);
      for (const { revision, changes } of batchesOf(events)) {
        if (revision <= last)
          this.violations.push(`${name}: a watch from ${start} delivered revision ${revision} after ${last}`);
        else batches.push({ revision, changes });
        last = Math.max(last, revision);
      }
    });
    const createRequest = etcdserverpb.WatchCreateRequest.create({
      key: Buffer.from(LEDGER),
      rangeEnd: Buffer.from(LEDGER_END),
      startRevision: BigInt(start),
    });
    stream.write({ requestUnion: { $case: 'createRequest', createRequest } });
    await wait(this.random.between(200, 3_000), undefined, { signal: ended.signal }).catch(() => undefined);
    stream.cancel();
    this.segments.push({ name, start, batches });
  }
}

function batchesOf(events: etcdserverpb.WatchResponse['events']): Batch[] {
  const batches: { revision: number; changes: Change[] }[] = [];
  for (const { type, kv } of events) {
    if (kv === undefined) continue;
    const change = changeOf(type === mvccpb.Event_EventType.DELETE ? 'delete' : 'put', {
      key: Buffer.from(kv.key).toString('latin1'),
      value: kv.value,
      createRevision: Number(kv.createRevision),
      modRevision: Number(kv.modRevision),
      version: Number(kv.version),
    });
    const batch = batches.at(-1);
    if (batch?.revision === change.revision) batch.changes.push(change);
    else batches.push({ revision: change.revision, changes: [change] });
  }
  return batches;
}
