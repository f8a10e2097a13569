/** @needs root btrfs */
import { exec, execSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { systemClock } from '#machinery';
import { type OffersRequest, type SendRequest } from '#servers-api/operations';
import {
  newPersistentVolume,
  newReplicatedVolume,
  parseSnapshot,
  VolumeCopies,
  type VolumeSpec,
} from '#volumes/replicated';
import { askServer, streamFromServer } from '../../../apps/server/src/machine/supervisor-client';
import { ReplicationBandwidth } from '../../../apps/server/src/volumes/replication/bandwidth';
import { PoolHousekeeper } from '../../../apps/server/src/volumes/replication/housekeeper';
import { applyLimits } from '../../../apps/server/src/volumes/replication/pool.service';
import { receiveSnapshot, sendSnapshot } from '../../../apps/server/src/volumes/pool/btrfs';
import { BtrfsDisk } from '../../../apps/server/src/volumes/pool/btrfs-disk';
import { poolPaths } from '../../../apps/server/src/machine/pool-paths';
import {
  checkPool,
  checkWritable,
  findImageRisk,
  openPool,
  refillImage,
  removePool,
} from '../../../apps/server/src/volumes/pool/pool-files';
import { PrimaryController } from '../../../apps/server/src/volumes/replication/primary.controller';
import { StandbyService } from '../../../apps/server/src/volumes/replication/standby.service';
import { VolumeEventCounter } from '../../../apps/server/src/volumes/replication/event-counter';
import { eventually } from '../../tools/eventually';

jest.mock('../../../apps/server/src/machine/supervisor-client');
jest.mock('node:fs/promises', () => {
  const actual = jest.requireActual<{ statfs: typeof statfs }>('node:fs/promises');
  return { ...actual, statfs: jest.fn(actual.statfs) };
});

describe('a pool on a disk of its own', () => {
  const { signal } = new AbortController();
  const specs = new Map<string, VolumeSpec>();
  let [folder, directory, time] = ['', { root: '' }, 0];
  let disk: BtrfsDisk, copies: VolumeCopies, housekeeper: PoolHousekeeper;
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
    housekeeper = new PoolHousekeeper(
      local,
      {} as never,
      new ReplicationBandwidth(local),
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
    expect([history('greedy'), ...housekeeper.overdrawn]).toEqual([before]);
    sh(`fallocate -l $(($(df --output=avail ${disk.root} | tail -1) - 90000))K ${disk.root}/filler`);
    await housekeeper.makeRoom({ disk, copies });
    expect([history('greedy'), history('modest').length]).toEqual([before.slice(1), 8]);
    expect([...housekeeper.overdrawn]).toEqual(['greedy']);
  });

  it('saves its records when it is full, which it must do before it deletes a copy', async () => {
    await create('v');
    for (const verifiedAt of [1, 2]) {
      sh(`cd ${disk.root}; for size in 64M 4M 256K 4K; do while fallocate -l $size $(mktemp -p .); do :; done; done`);
      await copies.update((records) => (records['v']!.verifiedAt = verifiedAt));
      expect(JSON.parse(sh(`cat ${disk.root}/records.json`))).toMatchObject({ v: { verifiedAt } });
    }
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

  it('keeps a copy with a wrong checksum, but bases no increment on it', async () => {
    await create('v');
    await write('v', 'precious'.repeat(10_000));
    await copies.update((records) => (records['v']!.hasLive = false));
    expect(copies.statusOf('v')!.snapshot).toBeDefined();
    sh(`cd disk/pool; umount btrfs
      echo rotten | dd of=btrfs.img conv=notrunc,fsync bs=1 seek=$(head -c 200M btrfs.img | grep -abo precious | sed -n '1s/:.*//p')`);
    await openPool(directory, '1Gi', 'test');
    await housekeeper.verify({ disk, copies });
    expect([copies.statusOf('v')!.isDamaged, copies.basesOf('v')]).toEqual([true, []]);
  });

  describe('with a mounted volume of 64 MiB', () => {
    const MIB = 1 << 20;
    /** Runs the script in the volume, while its quota follows as in a server. */
    async function inVolume(script: string): Promise<void> {
      const measurements: Promise<void>[] = [];
      const timer = setInterval(() => measurements.push(disk.quotas.adapt()), 50);
      await promisify(exec)(`set -e; ${script}`, { cwd: join(folder, 'mount') }).finally(() => {
        clearInterval(timer);
        return Promise.all(measurements);
      });
    }
    const overwrite = (megabytes: number): string => `for i in $(seq 0 ${megabytes - 1}); do sleep 0.05
      dd if=/dev/urandom of=table bs=8k seek=$((i * 128 + 1)) count=127 conv=notrunc,fsync status=none; done`;
    const expectUsage = (min: number, max: number): Promise<void> =>
      eventually(async () => {
        await copies.pass(specs, true);
        await applyLimits({ disk, copies });
        await disk.quotas.adapt();
        expect(disk.quotas.describe('v').usedBytes).toBeGreaterThanOrEqual(min * MIB);
        expect(disk.quotas.describe('v').usedBytes).toBeLessThan(max * MIB);
      });

    beforeEach(async () => {
      await create('v');
      await copies.pass(specs.set('v', { ...specs.get('v')!, bytes: 64 * MIB }), true);
      sh('mkdir mount');
      await disk.mount('v', join(folder, 'mount'), 64 * MIB);
    });
    afterEach(() => void sh('umount mount'));

    it('holds a file of almost that size that is overwritten in place, also after a restart', async () => {
      await inVolume(`dd if=/dev/urandom of=table bs=1M count=56 conv=fsync status=none; ${overwrite(56)}`);
      await expectUsage(56, 58);
      expect(disk.inventory.get('v')!.get('live')!.usedBytes).toBeGreaterThan(100 * MIB);
      expect(disk.quotas.describe('v').limitBytes).toBe(64 * MIB);

      disk = new BtrfsDisk(disk.root);
      await disk.list();
      await applyLimits({ disk, copies });
      sh('dd if=/dev/urandom of=mount/more bs=1M count=2 conv=fsync');
    });

    it('measures again soon after a measurement during which the server was stalled', async () => {
      const clock = jest.spyOn(systemClock, 'monotonic').mockReturnValue(0);
      try {
        const measuring = disk.quotas.adapt();
        await new Promise(setImmediate);
        clock.mockReturnValue(1000);
        await measuring;
        sh(`cd mount; head -c 30M /dev/urandom >table; sync -f .; ${overwrite(30)}; sync -f .`);
        clock.mockReturnValue(1100);
        await disk.list();
        await disk.quotas.adapt();
        expect(disk.quotas.describe('v').usedBytes).toBeLessThan(32 * MIB);
      } finally {
        clock.mockRestore();
      }
    });

    it('raises the quota of a volume that is over it', async () => {
      sh('dd if=/dev/urandom of=mount/table bs=1M count=8 conv=fsync; sync -f mount');
      await disk.limit('v', 'live', MIB);
      await disk.limit('v', 'live', 64 * MIB);
      expect(sh('head -c 1M /dev/zero >mount/more && echo written')).toContain('written');
    });

    it('refuses more files than that, with and without waste, until some are deleted', async () => {
      await inVolume(`dd if=/dev/urandom of=table bs=1M count=30 conv=fsync status=none; ${overwrite(30)}`);
      await expect(inVolume('head -c 60M /dev/urandom >more')).rejects.toThrow('quota exceeded');
      await expectUsage(63, 78);
      await inVolume('rm table more; head -c 20M /dev/urandom >more');
      await expectUsage(20, 21);
      await expect(inVolume('head -c 80M /dev/urandom >more')).rejects.toThrow('quota exceeded');
      await expectUsage(63, 78);
      await expect(inVolume('head -c 4M /dev/urandom >>more')).rejects.toThrow('quota exceeded');
    });

    it('allows no write once another node is the primary', async () => {
      await copies.pass(specs.set('v', { ...specs.get('v')!, generation: 2, primary: 'b' }), true);
      await applyLimits({ disk, copies });
      await expect(inVolume('sleep 0.2; head -c 1M /dev/zero >file')).rejects.toThrow('quota exceeded');
    });
  });

  describe('whose file is on btrfs', () => {
    const fillDisk = (): string =>
      sh(`n=0; for size in 256M 32M 4M 512K 64K 4K; do
        while fallocate -l $size disk/fill-$((n += 1)); do :; done; sync -f disk; done`);
    const writeOften = (): string =>
      sh(
        `for i in $(seq 8); do dd if=/dev/urandom of=disk/pool/data/file bs=64k count=4 conv=fsync; sync -f disk/pool/data; done`,
      );

    beforeEach(async () => {
      await removePool(directory);
      sh('umount -l disk; rm image; truncate -s 2G image; mkfs.btrfs -q image; mount -o loop image disk');
    });

    it('goes on when the disk is full', async () => {
      await openPool(directory, '1Gi', 'test');
      writeOften();
      fillDisk();
      writeOften();
      expect(await findImageRisk(directory)).toBeUndefined();
    });

    it('opens a copy-on-write file, reports it, and mounts it again after it has become read-only', async () => {
      sh('mkdir disk/pool; fallocate -l 1G disk/pool/btrfs.img; mkfs.btrfs -qK disk/pool/btrfs.img');
      await openPool(directory, '1Gi', 'test');
      expect(await findImageRisk(directory)).toMatch('is a copy-on-write file');
      writeOften();
      fillDisk();
      expect(writeOften).toThrow(/Input.output|Read-only|No space/);
      sh('sync -f disk/pool/data || true');
      await expect(checkWritable(directory)).rejects.toThrow('the pool is read-only');
      sh('rm disk/fill-*; sync -f disk');
      await openPool(directory, '1Gi', 'test');
      writeOften();
    });

    it('is reserved after the commands of the docs', async () => {
      sh('umount -l disk; rm image; truncate -s 3G image; mkfs.btrfs -qf image; mount -o loop image disk');
      sh('mkdir disk/pool; fallocate -l 1G disk/pool/btrfs.img; mkfs.btrfs -qK disk/pool/btrfs.img');
      await openPool(directory, '1Gi', 'test');
      const docs = readFileSync(join(__dirname, '../../../docs/reference/replicated-volumes.md'), 'utf8');
      sh(/^cd \/var\/lib\/nestor\/pool[^`]*/m.exec(docs)![0].replace('/var/lib/nestor', 'disk'));
      await openPool(directory, '1Gi', 'test');
      expect(await findImageRisk(directory)).toBeUndefined();
    });
  });

  it('creates no file on ZFS, and keeps opening one that is there', async () => {
    const zfs = Object.assign(await statfs(folder), { type: 0x2fc12fc1 });
    await jest.mocked(statfs).withImplementation(
      () => Promise.resolve(zfs),
      async () => {
        await expect(checkPool({ root: folder }, '1Gi')).rejects.toThrow('is on ZFS, which cannot reserve');
        await openPool(directory, '1Gi', 'test');
        expect(await findImageRisk(directory)).toMatch('is on ZFS');
      },
    );
  });

  describe('with a standby', () => {
    let standby: { disk: BtrfsDisk; copies: VolumeCopies };
    let isRefused: (request: SendRequest) => boolean;
    let stop: () => Promise<void>;
    let pass: () => Promise<void>;

    /** Runs passes until the standby has the latest snapshot. */
    const catchUp = (): Promise<void> =>
      eventually(async () => {
        await pass();
        expect(standby.copies.records['v']?.current).toBe(copies.records['v']!.current);
      }, 30_000);

    beforeEach(async () => {
      await create('v');
      specs.set('v', { ...specs.get('v')!, standbys: ['b'] });
      const second = new BtrfsDisk(join(disk.root, '../second'));
      mkdirSync(second.path(), { recursive: true });
      standby = { disk: second, copies: new VolumeCopies('b', {}, second, { now: () => time }) };
      const [passes, stopping, loops] = [new VolumeEventCounter(), new AbortController(), [] as Promise<void>[]];
      const unlimited = { limit: (chunks: unknown) => chunks };
      const primary = new PrimaryController(
        { passes, require: () => ({ disk, copies }) } as never,
        unlimited as never,
        {} as never,
      );
      isRefused = () => false;
      jest.mocked(askServer).mockImplementation((...call) => primary.offers(call[3] as OffersRequest, stopping.signal));
      jest.mocked(streamFromServer).mockImplementation(async (...call) => {
        const request = call[3] as SendRequest;
        if (isRefused(request)) throw new Error('btrfs send: Input/output error');
        return (await primary.send(request, stopping.signal)) as never;
      });
      new StandbyService(
        { self: { name: 'b' } } as never,
        { current: () => [{ name: 'a', address: 'mocked' }] } as never,
        { passes, open: standby, require: () => standby } as never,
        housekeeper,
        { signal: stopping.signal, track: (loop: Promise<void>) => loops.push(loop) } as never,
        console as never,
      ).onApplicationBootstrap();
      // Each pass is a minute later, so that no back-off lasts.
      let monotonic = 0;
      const clock = jest.spyOn(systemClock, 'monotonic').mockImplementation(() => monotonic);
      pass = async () => {
        await standby.copies.pass(specs, true);
        await standby.copies.exclusively(() => applyLimits(standby));
        monotonic += 60_000;
        passes.tick();
      };
      stop = async () => {
        stopping.abort();
        await Promise.all(loops);
        clock.mockRestore();
      };
      await write('v', 'first');
      await catchUp();
    });
    afterEach(() => stop());

    it('gets a full copy if the primary cannot send the increment', async () => {
      isRefused = ({ has }) => has['v']!.length > 0;
      await write('v', 'second');
      await catchUp();
    });

    it('returns to increments if the full copy fails too', async () => {
      let hasAskedForAll = false;
      isRefused = ({ has }) => {
        hasAskedForAll ||= has['v']!.length === 0;
        return !hasAskedForAll || has['v']!.length === 0;
      };
      await write('v', 'second');
      await catchUp();
    });

    it('copies a volume that a compressing file system lets hold more than twice its size', async () => {
      sh(`mount -o remount,compress=zstd ${disk.root}/..`);
      for (let part = 0; part < 10; part++)
        sh(`cd ${disk.path('v/live/data')}; head -c 4M /dev/zero >>file; sync -f .`);
      await copies.pass(specs, true);
      await catchUp();
    });

    it('deletes its own old snapshots if they leave no room for the increment', async () => {
      for (let hour = 0; hour < 6; hour++) {
        await write('v', Buffer.alloc(7 << 20));
        await catchUp();
      }
      await write('v', Buffer.alloc(7 << 20));
      expect(() => sh(`cat /dev/zero >${disk.root}/filler`)).toThrow('No space left');
      await catchUp();
    });
  });

  it('names what a machine lacks', async () => {
    await expect(checkPool(directory, '/dev/null')).rejects.toThrow('Nestor formats no device');
    await expect(checkPool(directory, '200GB')).rejects.toThrow('it must be a size');
    const command = `${process.execPath} -e "require('${join(__dirname, '../../../dist/apps/server/src/volumes/pool/pool-files')}').openPool({ root: '.' }, '1Gi', 'a')"`;
    expect(() => sh(`PATH=/missing ${command}`)).toThrow('apt-get install -y btrfs-progs');
  });
});
