import { newPersistentVolume, newReplicatedVolume } from './new-volume';
import { type CopyStatus } from './objects';
import { findVolumeProblems } from './problems';
import { snapshotName } from './snapshot-names';

const now = Date.UTC(2026, 2, 1, 12);
const old = { snapshot: snapshotName(1, now - 3_600_000) };

it.each<[string, string, Partial<CopyStatus>, Partial<CopyStatus>, RegExp]>([
  ['an idle volume', 'ab', {}, { ...old, isCurrent: true }, /^$/],
  [
    'a standby without an old named snapshot',
    'ab',
    { named: { x: old.snapshot } },
    { ...old, isCurrent: true },
    /b is still copying/,
  ],
  [
    'a kept snapshot',
    'ab',
    {},
    { ...old, isCurrent: true, kept: [old.snapshot] },
    /WritesKept.*delete-snapshot x\/y g1-\S+, or .*rollback/,
  ],
  ['a last copy that is damaged', 'b', {}, { ...old, isDamaged: true }, /the damaged copy on b.*promote/],
  ['a standby that lags', 'ab', {}, old, /b is more than a minute behind/],
  ['a dead standby that was current', 'a', {}, { ...old, isCurrent: true }, /b is not ready/],
  ['a full volume', 'ab', { usedBytes: 16 << 20 }, old, /it is full/],
  [
    'a dead primary',
    'b',
    {},
    old,
    /writes until 2026-03-01T11:00:00Z.*bring a back, or run nestor volume promote x\/y$/,
  ],
  ['a primary without its data', 'ab', { error: 'missing' }, old, /a reports: missing.*mount the disk/],
  ['two dead machines', '', {}, old, /bring b back and run nestor volume promote/],
  ['a standby of an earlier generation', 'b', {}, { ...old, generation: 0 }, /no other machine has a copy/],
])('describes %s', (_, ready, primary, standby, expected) => {
  const { spec } = newReplicatedVolume(newPersistentVolume('v', {}, {}), { claim: 'x/y', primary: 'a' });
  const copies = { a: { generation: 1, primary: 'a', ...primary }, b: { generation: 1, primary: 'a', ...standby } };
  const [problem] = findVolumeProblems(
    { metadata: { name: 'v' }, spec: { ...spec, standbys: ['b'] }, status: { copies } },
    (node) => ready.includes(node),
    now,
  );
  expect(Object.values(problem ?? {}).join(' ')).toMatch(expected);
});

it.each([
  ['the controller has not seen the recovery', undefined, 1],
  ['a disk has a later generation', 'r', 2],
])('advises no command while %s', (_, lineage, generation) => {
  const { spec } = newReplicatedVolume(newPersistentVolume('v', {}, {}), { claim: 'x/y', primary: 'a' });
  const status = { copies: { b: { generation, primary: 'b', lineage } } };
  const volume = { metadata: { name: 'v' }, spec: { ...spec, lineage, awaitsPrimary: true }, status };
  expect(findVolumeProblems(volume, (node) => node === 'b', now, 'r')).toMatchObject([
    { nextStep: expect.stringMatching(/^wait/) },
  ]);
});
