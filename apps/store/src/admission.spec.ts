import { etcdserverpb, kvService, maintenanceService, watchService } from '#protocols/etcd';
import { FakeClock } from '#testing';
import { Admission } from './admission';

const range = (serializable: boolean) => etcdserverpb.RangeRequest.create({ serializable });
const rejection = (
  memberState: { hasLeader: boolean; isLearner: boolean },
  path: string,
  request?: unknown,
  requiresLeader = false,
) =>
  new Admission({ clock: new FakeClock(), store: { administration: { memberState } } } as never).refusal(
    path,
    request,
    requiresLeader,
  )?.message;

it.each([
  [kvService.range.path, range(true), undefined],
  [kvService.range.path, range(false), 'etcdserver: rpc not supported for learner'],
  [kvService.put.path, {}, 'etcdserver: rpc not supported for learner'],
  [watchService.watch.path, undefined, 'etcdserver: rpc not supported for learner'],
  [maintenanceService.status.path, {}, undefined],
  [maintenanceService.snapshot.path, {}, undefined],
])('limits the methods of a learner as etcd does: %s', (path, request, refusal) => {
  expect(rejection({ hasLeader: true, isLearner: true }, path, request)).toBe(refusal);
  expect(rejection({ hasLeader: true, isLearner: false }, path, request)).toBeUndefined();
});

it('rejects only clients that require a leader when there is none', () => {
  const leaderless = { hasLeader: false, isLearner: false };
  expect(rejection(leaderless, kvService.range.path, range(true), true)).toBe('etcdserver: no leader');
  expect(rejection(leaderless, kvService.range.path, range(true))).toBeUndefined();
  expect(rejection({ ...leaderless, hasLeader: true }, kvService.range.path, range(true), true)).toBeUndefined();
});
