import fs from 'node:fs';
import { systemClock } from '#machinery';
import { silentLogger } from '#telemetry';
import { FakeClock, settle } from '#testing';
import { VolumeCopies, type VolumeSpec } from '#volumes/replicated';
import { cluster, record } from '../../cluster/lifecycle/facts.fixture';
import { Lifetime } from '../../machine/lifetime';
import { VolumeEventCounter } from './event-counter';
import { VolumeMounter } from './mounter';
import { type BtrfsDisk } from '../pool/btrfs-disk';

const move = { id: 'first', to: 'b' };

/** The primary of pv. Nothing is mounted on the target. */
function createPrimary(change: Partial<VolumeSpec>, mounted: readonly string[] = []) {
  const clock = new FakeClock();
  jest.spyOn(systemClock, 'monotonic').mockImplementation(() => clock.monotonic());
  jest.spyOn(systemClock, 'setTimer').mockImplementation((ms, callback) => clock.setTimer(ms, callback));
  jest.spyOn(fs.promises, 'realpath').mockRejectedValue(Object.assign(new Error('missing'), { code: 'ENOENT' }));
  jest.spyOn(fs.promises, 'mkdir').mockResolvedValue(undefined);
  const disk = { mounted: async () => new Set(mounted), mount: jest.fn() };
  const copies = new VolumeCopies('a', { pv: record() }, disk as unknown as BtrfsDisk, clock);
  const passes = new VolumeEventCounter();
  const pass = (fields: Partial<VolumeSpec>): void => {
    copies.specs = new Map([['pv', cluster(fields).volumes[0]!.spec]]);
    passes.tick();
  };
  pass(change);
  const pool = { passes, require: () => ({ disk, copies }) };
  return { clock, disk, pass, mounter: new VolumeMounter(pool as never, new Lifetime(silentLogger())) };
}

afterEach(() => jest.restoreAllMocks());

it('waits during a move, and mounts after the pass that ends it', async () => {
  const { mounter, disk, pass } = createPrimary({ move });
  const mounting = mounter.mount('pv', '/staging');
  await settle();
  expect(disk.mount).not.toHaveBeenCalled();
  pass({});
  await mounting;
  expect(disk.mount.mock.calls).toEqual([['pv', '/staging', 100]]);
});

it.each([
  ['is on another server', { primary: 'b' }, [], 'the volume is on b'],
  ['is mounted at another path', {}, ['pv'], 'mounted for another purpose'],
])('refuses after 15 s to mount a volume that %s', async (_, change, mounted, reason) => {
  const { mounter, disk, clock } = createPrimary(change, mounted);
  const failed = jest.fn();
  void mounter.mount('pv', '/staging').catch(({ message }: Error) => void failed(message));
  await clock.advance(14_999);
  expect(failed).not.toHaveBeenCalled();
  await clock.advance(1);
  expect(failed).toHaveBeenCalledWith(expect.stringContaining(reason));
  expect(disk.mount).not.toHaveBeenCalled();
});
