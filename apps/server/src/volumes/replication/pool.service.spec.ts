import { FakeClock } from '#testing';
import { type PoolRecords, VolumeCopies, type VolumeSpec } from '#volumes/replicated';
import { cluster, latest, older, record } from '../../cluster/lifecycle/facts.fixture';
import { applyLimits } from './pool.service';
import { type BtrfsDisk } from '../pool/btrfs-disk';

/** The quotas that a pool with this copy of a volume of 100 bytes sets, by subvolume. Only the older snapshot has its quota already. */
async function limitsFor(copy: Partial<PoolRecords[string]>, change: Partial<VolumeSpec> = {}, isMounted = false) {
  const limits: Record<string, number> = {};
  const snapshots = new Map([
    [older, { limitBytes: 200 }],
    [latest, {}],
  ]);
  const disk = {
    inventory: new Map([['pv', snapshots]]),
    mounted: async () => new Set(isMounted ? ['pv'] : []),
    quotas: { enforce: async (_: string, bytes: number) => void (limits['live'] = bytes) },
    limit: async (_: string, name: string, bytes: number) => void (limits[name] = bytes),
  } as unknown as BtrfsDisk;
  const copies = new VolumeCopies('a', { pv: record({ snapshots: [older, latest], ...copy }) }, disk, new FakeClock());
  copies.specs = new Map([['pv', cluster(change).volumes[0]!.spec]]);
  await applyLimits({ disk, copies });
  return limits;
}

it('limits the writable copy to the size of the claim', async () => {
  expect(await limitsFor({}, {}, true)).toEqual({ live: 100 });
});

it('stops the writes of a pod that still runs on a former primary', async () => {
  const failover = { generation: 2, primary: 'b' };
  expect(await limitsFor({}, failover, true)).toEqual({ live: 0 });
  expect(await limitsFor({}, failover, false)).toEqual({ live: 100 });
});

it('keeps the size of an expanded volume when the store has gone back to before the expansion', async () => {
  const { claim, policy } = cluster().volumes[0]!.spec;
  expect(await limitsFor({ owner: { claim, policy, bytes: 300 } })).toEqual({ live: 300 });
});

it("gives a standby's snapshots twice the size, unless they have that quota", async () => {
  expect(await limitsFor({ hasLive: false })).toEqual({ [latest]: 200 });
  expect(await limitsFor({ hasLive: false }, { bytes: 150 })).toEqual({ [older]: 300, [latest]: 300 });
});

it('leaves a deleted volume alone', async () => {
  expect(await limitsFor({}, { isDeleted: true })).toEqual({});
});
