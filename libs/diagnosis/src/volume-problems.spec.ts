import { type CopyStatus, newPersistentVolume, newReplicatedVolume, snapshotName } from '#volumes/replicated';
import { formatProblemLine } from './format';
import { findVolumeProblems } from './volume-problems';

const now = Date.UTC(2026, 2, 1, 12);
const old = { snapshot: snapshotName(1, now - 3_600_000) };
const { spec } = newReplicatedVolume(newPersistentVolume('v', {}, {}), { claim: 'x/y', primary: 'a' });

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
    /volume restore x\/y g1-.*rollback x\/y .*\(deletes data\): nestor volume delete-snapshot x\/y g1-\S+$/,
  ],
  ['a last copy that is damaged', 'b', {}, { ...old, isDamaged: true }, /the copy on b cannot be read.*promote/],
  ['a first copy', 'ab', {}, {}, /has no standby until b has received its first copy/],
  ['a first copy that fails', 'ab', {}, { error: 'no space' }, /lacks a current standby.*b reports: no space/],
  ['a standby that lags', 'ab', {}, old, /b is more than a minute behind/],
  ['a dead standby that was current', 'a', {}, { ...old, isCurrent: true }, /b is not ready/],
  ['a full volume', 'ab', { usedBytes: 16 << 20 }, old, /The volume is full/],
  ['a dead primary', 'b', {}, old, /writes until 2026-03-01T11:00:00Z.*Bring a back.*: nestor volume promote x\/y$/],
  ['a primary without its data', 'ab', { error: 'missing' }, old, /\(missing\).*Bring a back with its disk/],
  ['two dead machines', '', {}, old, /Bring back a machine that has one: a, b\./],
  [
    'a standby of an earlier generation',
    'b',
    {},
    { ...old, generation: 0 },
    /has one: a\..*restore <backup> --claim x\/y/,
  ],
])('describes %s', (_, ready, primary, standby, expected) => {
  const copies = { a: { generation: 1, primary: 'a', ...primary }, b: { generation: 1, primary: 'a', ...standby } };
  const [problem] = findVolumeProblems(
    { metadata: { name: 'v' }, spec: { ...spec, standbys: ['b'] }, status: { copies } },
    { isReady: (node) => ready.includes(node), now, lineage: undefined },
  );
  expect(problem ? formatProblemLine(problem) : '').toMatch(expected);
});

it.each([
  [['a'], 'volume-needs-more-servers'],
  [['a', 'b'], 'volume-no-room-for-standby'],
])('explains a missing standby on the servers %j as %s', (pools, id) => {
  const volume = { metadata: { name: 'v' }, spec, status: { copies: { a: { generation: 1, primary: 'a' } } } };
  expect(findVolumeProblems(volume, { isReady: () => true, now, lineage: undefined, pools })).toMatchObject([
    { id, object: { name: 'y' } },
  ]);
});

it.each([
  ['the controller has not seen the recovery', undefined, 1],
  ['a disk has a later generation', 'r', 2],
])('advises no command while %s', (_, lineage, generation) => {
  const status = { copies: { b: { generation, primary: 'b', lineage } } };
  const volume = { metadata: { name: 'v' }, spec: { ...spec, lineage, awaitsPrimary: true }, status };
  expect(findVolumeProblems(volume, { isReady: (node) => node === 'b', now, lineage: 'r' })).toMatchObject([
    { id: 'volume-being-compared', steps: [] },
  ]);
});
