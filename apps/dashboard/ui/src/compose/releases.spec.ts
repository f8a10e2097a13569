import type { Release, ReleaseStatus } from '#compose/releases';
import { findLastFailure, mergeReleases, sortReleases } from './releases';

const record = (number: number, status: string, more = {}) => ({
  data: { number: String(number), status, author: 'ann', command: 'up', ...more },
});
const release = (uid: string, status?: ReleaseStatus, submittedAt?: string): Release => ({
  metadata: { uid, name: uid },
  spec: { project: 'shop', command: 'up', contentDigest: '', author: { username: 'bob', groups: [] }, submittedAt },
  status,
});
const rollout = { startedAt: '', replaced: [], steps: [] };

it.each([
  ['the last one, if it is deployed', [record(10, 'deployed'), record(9, 'deployed')], [], [10]],
  [
    'the one that a failure has returned to',
    [record(1, 'deployed'), record(2, 'failed', { returnedTo: '1' })],
    [],
    [1],
  ],
  ['none after a failure that has not returned', [record(1, 'deployed'), record(2, 'failed')], [], []],
  [
    'none after an interruption',
    [record(1, 'deployed'), record(2, 'unfinished', { id: 'a' })],
    [release('a', { phase: 'Interrupted', rollout })],
    [],
  ],
  ['none when the interrupted Release is gone', [record(1, 'deployed'), record(2, 'unfinished', { id: 'a' })], [], []],
  [
    'the same while the next one runs',
    [record(1, 'deployed'), record(2, 'unfinished', { id: 'a' })],
    [release('a', { phase: 'Running', rollout })],
    [1],
  ],
])('takes as the current release %s', (_, records, releases, expected) => {
  const current = mergeReleases(records, releases).filter(({ isCurrent }) => isCurrent);
  expect(current.map(({ number }) => number)).toEqual(expected);
});

it('lists each release once, newest first, and prefers the author of the Release', () => {
  const git = { commit: 'abc', subject: 'Fix' };
  const records = [record(1, 'deployed'), record(2, 'deployed', { id: 'b', ...git, isDirty: 'false' })];
  const releases = [
    release('a', { phase: 'Cancelled' }),
    release('b', { phase: 'Deployed', number: 2 }),
    release('c', { phase: 'Unchanged' }),
    release('d'),
  ];
  expect(mergeReleases(records, releases)).toMatchObject([
    { number: undefined, phase: 'Waiting', hasRecord: false },
    { number: 2, author: 'bob', git: { ...git, isDirty: false }, hasRecord: true },
    { number: 1, author: 'ann', git: undefined },
  ]);
});

it('does not take an edited record for a deployed release', () => {
  expect(mergeReleases([record(1, 'fine'), {}], [])).toMatchObject([
    { phase: 'Unknown', isCurrent: false },
    { phase: 'Unknown', isCurrent: false },
  ]);
});

it('orders releases by the millisecond of their submission', () => {
  const first = release('b', undefined, '2026-01-01T00:00:00.100Z');
  const second = release('a', undefined, '2026-01-01T00:00:00.200Z');
  expect(sortReleases([second, first])).toEqual([first, second]);
});

it('finds the last failure, and whether a later release has succeeded', () => {
  const deployed = release('a', { phase: 'Deployed' });
  const failed = release('b', { phase: 'Failed' });
  const withdrawn = release('c', { phase: 'Cancelled' });
  const cancelled = release('d', { phase: 'Cancelled', rollout });
  expect(findLastFailure([deployed, withdrawn])).toBeUndefined();
  expect(findLastFailure([deployed, failed, withdrawn])).toEqual({ release: failed, isResolved: false });
  expect(findLastFailure([failed, cancelled, deployed])).toEqual({ release: cancelled, isResolved: true });
});
