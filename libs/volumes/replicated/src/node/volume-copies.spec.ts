import { newPersistentVolume, newReplicatedVolume } from '../new-volume';
import { type VolumeSpec } from '../objects';
import { snapshotName } from '../snapshot-names';
import { type Disk, LIVE, type PoolRecords } from './records';
import { VolumeCopies } from './volume-copies';

let time: number;
let specs: Map<string, VolumeSpec>;

class Pool implements Disk {
  /** By `volume/name`. */
  files = new Map<string, { text: string; createdIn: number; changedIn: number }>();
  saved: PoolRecords = {};
  copies!: VolumeCopies;

  constructor(readonly node: string) {
    this.start();
  }

  start(recoveryIds: readonly string[] = []) {
    const recoveries = recoveryIds.map((id) => ({ id, version: '0.4.0' }));
    this.copies = new VolumeCopies(this.node, structuredClone(this.saved), this, { now: () => ++time }, recoveries);
  }

  put(path: string, text: string) {
    this.files.set(path, { text, createdIn: ++time, changedIn: time });
  }

  read = (snapshot?: string, volume = 'data') => this.files.get(`${volume}/${snapshot}`)?.text;
  pass = () => this.copies.pass(specs, true);
  mounted = async () => new Set<string>();
  snapshot = async (volume: string, from: string, to: string) => this.put(`${volume}/${to}`, this.read(from, volume)!);
  remove = async (paths: readonly string[]) => paths.forEach((path) => this.files.delete(path));
  save = async (records: PoolRecords) => void (this.saved = structuredClone(records));
  whilePaused = (_: unknown, work: () => Promise<void>) => work().then(() => true);

  async list() {
    const named = (volume: string) =>
      new Map([...this.files].flatMap(([path, one]) => (path.startsWith(volume) ? [[path.split('/')[1]!, one]] : [])));
    return new Map([...specs.keys()].map((volume) => [volume, named(volume)]));
  }
}

let a: Pool, b: Pool;

function change(volume: string, fields: Partial<VolumeSpec>): void {
  specs.set(volume, { ...specs.get(volume)!, ...fields });
}

async function replicate(text?: string): Promise<void> {
  if (text !== undefined) a.put(`data/${LIVE}`, text);
  await a.pass();
  await b.pass();
  const offer = a.copies.offers[0]!;
  const receive = async ({ volumes }: typeof offer) =>
    volumes.forEach(({ name, snapshot }) => b.put(`${name}/${snapshot}`, a.read(snapshot, name)!));
  for (const name of specs.keys()) await b.copies.register(name);
  await receive(offer);
  await b.copies.accept('a', offer, { data: b.copies.basesOf('data'), wal: [] });
  await b.copies.copyNamed('a', offer, receive);
}

beforeEach(() => {
  time = Date.UTC(2026, 2, 1);
  specs = new Map();
  [a, b] = [new Pool('a'), new Pool('b')];
  for (const name of ['data', 'wal']) {
    const { spec } = newReplicatedVolume(newPersistentVolume(name, {}, {}), { claim: `shop/${name}`, primary: 'a' });
    specs.set(name, { ...spec, standbys: ['b'], group: ['data', 'wal'] });
    a.put(`${name}/${LIVE}`, '');
    a.saved[name] = { generation: 1, primary: 'a', hasLive: true, snapshots: [], kept: [], pins: {} };
  }
  a.start();
});

it('goes on from the records of version 0.2.0, and adds their owner', async () => {
  const [kept, current] = [snapshotName(1, time - 9_000), snapshotName(2, time - 5_000)];
  b.put(`data/${kept}`, 'kept');
  b.put(`data/${current}`, 'current');
  b.saved = {
    data: { generation: 2, primary: 'a', hasLive: false, current, snapshots: [kept, current], kept: [kept], pins: {} },
  };
  change('data', { generation: 3, primary: 'b', handovers: [{ generation: 2, from: 'a', snapshot: current }] });
  b.start();
  await b.pass();
  expect([b.read(LIVE), b.read(kept)]).toEqual(['current', 'kept']);
  expect(b.saved['data']).toMatchObject({ hasLive: true, kept: [kept], owner: { claim: 'shop/data' } });
});

it('forgets that it was the primary in an abandoned history, when that generation number returns', async () => {
  await replicate('shared');
  b.saved['data']!.wasPrimaryIn = 2;
  const handovers = [{ generation: 1, from: 'a', snapshot: b.saved['data']!.current! }];
  change('data', { generation: 2, primary: 'b', handovers });
  b.start();
  await b.pass();
  expect([b.read(LIVE), b.copies.statusOf('data')!.wasPrimaryIn]).toEqual(['shared', undefined]);
});

it('reports a generation in which it was the primary but did not run', async () => {
  await replicate('shared');
  const snapshot = b.saved['data']!.current!;
  const handovers = [1, 2].map((generation) => ({ generation, from: 'a', snapshot }));
  for (const name of specs.keys()) change(name, { generation: 3, primary: 'b', standbys: ['a'], handovers });
  await a.pass();
  expect(a.copies.statusOf('data')).toMatchObject({ generation: 3, wasPrimaryIn: 2 });
});

it('keeps a damaged copy until the primary has replaced it, also if the volume is idle', async () => {
  await replicate('only');
  await b.copies.recordCheck('data', true);
  await b.pass();
  const { snapshot, isDamaged } = b.copies.statusOf('data')!;
  expect([b.read(snapshot), isDamaged]).toEqual(['only', true]);
  change('data', { unreadable: [snapshot!] });
  await replicate();
  expect(b.copies.statusOf('data')).toMatchObject({ isDamaged: false, snapshot: expect.not.stringMatching(snapshot!) });
});

it.each([
  ['goes on writing', 'other'],
  ['is idle', undefined],
])('keeps what a primary has lost whose disk went back in time, and that %s', async (_, text) => {
  await replicate('early');
  const disk = structuredClone({ files: a.files, saved: a.saved });
  await replicate('late');
  Object.assign(a, disk).start();
  await replicate(text);
  const { kept, snapshot } = b.copies.statusOf('data')!;
  expect([kept!.map((one) => b.read(one)), b.read(snapshot)]).toEqual([['late'], text ?? 'early']);
});

it('keeps nothing aside after a restart of the primary', async () => {
  await replicate('early');
  a.start();
  await replicate('late');
  expect(b.copies.statusOf('data')!.kept).toEqual([]);
});

it('names a snapshot in the whole group, but a VolumeSnapshot only in its volume', async () => {
  change('data', { requests: ['manual', 'snapshot-1'] });
  await replicate('then');
  change('data', { requests: [] });
  for (const text of 'abcd') await replicate(text);
  const { named } = b.copies.statusOf('data')!;
  expect([b.read(named!['manual']), b.read(named!['snapshot-1'])]).toEqual(['then', 'then']);
  expect(b.copies.statusOf('wal')!.named).toEqual({ manual: named!['manual'] });

  change('data', { discarded: ['manual', 'snapshot-1'] });
  await replicate();
  expect([a.read(named!['manual']), b.read(named!['manual'])]).toEqual([undefined, undefined]);
});

it('drops a named snapshot that was deleted before the standby reported it, and copies a new one of that name', async () => {
  change('data', { requests: ['snapshot-1'] });
  await replicate('first');
  change('data', { requests: [], discarded: ['snapshot-1'] });
  await a.pass();
  change('data', { discarded: [] });
  await replicate();
  expect(b.copies.statusOf('data')!.named).toEqual({});

  change('data', { requests: ['snapshot-1'] });
  await replicate();
  expect(a.copies.offers[0]!.volumes[0]!.discarded).toEqual([]);
  expect(b.read(b.copies.statusOf('data')!.named!['snapshot-1'])).toBe('first');
});

it('offers no deletion from an earlier generation, since the name may have been used again', async () => {
  change('data', { requests: ['manual'] });
  await replicate('only');
  change('data', { requests: [], discarded: ['manual'] });
  await b.pass();
  for (const name of specs.keys()) {
    const handovers = [{ generation: 1, from: 'a', snapshot: b.saved[name]!.current! }];
    change(name, { generation: 2, primary: 'b', standbys: ['a'], handovers, discarded: [] });
  }
  await b.pass();
  expect(b.copies.offers[0]!.volumes.map(({ discarded }) => discarded)).toEqual([undefined, undefined]);
});

it('gives up a retired copy only when the primary offers the volume', async () => {
  await replicate('only');
  change('data', { standbys: [], retired: ['b'] });
  const { snapshot } = b.copies.statusOf('data')!;
  await b.pass();
  await b.copies.retireCopies('a', []);
  await b.pass();
  expect(b.read(snapshot)).toBe('only');
  await b.copies.retireCopies('a', a.copies.offers);
  await b.pass();
  expect(b.read(snapshot)).toBeUndefined();
});

it.each(['data', 'wal'])('keeps the whole group after a failover, if only %s has later writes', async (changed) => {
  await replicate('shared');
  a.put(`${changed}/${LIVE}`, 'late');
  for (const name of specs.keys())
    change(name, {
      generation: 2,
      primary: 'b',
      handovers: [{ generation: 1, from: 'a', snapshot: a.saved[name]!.current! }],
    });
  await a.pass();
  const kept = [...specs.keys()].map((name) => a.read(a.saved[name]!.kept[0], name));
  expect(kept).toEqual(changed === 'data' ? ['late', ''] : ['shared', 'late']);
});

it('reports the size of a volume whose expansion the store has lost', async () => {
  const { bytes } = specs.get('data')!;
  change('data', { bytes: 2 * bytes });
  await a.pass();
  expect(a.copies.statusOf('data')!.bytes).toBeUndefined();
  change('data', { bytes });
  await a.pass();
  expect(a.copies.statusOf('data')!.bytes).toBe(2 * bytes);
});

describe('a promoted standby that rejoins a store which does not know the promotion', () => {
  /** The store has confirmed the primary `a` after the recovery r2, and awaits it again since r4. */
  async function rejoin(promotedAfter: string | undefined, fields: Partial<VolumeSpec> = {}): Promise<void> {
    await replicate('shared');
    const before = specs.get('data')!;
    const handovers = [{ generation: 1, from: 'a', snapshot: b.saved['data']!.current! }];
    change('data', { generation: 2, primary: 'b', handovers, lineage: promotedAfter });
    b.start(promotedAfter === undefined ? [] : [promotedAfter]);
    await b.pass();
    b.put(`data/${LIVE}`, 'promoted');
    specs.set('data', { ...before, lineage: 'r4', awaitsPrimary: true, confirmedIn: 'r2', ...fields });
    b.start(['r1', 'r2', 'r3', 'r4']);
  }

  it.each([
    ['before any recovery', undefined],
    ['after an earlier recovery', 'r1'],
    ['after a separate recovery', 'other'],
  ])('keeps its writes aside if it was promoted %s, and the primary was confirmed later', async (_, promotedAfter) => {
    await rejoin(promotedAfter);
    await b.pass();
    const { generation, kept } = b.copies.statusOf('data')!;
    expect(generation).toBe(1);
    expect(kept!.map((snapshot) => b.read(snapshot))).toEqual(['promoted']);
  });

  it.each([
    ['has seen', {}],
    ['has not seen', { lineage: 'r2', awaitsPrimary: undefined, confirmedIn: undefined }],
  ])('reports a mounted copy as abandoned if the controller %s the last recovery', async (_, fields) => {
    await rejoin('r1', fields);
    b.mounted = async () => new Set(['data']);
    await b.pass();
    expect(b.copies.statusOf('data')).toMatchObject({ generation: 2, isAbandoned: true });
  });

  it.each([
    ['it was promoted after the confirmation', 'r2', {}],
    ['it was promoted after a later recovery', 'r3', {}],
    ['the primary was not confirmed after any recovery', undefined, { confirmedIn: undefined }],
  ])('offers its generation to the controller if %s', async (_, promotedAfter, fields) => {
    await rejoin(promotedAfter, fields);
    await b.pass();
    const { generation, isAbandoned, kept } = b.copies.statusOf('data')!;
    expect({ generation, isAbandoned, kept }).toEqual({ generation: 2, isAbandoned: undefined, kept: [] });
  });
});
