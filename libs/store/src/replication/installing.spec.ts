import path from 'node:path';
import { seededRandom } from '#testing';
import { type KeyValue, type KeyValueStore, type WatchBatch } from '../key-value-store';
import { type SimulatedFiles } from '../simulated-files.fixture';
import { StoreCluster } from './store-cluster.fixture';

const everything = { key: '\0', rangeEnd: '\0' };

interface Image {
  /** The file operation that was about to run when the machine stopped. */
  readonly before: string;
  readonly files: SimulatedFiles;
}

async function write(store: KeyValueStore, from: number, count: number): Promise<void> {
  for (let n = from; n < from + count; n++) {
    await store.put({ key: `key ${n % 40}`, value: Buffer.from(`${n} `.padEnd(2_000, 'x')) });
  }
}

interface State {
  readonly revision: number;
  readonly kvs: readonly { readonly key: string; readonly modRevision: number }[];
}

const plain = (kvs: readonly KeyValue[]): State['kvs'] => kvs.map(({ key, modRevision }) => ({ key, modRevision }));

/** A member's state without asking the leader. */
async function local(store: KeyValueStore): Promise<State> {
  const { revision, kvs } = await store.range({ ...everything, serializable: true });
  return { revision, kvs: plain(kvs) };
}

/**
 * An old disk image lacks what its member acknowledged later, which breaks Raft's assumptions. So the member may only
 * rejoin under a leader that never received those acknowledgements.
 */
async function changeLeader(cluster: StoreCluster): Promise<void> {
  const leader = await cluster.leader();
  const [transferee] = await cluster.followers();
  const { memberId } = await transferee!.store!.status();
  await cluster.during(leader.store!.cluster.moveLeader(memberId));
}

it('has either the old or the new state, wherever the machine stops while installing a snapshot', async () => {
  const random = seededRandom(261126);
  const cluster = await new StoreCluster(3, random, { catchUpBytes: 20_000 }).start();
  const { network } = cluster;
  const [away, other] = await cluster.followers();
  const rest = cluster.members.filter((member) => member !== away).map(({ url }) => url);
  await cluster.during(write(other!.store!, 0, 10));
  await cluster.during(away!.store!.range(everything));
  const before = await local(away!.store!);

  network.partition(rest);
  const leader = await cluster.leader();
  await cluster.during(write(leader.store!, 10, 120));
  for (const { store } of [leader, other!]) await store!.snapshot();
  const after = await local(leader.store!);

  // Take two disk images before each file operation from the first received byte on: one as a killed process leaves it,
  // one as after a power failure.
  const images: Image[] = [];
  const { files } = away!;
  files.fault = (operation, file) => {
    if (images.length === 0 && !file.includes('.received')) return;
    const name = `${operation} ${path.basename(file)}`;
    images.push({ before: name, files: files.copy() }, { before: name, files: files.afterPowerFailure(random) });
  };
  network.heal();
  await cluster.until(async () => (await local(away!.store!)).revision === after.revision);
  await cluster.during(away!.store!.range(everything));
  await cluster.stop(away!);
  files.fault = () => undefined;
  const steps = new Set(images.map((image) => image.before.replace(/[0-9a-f]{16}/g, '<index>')));
  for (const step of ['datasync <index>.received.tmp', 'rename <index>.received.tmp', 'rename <index>.received']) {
    expect(steps).toContain(step);
  }

  const found = new Set<'old' | 'new'>();
  for (const image of images) {
    await changeLeader(cluster);
    away!.files = image.files;
    network.partition(rest);
    await cluster.open(away!);
    const alone = await local(away!.store!);
    const isOld = alone.revision <= before.revision;
    found.add(isOld ? 'old' : 'new');
    // It may not know yet that its last writes are committed. Each wrote a key of its own.
    const { revision } = alone;
    const old = { revision, kvs: before.kvs.filter(({ modRevision }) => modRevision <= revision) };
    expect({ at: image.before, ...alone }).toEqual({ at: image.before, ...(isOld ? old : after) });
    const left = [...image.files.contents('/store/snapshot').keys()].map((file) => path.extname(file));
    expect(left.filter((extension) => extension !== '.snap')).toEqual([]);

    network.heal();
    const caughtUp = await cluster.during(away!.store!.range(everything));
    expect({ at: image.before, kvs: plain(caughtUp.kvs) }).toEqual({ at: image.before, kvs: after.kvs });
    await cluster.stop(away!);
  }
  expect([...found]).toEqual(['old', 'new']);
  await cluster.close();
}, 120_000);

it('delays reads while a snapshot is being installed', async () => {
  const cluster = await new StoreCluster(3, seededRandom(5), { catchUpBytes: 20_000 }).start();
  const { network } = cluster;
  const [away] = await cluster.followers();
  const store = away!.store!;
  await cluster.during(write(store, 0, 10));
  const before = await store.status();
  const received: number[] = [];
  const handler = { onBatch: ({ revision }: WatchBatch) => received.push(revision), onEnd: () => received.push(-1) };
  store.watch(everything, handler);
  store.watch({ ...everything, startRevision: 2 }, handler);

  network.partition(cluster.members.filter((member) => member !== away).map(({ url }) => url));
  const leader = (await cluster.leader()).store!;
  await cluster.during(write(leader, 10, 120));
  const after = await local(leader);
  received.length = 0;

  const meanwhile = async () => {
    store.watch(everything, handler);
    return {
      status: await store.status(),
      range: await local(store),
      txn: await store.txn({
        compare: [],
        success: [{ type: 'range', request: { ...everything, serializable: true } }],
      }),
      hash: await store.administration.hashKeys(0),
      download: await store.administration.snapshot(),
      // Taking a snapshot of the missing keyspace would destroy the state.
      snapshot: await store.snapshot(),
    };
  };
  let responses: ReturnType<typeof meanwhile> | undefined;
  away!.files.fault = (operation, file) => {
    if (operation === 'open' && file.endsWith('.snap')) responses ??= meanwhile();
  };
  network.heal();
  await cluster.until(() => responses !== undefined);
  const { status, range, txn, hash, download } = await cluster.during(responses!);
  download.close();
  expect(status).toMatchObject({ revision: before.revision, size: before.size });
  expect(range).toEqual(after);
  expect(txn.responses[0]!.response).toMatchObject({ count: after.kvs.length });
  expect(hash).toEqual(await cluster.during(leader.administration.hashKeys(0)));
  const missed = Array.from({ length: 120 }, (_, n) => before.revision + 1 + n);
  await cluster.until(() => received.length >= 3 * missed.length);
  expect(received.sort((a, b) => a - b)).toEqual(missed.flatMap((revision) => [revision, revision, revision]));

  await cluster.stop(away!);
  await cluster.open(away!);
  expect((await local(away!.store!)).kvs).toEqual(after.kvs);
  await cluster.close();
}, 60_000);

it('stops when the disk fails while it receives a snapshot', async () => {
  const cluster = await new StoreCluster(3, seededRandom(261127), { catchUpBytes: 20_000 }).start();
  const { network } = cluster;
  const [away, other] = await cluster.followers();
  network.partition(cluster.members.filter((member) => member !== away).map(({ url }) => url));
  const leader = await cluster.leader();
  await cluster.during(write(leader.store!, 0, 120));
  for (const { store } of [leader, other!]) await store!.snapshot();
  away!.files.fault = (operation, file) => {
    if (operation === 'datasync' && file.includes('.received')) throw new Error('EIO: i/o error');
  };
  network.heal();
  await cluster.until(async () => {
    const response = away!.store!.range({ ...everything, serializable: true });
    return response.then(
      () => false,
      ({ code, message }: { code?: string; message: string }) => code === 'closed' && message.includes('EIO'),
    );
  });
  await cluster.close();
});
