import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FakeClock, pod } from '#testing';
import { DirectorySizes } from './directory-sizes';
import { FileSystems } from './file-systems';
import { claimUsages, localUsages } from './volume-usage';

const root = mkdtempSync(join(tmpdir(), 'nestor-disk-'));
afterAll(() => rmSync(root, { recursive: true }));

test('adds up the files of a directory, at most once a minute', async () => {
  const directory = join(root, 'sizes');
  mkdirSync(join(directory, 'inner'), { recursive: true });
  writeFileSync(join(directory, 'inner', 'a'), Buffer.alloc(8192, 1));
  const clock = new FakeClock();
  const sizes = new DirectorySizes(clock);
  const before = await sizes.sizeOf(directory);
  expect(before?.inodesUsed).toBe(3);
  expect(before?.usedBytes).toBeGreaterThanOrEqual(8192);
  writeFileSync(join(directory, 'b'), Buffer.alloc(8192, 1));
  await clock.advance(59_000);
  expect(await sizes.sizeOf(directory)).toEqual(before);
  await clock.advance(1000);
  expect((await sizes.sizeOf(directory))?.inodesUsed).toBe(4);
  expect(await sizes.sizeOf(join(root, 'missing'))).toBeUndefined();
});

test('measures the file system of a directory', async () => {
  const clock = new FakeClock();
  const fileSystems = new FileSystems(clock);
  const usage = await fileSystems.usageOf(root);
  expect(usage?.capacityBytes).toBeGreaterThan(0);
  expect(usage?.usedBytes).toBeLessThanOrEqual(usage?.capacityBytes ?? 0);
  expect(await fileSystems.usageOf(join(root, 'missing'))).toBeUndefined();
  expect(clock.pending).toBe(0);
});

test('measures volumes of claims, and counts the files of local ones', async () => {
  const web = pod('web')
    .uid('u1')
    .with(({ spec }) => {
      spec!.volumes = [
        { name: 'data', persistentVolumeClaim: { claimName: 'shared' } },
        { name: 'scratch', emptyDir: {} },
        { name: 'memory', emptyDir: { medium: 'Memory' } },
        { name: 'host', hostPath: { path: '/' } },
        { name: 'later', emptyDir: {} },
      ];
    })
    .build();
  const mounted = new Map(
    ['data', 'scratch', 'memory', 'host'].map((name) => [name, { hostPath: `/${name}`, isReadOnly: false }]),
  );
  const usage = { capacityBytes: 9, availableBytes: 4, usedBytes: 5, inodes: 3, inodesFree: 1, inodesUsed: 2 };
  const fileSystems = { usageOf: () => Promise.resolve(usage) };
  const directories = { sizeOf: () => Promise.resolve({ usedBytes: 1, inodesUsed: 1 }) };
  const mountedOf = () => mounted;
  expect(await claimUsages([web], { mountedFor: mountedOf }, fileSystems)).toEqual([
    { podUid: 'u1', volume: 'data', namespace: 'default', claim: 'shared', isEphemeral: false, ...usage },
  ]);
  const local = { podUid: 'u1', ...usage, usedBytes: 1, inodesUsed: 1 };
  expect(await localUsages([web], { mountedFor: mountedOf }, fileSystems, directories)).toEqual([
    { ...local, volume: 'scratch', isEphemeral: true },
    { ...local, volume: 'memory', isEphemeral: false },
  ]);
});
