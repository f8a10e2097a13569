import { type CopyStatus } from '#volumes/replicated';
import { cluster, latest, members, older, record, server } from '../facts.fixture';
import { describeItem } from '../data-item';
import {
  findDrainObstacle,
  findMissingStandby,
  findUnnamedData,
  type LeaveFacts,
  type LeavePlan,
  type LeaveRefusal,
  mayDeletePool,
  planLeave,
} from './plan';

type Change = Partial<LeaveFacts>;

const base: LeaveFacts = {
  self: server('a'),
  force: false,
  deleteVolumes: false,
  isLast: false,
  isRunning: true,
  localVolumes: [],
  records: { pv: record() },
  members: members('abc'),
  cluster: cluster(),
};
const plan = (change: Change) => planLeave({ ...base, ...change });
const withStandby = (b: Partial<CopyStatus>): Change => ({ cluster: cluster({}, { b }) });
const asStandby = (standbys = ['a'], copies = {}, ready = 'abc'): Change => ({
  records: { pv: record({ primary: 'b', hasLive: false }) },
  cluster: cluster({ primary: 'b', standbys }, copies, ready),
});
const removed = { members: members('bc'), isRunning: false };
const deletedAt = '2026-01-01T00:00:00Z';
const named = { monday: older };
const everything: Change = {
  localVolumes: ['/local/1'],
  heldVolumes: ['/held/2'],
  deletedVolumes: ['/deleted/3'],
  records: { pv: record({ kept: [latest], named }), stray: record() },
  cluster: cluster({ standbys: [] }),
};

describe('planLeave', () => {
  it.each<[string, Change, string]>([
    ['drains a primary with a current standby', {}, 'drain'],
    ['drains a standby', asStandby(), 'drain'],
    ['drains a standby whose primary is down, if another is as new', asStandby(['a', 'c'], {}, 'ac'), 'drain'],
    [
      'ignores a named snapshot that a standby has',
      { ...withStandby({ named }), records: { pv: record({ named }) } },
      'drain',
    ],
    [
      'ignores a discarded snapshot',
      { records: { pv: record({ kept: [older] }) }, cluster: cluster({ discarded: [older] }) },
      'drain',
    ],
    [
      'ignores a copy that was never completed',
      { records: { stray: record({ hasLive: false, current: undefined, snapshots: [] }) } },
      'drain',
    ],
    [
      'ignores a standby that is a generation behind, without writes of its own',
      {
        ...asStandby(),
        cluster: cluster({
          primary: 'b',
          generation: 2,
          standbys: ['c'],
          handovers: [{ generation: 1, from: 'b', snapshot: latest }],
        }),
      },
      'drain',
    ],
    ['evicts nothing with --force', { ...asStandby(), force: true }, 'resign'],
    ['cleans a removed standby whose primary works', { ...asStandby(), ...removed }, 'none'],
    ['cleans an empty machine without a cluster with --force', { records: {}, members: 'down', force: true }, 'none'],
  ])('%s', (_, change, departure) => {
    expect(plan(change)).toMatchObject({ kind: 'leave', departure, data: [] });
  });

  it.each<[string, Change, LeaveRefusal['reason']]>([
    ['the last server', { isLast: true, records: {} }, 'last-server'],
    ['a store that does not serve', { members: 'down', localVolumes: ['/local/1'] }, 'no-cluster'],
    ['an API that does not respond', { cluster: 'down' }, 'no-cluster'],
    ['a stopped server', { isRunning: false }, 'not-running'],
    ['the loss of the quorum', { members: members('abC') }, 'no-quorum'],
    ['a pool that cannot be read', { records: 'I/O error' }, 'has-data'],
  ])('refuses for %s', (_, change, reason) => {
    expect(plan(change)).toMatchObject({ kind: 'refusal', reason });
  });

  it.each<[string, Change, string]>([
    ['a primary whose standby is damaged', withStandby({ isDamaged: true }), 'only-copy'],
    ['a primary whose standby is stale', withStandby({ isCurrent: false, snapshot: older }), 'only-copy'],
    ['a primary whose standby was never completed', withStandby({ snapshot: undefined }), 'only-copy'],
    ['a primary whose standby fails', withStandby({ error: 'full' }), 'only-copy'],
    ['a primary whose standby is not ready', { cluster: cluster({}, {}, 'ac') }, 'only-copy'],
    ['a primary whose standby reported before a recovery', { cluster: cluster({ lineage: 'r' }) }, 'only-copy'],
    ['a primary that is not drained', { force: true }, 'only-copy'],
    ['a removed primary', removed, 'only-copy'],
    [
      'a former primary',
      { cluster: cluster({ generation: 2, primary: 'b', standbys: ['c'] }), ...removed },
      'only-copy',
    ],
    [
      'a copy from another branch',
      { ...asStandby(), cluster: cluster({ primary: 'b', standbys: ['a'], generationId: 'x' }) },
      'only-copy',
    ],
    ['a standby whose primary is not ready', asStandby(['a'], {}, 'ac'), 'only-copy'],
    [
      'a standby whose primary was dropped, and is still Ready',
      { ...asStandby(), members: members('ac') },
      'only-copy',
    ],
    ['the newer standby of a lost primary', asStandby(['a', 'c'], { c: { snapshot: older } }, 'ac'), 'only-copy'],
    ['a standby without a cluster', { ...asStandby(), force: true, members: 'down', cluster: 'down' }, 'only-copy'],
    ['a named snapshot that no standby has', { records: { pv: record({ named }) } }, 'named-snapshot'],
    [
      'all data at once',
      everything,
      'local-volume held-volume only-copy kept-snapshot named-snapshot unknown-copy deleted-claim',
    ],
  ])('names %s, and deletes exactly that with --delete-volumes', (_, change, kinds) => {
    const { atStake = [], message } = plan(change) as LeaveRefusal;
    expect(atStake.map(({ kind }) => kind).join(' ')).toBe(kinds);
    for (const item of atStake) expect(message).toContain(describeItem(item));
    expect(plan({ ...change, deleteVolumes: true })).toMatchObject({ kind: 'leave', data: atStake });
  });

  it('does not advise deleting a claim that has moved from a local volume to another', () => {
    const local = { localVolumes: ['/local/old'], claims: { '/local/old': 'shop/db' } };
    const { message } = plan({ ...local, cluster: { ...cluster(), boundVolumes: ['pv'] } }) as LeaveRefusal;
    expect(message).toMatch(/former files of shop\/db[^]*nestor volume discard old/);
    expect(message).not.toMatch(/migrate|delete the claims/);
  });

  it('names the data of deleted claims, and leaves', () => {
    expect(plan({ deletedVolumes: ['/deleted/3'], cluster: cluster({ deletedAt, standbys: [] }) })).toMatchObject({
      departure: 'drain',
      data: [{ claim: 'shop/db' }, { volume: '/deleted/3' }],
    });
  });

  it('refuses while it has the only copy of a VolumeSnapshot of a deleted claim', () => {
    const records = { pv: record({ named: { 'snapshot-1': older } }) };
    expect(plan({ records, cluster: cluster({ deletedAt }) })).toMatchObject({ reason: 'has-data' });
  });

  it('says that no other server can have the standby', () => {
    expect(plan({ members: members('ab') })).toMatchObject({
      keeps: [expect.stringContaining('with 0 of 1 standbys')],
    });
  });
});

describe('the steps after the plan', () => {
  const lone = { cluster: cluster({ standbys: [] }), deleteVolumes: true };
  const after = <T>(step: (plan: LeavePlan, facts: LeaveFacts) => T, before: Change, now: Change): T =>
    step(plan(before) as LeavePlan, { ...base, ...before, ...now });

  it.each<[string, Change, Change, string?]>([
    ['waits for the move', {}, {}, 'has not moved'],
    ['ends after the move', {}, asStandby(), undefined],
    [
      'waits for a standby that the controller has chosen',
      {},
      asStandby(['a', 'c'], { c: { snapshot: undefined } }),
      'is not current',
    ],
    ['waits if the new primary fails', {}, asStandby(['a'], {}, 'ac'), 'the copy of shop/db'],
    ['waits for a new local volume to go', { deleteVolumes: true }, { ...asStandby(), localVolumes: ['/new'] }, '/new'],
    ['does not wait for a copy that was given up', lone, {}, undefined],
    ['moves such a copy if a standby has caught up', lone, { cluster: cluster() }, 'has not moved'],
  ])('the drain %s', (_, before, now, obstacle) => {
    expect(after(findDrainObstacle, before, now)).toEqual(obstacle && expect.stringContaining(obstacle));
  });

  it.each<[string, Change, Change, boolean]>([
    ['waits for a new standby', {}, asStandby([]), true],
    ['ends when that is current', {}, asStandby(['c']), false],
    ['does not wait if no server can have one', {}, asStandby([], {}, 'b'), false],
    ['does not wait with --force', { ...asStandby(), force: true }, asStandby([]), false],
  ])('a server that has left %s', (_, before, now, isWaiting) => {
    expect(after(findMissingStandby, before, now) !== undefined).toBe(isWaiting);
  });

  it.each<[string, Change, Change, boolean]>([
    ['goes after the move', {}, asStandby(['c']), true],
    [
      'goes with all that was named, also without a cluster',
      { ...everything, deleteVolumes: true },
      { cluster: 'down' },
      true,
    ],
    ['goes unread with --delete-volumes', { records: 'I/O error', deleteVolumes: true }, {}, true],
    ['goes with a deleted claim that was named', { cluster: cluster({ deletedAt }) }, { cluster: 'down' }, true],
    ['stays if that claim is back', { cluster: cluster({ deletedAt }) }, { cluster: cluster() }, false],
    ['stays if the primary has failed since', {}, asStandby([], {}, 'c'), false],
    ['stays if the cluster no longer responds', asStandby(), { cluster: 'down' }, false],
    ['stays with a new kept snapshot', lone, { records: { pv: record({ kept: [older] }) } }, false],
    ['stays with a new volume', lone, { records: { pv: record(), other: record() } }, false],
  ])('the pool %s', (_, before, now, isDeleted) => {
    expect(after(mayDeletePool, before, now)).toBe(isDeleted);
  });

  it('recognises a named local volume whose claim was deleted meanwhile', () => {
    const before = { records: {}, deleteVolumes: true, localVolumes: ['/local/1'] };
    const now = { localVolumes: [], deletedVolumes: ['/deleted/1', '/deleted/2'] };
    expect(after(findUnnamedData, before, now)).toEqual([{ kind: 'deleted-claim', volume: '/deleted/2' }]);
  });
});
