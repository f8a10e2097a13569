import { execSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import {
  newPersistentVolume,
  newReplicatedVolume,
  parseSnapshot,
  VolumeCopies,
  type VolumeSpec,
} from '#volumes/replicated';
import { Bandwidth } from '../../../apps/server/src/volumes/bandwidth';
import { Housekeeper } from '../../../apps/server/src/volumes/housekeeper';
import { receiveSnapshot, sendSnapshot } from '../../../apps/server/src/volumes/pool/btrfs';
import { BtrfsDisk } from '../../../apps/server/src/volumes/pool/btrfs-disk';
import {
  checkPool,
  openPool,
  poolPaths,
  refillImage,
  removePool,
} from '../../../apps/server/src/volumes/pool/pool-files';
import { describeWith } from '../../tools/requirements';

describeWith(['root', 'btrfs'], 'a pool on a disk of its own', () => {
  const { signal } = new AbortController();
  const specs = new Map<string, VolumeSpec>();
  let [folder, directory, time] = ['', { root: '' }, 0];
  let disk: BtrfsDisk, copies: VolumeCopies, housekeeper: Housekeeper;
  const sh = (script: string): string =>
    execSync(`set -e; ${script}`, { cwd: folder, encoding: 'utf8', stdio: 'pipe' });
  const history = (name: string): readonly string[] => copies.statusOf(name)!.history!;

  async function create(name: string, parameters = {}): Promise<void> {
    const { spec } = newReplicatedVolume(newPersistentVolume(name, {}, parameters), { claim: name, primary: 'a' });
    await copies.pass(specs.set(name, spec), true);
    await copies.register(name);
    await disk.create(name, spec.bytes);
    await copies.update((records) => (records[name]!.hasLive = true));
  }

  /** Replaces the volume's file, takes a snapshot, and lets time pass. */
  async function write(name: string, data: string | Buffer, minutes = 60): Promise<void> {
    writeFileSync(disk.path(name, 'live/data/file'), data);
    await copies.pass(specs, true);
    time += minutes * 60_000;
  }

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'nestor-pool-'));
    sh('truncate -s 1500M image; mkfs.ext4 -q -m 0 image; mkdir disk; mount -o loop image disk');
    [directory, time] = [{ root: join(folder, 'disk') }, Date.UTC(2020, 0, 1, 22)];
    specs.clear();
    await openPool(directory, '1Gi', 'test');
    disk = new BtrfsDisk(realpathSync(poolPaths(directory).data));
    copies = new VolumeCopies('a', {}, disk, { now: () => time });
    const local = { directory, config: { options: { volumeRebuildRate: 1000 } } } as never;
    housekeeper = new Housekeeper(
      local,
      {} as never,
      new Bandwidth(local),
      { signal } as never,
      { warn() {}, error() {} } as never,
    );
  });
  afterEach(async () => {
    await removePool(directory);
    sh('umount -l disk');
    rmSync(folder, { recursive: true });
  });

  it('keeps the last state of each hour and day, and clones one', async () => {
    await create('v', { hourlySnapshots: '2', dailySnapshots: '1' });
    for (let step = 0; step < 13; step++) await write('v', String(step), 30);
    expect(history('v').map((name) => new Date(parseSnapshot(name).time).toISOString().slice(8, 16))).toEqual([
      '01T23:30',
      '02T02:30',
      '02T03:30',
    ]);
    await copies.pass(specs, true);
    expect(readdirSync(disk.path('v'))).toEqual([...history('v'), copies.records['v']!.current, 'live']);
    await disk.create('clone', 1 << 24, `v/${history('v')[0]}`);
    expect(readFileSync(disk.path('clone/live/data/file'), 'utf8')).toBe('3');
  });

  it('deletes only the snapshots of a greedy volume, and only when space is short', async () => {
    for (const name of ['greedy', 'modest']) await create(name);
    for (let hour = 0; hour < 8; hour++) {
      await write('greedy', Buffer.alloc(6 << 20), 0);
      await write('modest', String(hour));
    }
    const before = history('greedy');
    await housekeeper.makeRoom({ disk, copies });
    expect(history('greedy')).toEqual(before);
    sh(`fallocate -l $(($(df --output=avail ${disk.root} | tail -1) - 90000))K ${disk.root}/filler`);
    await housekeeper.makeRoom({ disk, copies });
    expect([history('greedy'), history('modest').length]).toEqual([before.slice(1), 8]);
  });

  it('goes on when the disk is full, and reports holes that it cannot fill', async () => {
    const fill = (name: string) => sh(`fallocate -l $(($(df --output=avail disk | tail -1) - 100))K disk/${name}`);
    await create('v');
    fill('first');
    await write('v', Buffer.alloc(8 << 20));
    expect(readFileSync(disk.path('v', copies.records['v']!.current!, 'data/file'))).toHaveLength(8 << 20);
    await expect(checkPool(directory, '2Gi')).rejects.toThrow('does not fit');
    sh(`fstrim ${disk.root}`);
    fill('second');
    await expect(refillImage(directory)).rejects.toThrow('the disk has no room');
  });

  it('fails for a stream that is cut off, or damaged', async () => {
    await create('v');
    await write('v', Buffer.alloc(1 << 20));
    const stream = await buffer(sendSnapshot(disk.path('v', copies.records['v']!.current!), undefined, signal));
    const receive = (chunks: Iterable<Buffer>) =>
      receiveSnapshot(Readable.from(chunks), mkdtempSync(disk.path('copy')), signal);
    await receive([stream]);
    // The last 10 bytes are the command that ends the stream.
    await expect(
      receive(
        (function* () {
          yield stream.subarray(0, -10);
          throw new Error('aborted');
        })(),
      ),
    ).rejects.toThrow('aborted');
    await expect(receive([stream.fill(1, 5000, 5001)])).rejects.toThrow('crc');
  });

  it('no longer offers a copy with a wrong checksum', async () => {
    await create('v');
    await write('v', 'precious'.repeat(10_000));
    await copies.update((records) => (records['v']!.hasLive = false));
    expect(copies.statusOf('v')!.snapshot).toBeDefined();
    sh(`cd disk/pool; umount btrfs
      echo rotten | dd of=btrfs.img conv=notrunc,fsync bs=1 seek=$(head -c 200M btrfs.img | grep -abo precious | sed -n '1s/:.*//p')`);
    await openPool(directory, '1Gi', 'test');
    await housekeeper.verify({ disk, copies });
    expect([copies.statusOf('v')!.snapshot, copies.basesOf('v')]).toEqual([undefined, []]);
  });

  it('names what a machine lacks', async () => {
    await expect(checkPool(directory, '/dev/null')).rejects.toThrow('Nestor formats no device');
    await expect(checkPool(directory, '200GB')).rejects.toThrow('it must be a size');
    const command = `${process.execPath} -e "require('${join(__dirname, '../../../dist/apps/server')}').checkPool({ root: '.' }, '1Gi')"`;
    expect(() => sh(`PATH=/missing ${command}`)).toThrow('apt-get install btrfs-progs');
  });
});
