/** @needs root restic */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as wait } from 'node:timers/promises';
import { systemClock } from '#machinery';
import { type NodeSnapshotRequest } from '#volumes';
import { locateLocalVolume, updateRecord } from '../../../apps/node-agent/src/volumes/local-volumes';
import { canClone } from '../../../apps/node-agent/src/volumes/snapshots/consistent-copy';
import { SnapshotOperations } from '../../../apps/node-agent/src/volumes/snapshots/snapshot-operations';

jest.setTimeout(120_000);

const claim = { name: 'shop/data', uid: 'u1' };
const volume = 'pvc-snapshot-test';
let root: string;
let data: string;
let operations: SnapshotOperations;
let writer: ChildProcess | undefined;

const mount = () => locateLocalVolume(root, { name: volume, path: data, wasUsed: false }, claim);
const ask = (action: NodeSnapshotRequest['action'], name: string, more = {}, agent = operations) =>
  agent.run({ id: name, action, name, volumes: [volume], expiresAt: '', ...more }, new AbortController().signal);
const inSnapshot = (name: string, file: string) => join(operations.files.dataOf(volume, name), file);
const read = (file: string) => fs.readFile(file, 'utf8');
const listNames = async () => (await operations.files.list(volume)).map(({ name }) => name);
/** More than a pause may copy at once. */
const addLargeFile = () => fs.writeFile(join(data, 'large'), Buffer.alloc(33 * 2 ** 20, 1));

/** Like a container, it has the volume in a mount namespace of its own. It writes each number to `first`, and then to `second`. */
async function startWriter(): Promise<void> {
  const script = `mount --bind ${data} ${root}/inside; cd ${root}/inside; echo 0 >>first; echo 0 >>second; echo ready
    n=0; while :; do n=$((n+1)); echo $n >>first; echo $n >>second; sleep 0.005; done`;
  await fs.mkdir(join(root, 'inside'));
  writer = spawn('unshare', ['--mount', 'sh', '-ec', script], { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(writer.stdout!, 'data');
}

beforeEach(async () => {
  root = await fs.realpath(await fs.mkdtemp(join(tmpdir(), 'local-snapshots-')));
  data = join(root, 'local-volumes', volume);
  operations = new SnapshotOperations({ directory: root }, systemClock);
  await mount();
  await fs.writeFile(join(data, 'rows'), 'old', { mode: 0o640 });
  await fs.chown(join(data, 'rows'), 70, 71);
});

afterEach(async () => {
  if (writer?.kill('SIGKILL')) await once(writer, 'exit');
  writer = undefined;
  await fs.rm(root, { recursive: true });
});

it.each([
  ['a small volume', () => Promise.resolve()],
  ['a large volume', addLargeFile],
])('copies %s at one moment while a container writes, and resumes that', async (_, fill) => {
  await fill();
  await startWriter();
  await ask('take', 'one');
  const count = async (file: string) => (await read(file)).split('\n').length;
  const [first, second] = [await count(inSnapshot('one', 'first')), await count(inSnapshot('one', 'second'))];
  expect([0, 1]).toContain(first - second);
  expect(await read(`/proc/${writer!.pid}/status`)).not.toMatch(/^State:\s+T/m);
});

it('leaves an earlier snapshot as it was, also if a file keeps its size and time', async () => {
  await addLargeFile();
  await ask('take', 'one');
  const { atime, mtime } = await fs.stat(join(data, 'rows'));
  await fs.writeFile(join(data, 'rows'), 'new');
  await fs.utimes(join(data, 'rows'), atime, mtime);
  await fs.chmod(join(data, 'rows'), 0o600);
  await ask('take', 'two');
  expect([await read(inSnapshot('one', 'rows')), await read(inSnapshot('two', 'rows'))]).toEqual(['old', 'new']);
  expect((await fs.stat(inSnapshot('one', 'rows'))).mode & 0o777).toBe(0o640);
});

it('has the files of folders that have swapped names, also if their sizes and times are equal', async () => {
  await addLargeFile();
  for (const [folder, text] of Object.entries({ current: 'new', previous: 'old' })) {
    await fs.mkdir(join(data, folder));
    await fs.writeFile(join(data, folder, 'a page'), text);
    await fs.utimes(join(data, folder, 'a page'), 1, 1);
  }
  // Files that have changed within a second before a copy are always copied again.
  await wait(1_500);
  await ask('take', 'one');
  await fs.rename(join(data, 'current'), join(data, 'broken'));
  await fs.rename(join(data, 'previous'), join(data, 'current'));
  await ask('take', 'two');
  const pages = [inSnapshot('one', 'current/a page'), inSnapshot('two', 'current/a page')];
  expect(await Promise.all(pages.map(read))).toEqual(['new', 'old']);
});

it('shares unchanged files between snapshots, and not with the volume after a rollback', async () => {
  await addLargeFile();
  // A file counts as unchanged only a second after its last write.
  const later = { ...systemClock, now: () => systemClock.now() + 2000 };
  const agent = new SnapshotOperations({ directory: root }, later);
  for (const name of ['one', 'two']) await ask('take', name, {}, agent);
  await ask('stage', 'two', { holdMs: 60_000 });
  await ask('swap', 'before-rollback-1');
  const links = async (file: string) => (await fs.stat(file)).nlink;
  // Clones share their blocks without hard links.
  const shared = (await canClone(join(root, 'probe'))) ? 1 : 2;
  expect([await links(inSnapshot('one', 'large')), await links(join(data, 'large'))]).toEqual([shared, 1]);
});

it('returns a volume with its owners, keeps what it replaces, and lets no pod mount it meanwhile', async () => {
  await ask('take', 'one');
  await fs.writeFile(join(data, 'rows'), 'new');
  await ask('stage', 'one', { holdMs: 60_000 });
  await operations.tidy(volume);
  await expect(mount()).rejects.toThrow('is being returned to a snapshot');
  for (let repeat = 0; repeat < 2; repeat++) await ask('swap', 'before-rollback-1');
  expect(await fs.stat(join(await mount(), 'rows'))).toMatchObject({ uid: 70, gid: 71 });
  expect([await read(join(data, 'rows')), await read(inSnapshot('before-rollback-1', 'rows'))]).toEqual(['old', 'new']);
});

it('calls off a rollback whose command has gone', async () => {
  await ask('take', 'one');
  await fs.writeFile(join(data, 'rows'), 'new');
  await ask('stage', 'one', { holdMs: 0 });
  await expect(ask('swap', 'before-rollback-1')).rejects.toThrow('taken too long');
  await operations.tidy(volume);
  expect(await read(join(await mount(), 'rows'))).toBe('new');
  expect(await fs.readdir(join(operations.files.root, volume))).toEqual(['one']);
});

it('completes a rollback after a crash between its two renames', async () => {
  await ask('take', 'one');
  await fs.writeFile(join(data, 'rows'), 'new');
  await ask('stage', 'one', { holdMs: 60_000 });
  const kept = { name: 'before-rollback-1', time: new Date().toISOString() };
  await updateRecord(root, volume, (record) => ({ ...record, rollback: { heldUntil: 0, kept } }));
  await operations.files.begin(volume, kept.name);
  await fs.rename(data, operations.files.dataOf(volume, kept.name));
  await operations.tidy(volume);
  expect([await read(join(await mount(), 'rows')), await read(inSnapshot(kept.name, 'rows'))]).toEqual(['old', 'new']);
});

it('refuses a copy that would bring the disk close to eviction', async () => {
  const eviction = {
    thresholds: [{ signal: 'nodefs.available', amount: { percent: 100 }, gracePeriodMs: 0 }],
  } as const;
  const agent = new SnapshotOperations({ directory: root, eviction }, systemClock);
  await expect(ask('take', 'one', {}, agent)).rejects.toThrow('its disk has no room');
  await operations.tidy(volume);
  expect(await fs.readdir(operations.files.root)).toEqual([]);
});

it('keeps three snapshots, and none after the deletion of the claim', async () => {
  for (const name of ['a', 'b', 'c', 'd']) await ask('take', name);
  await operations.tidy(volume);
  expect(await listNames()).toEqual(['b', 'c', 'd']);
  await updateRecord(root, volume, (record) => ({ ...record, formerClaims: [claim.uid] }));
  await operations.tidy(volume);
  expect(await fs.readdir(operations.files.root)).toEqual([]);
});
