import { type Pod } from '#api';
import { pod } from '#testing';
import { deadlineOf, newPod, type PodEvent, type PodLifecycle, transition } from './pod-lifecycle';

type Simple = Exclude<PodEvent['type'], 'endedByNode' | 'endedByOthers' | 'passStarted'>;

const after = (...events: (PodEvent | Simple)[]): PodLifecycle =>
  events.map((event) => (typeof event === 'string' ? { type: event } : event)).reduce(transition, newPod);

const pass = (now: number, change: (pod: Pod) => void = () => undefined, deadline = Infinity): PodEvent => ({
  type: 'passStarted',
  pod: pod('web').with(change).build(),
  now,
  deadline,
});
const deleted = (deletionGracePeriodSeconds: number) => (object: Pod) =>
  void Object.assign(object.metadata!, { deletionTimestamp: '2030-01-01T00:00:00Z', deletionGracePeriodSeconds });
const failed = (object: Pod) => void (object.status = { phase: 'Failed' });
const endedBy = (reason: string, graceLimitSeconds = 1): PodEvent => ({
  type: 'endedByNode',
  verdict: { reason, message: '' },
  graceLimitSeconds,
});

it.each<[Simple[], PodLifecycle['stage']]>([
  [['admitted'], 'running'],
  [['refused', 'refused'], 'refused'],
  [['refused', 'admitted'], 'running'],
  [['refused', 'rejected'], 'rejected'],
  [['refused', 'rejected', 'admitted', 'finished'], 'rejected'],
  [['refused', 'rejected', 'cleaned'], 'cleaned'],
  [['admitted', 'drained'], 'stopping'],
  [['admitted', 'drained', 'finished'], 'finished'],
  [['admitted', 'cleaned'], 'running'],
  [['admitted', 'finished', 'admitted', 'drained'], 'finished'],
  [['admitted', 'finished', 'cleaned', 'admitted', 'finished'], 'cleaned'],
])('after %j a pod is %s', (events, stage) => {
  expect(after(...events).stage).toBe(stage);
});

it.each<[Simple[], PodLifecycle['object']]>([
  [['deleteSent'], 'deleting'],
  [['deleteSent', 'deleteFailed'], 'present'],
  [['deleteSent', 'removed', 'deleteFailed'], 'removed'],
  [['removed', 'deleteSent'], 'removed'],
])('after %j its object is %s', (events, object) => {
  expect(after(...events).object).toBe(object);
});

it('does not terminate a pod without a cause', () => {
  expect(after('admitted', pass(999, undefined, 1000)).termination).toBeUndefined();
});

it('shortens the grace period of a deleted pod, and never extends it', () => {
  const passes = [pass(1, deleted(30)), pass(2, deleted(5)), pass(3, deleted(60))];
  expect(after('admitted', ...passes).termination).toEqual({ since: 1, graceSeconds: 5 });
});

it('terminates a pod that was removed from the API', () => {
  expect(after('admitted', 'removed', pass(1)).termination).toEqual({ since: 1, graceSeconds: 30 });
});

it('ends a pod at its deadline, unless it has ended or terminates already', () => {
  expect(after('admitted', pass(1000, undefined, 1000)).verdict?.reason).toBe('DeadlineExceeded');
  expect(after('admitted', pass(1000, failed, 1000)).verdict).toBeUndefined();
  expect(after('admitted', pass(1, deleted(30)), pass(1000, deleted(30), 1000)).verdict).toBeUndefined();
});

it('keeps the first verdict of the node, and limits the grace period', () => {
  expect(after('admitted', endedBy('Evicted', 9), endedBy('Terminated', 2), pass(1))).toMatchObject({
    verdict: { reason: 'Evicted' },
    termination: { graceSeconds: 2 },
  });
});

it('gives no verdict to a pod that terminates because it was deleted', () => {
  const state = after('admitted', pass(1, deleted(30)), endedBy('Evicted'), pass(2, deleted(30)));
  expect([state.verdict, state.termination]).toEqual([undefined, { since: 1, graceSeconds: 1 }]);
});

it('terminates a pod that another client has ended, and keeps the first reason', () => {
  const end = (reason: string): PodEvent => ({ type: 'endedByOthers', status: { phase: 'Failed', reason } });
  expect(after('admitted', end('NodeLost'), end('Other'), pass(1))).toMatchObject({
    foreignEnd: { phase: 'Failed', reason: 'NodeLost' },
    termination: { since: 1 },
  });
});

it('terminates a pod that had ended before this agent saw it, but not one that has ended here', () => {
  expect(after(pass(1, failed)).termination).toBeDefined();
  expect(after('admitted', 'finished', pass(1, failed)).termination).toBeUndefined();
});

it('has a deadline only with a limit and a start time', () => {
  const limited = pod('web')
    .with(({ spec }) => (spec!.activeDeadlineSeconds = 2))
    .build();
  const start = '1970-01-01T00:00:01Z';
  expect([deadlineOf(limited, start), deadlineOf(limited), deadlineOf(pod('web').build(), start)]).toEqual([
    3000,
    Infinity,
    Infinity,
  ]);
});
