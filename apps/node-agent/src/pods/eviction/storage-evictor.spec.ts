import { type PodStats } from '#runtime';
import { silentLogger } from '#telemetry';
import { FakeClock, pod, type PodBuilder } from '#testing';
import { stub } from '../../testing/stubs';
import { type VolumeManager } from '../../volumes/volume-manager';
import { StorageEvictor } from './storage-evictor';

const mebibyte = 2 ** 20;

/** A pod with a volume and a container that use 6 MiB each. */
async function evictionOf(builder: PodBuilder): Promise<string[]> {
  const clock = new FakeClock();
  const web = builder.uid('u').build();
  const evictions: string[] = [];
  const usage = { capacityBytes: 9, availableBytes: 4, usedBytes: 5, inodes: 3, inodesFree: 1, inodesUsed: 2 };
  const containers = [{ id: 'c', name: 'main', files: { writable: '/layer', log: '' } }];
  const evictor = new StorageEvictor(
    { podStats: () => Promise.resolve([{ pod: { uid: 'u' }, containers }] as unknown as PodStats[]) },
    clock,
    silentLogger(),
    stub({ current: () => [web] }),
    stub({
      evict: async (_, signal, { reason, message }, grace) =>
        void evictions.push(signal, `${reason} ${grace}: ${message}`),
    }),
    stub({ usageOf: () => Promise.resolve(usage) }),
    stub({ sizeOf: () => Promise.resolve({ usedBytes: 6 * mebibyte, inodesUsed: 1 }) }),
    stub<VolumeManager>({ mountedFor: () => new Map([['scratch', { hostPath: '/scratch', isReadOnly: false }]]) }),
  );
  evictor.onApplicationBootstrap();
  await clock.advance(10_000);
  await evictor.onModuleDestroy();
  expect(clock.pending).toBe(0);
  return evictions;
}

const limited = (storage: string, sizeLimit?: string) =>
  pod('web').with(({ spec }) => {
    spec!.containers[0]!.resources = { limits: { 'ephemeral-storage': storage } };
    spec!.volumes = [{ name: 'scratch', emptyDir: sizeLimit === undefined ? {} : { sizeLimit } }];
  });

it.each([
  ['12Mi', '6Mi', []],
  ['12Mi', '5Mi', ['emptydirfs.limit', 'Evicted 1: Usage of EmptyDir volume "scratch" exceeds the limit "5Mi". ']],
  [
    '11Mi',
    '6Mi',
    [
      'ephemeralpodfs.limit',
      'Evicted 1: Pod ephemeral local storage usage exceeds the total limit of containers 11Mi. ',
    ],
  ],
])('with limits of %s for the pod and %s for its volume', async (storage, sizeLimit, evictions) => {
  expect(await evictionOf(limited(storage, sizeLimit))).toEqual(evictions);
});

it('evicts a pod whose container exceeds its own limit', async () => {
  const other = { name: 'other', image: 'a', resources: { limits: { 'ephemeral-storage': '20Mi' } } };
  const two = limited('5Mi').with(({ spec }) => spec!.containers.push(other));
  expect(await evictionOf(two)).toEqual([
    'ephemeralcontainerfs.limit',
    'Evicted 1: Container main exceeded its local ephemeral storage limit "5Mi". ',
  ]);
});

it('spares critical pods', async () => {
  expect(await evictionOf(limited('5Mi').with(({ spec }) => (spec!.priority = 2_000_001_000)))).toEqual([]);
});
