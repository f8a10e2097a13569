import { type LogSource } from '#bus/log-batches';
import { FakeCluster, pod } from '#testing';
import { PodCheck } from './pod-check';

const workload = { kind: 'Pod', name: 'web' };
const source = { id: 'c1', namespace: 'default', pod: 'web', podUid: 'u1', container: 'main', workload, labels: {} };

function createCheck(): PodCheck {
  const metadata = { name: 'default', uid: 'current', creationTimestamp: '2026-01-02T00:00:00Z' };
  const cluster = new FakeCluster();
  cluster.add({ apiVersion: 'v1', kind: 'Namespace', metadata });
  cluster.add(pod('web').uid('u1').on('n1').build());
  return new PodCheck(cluster.client);
}

it('lets nodes send the logs of their own pods, and of those that are gone', async () => {
  const check = createCheck();
  expect(await check.accept('n1', source)).toBeDefined();
  expect(await check.accept('n2', source)).toBeUndefined();
  expect(await check.accept('n2', { ...source, podUid: 'earlier' })).toBeDefined();
  expect(await check.accept('n2', { ...source, pod: 'gone' })).toBeDefined();
});

it.each<[string, Partial<LogSource>, string | undefined]>([
  ['that exists', {}, 'current'],
  ['that was deleted', { podUid: 'gone', podCreatedAt: '2026-01-02T00:00:00Z' }, 'current'],
  ['of an earlier namespace', { podUid: 'gone', podCreatedAt: '2026-01-01T23:59:59Z' }, 'deleted'],
  ['of a namespace that is gone', { namespace: 'gone', podCreatedAt: '2026-01-03T00:00:00Z' }, 'deleted'],
  ['that was deleted, from an agent of an earlier version', { podUid: 'gone' }, undefined],
])('finds the UID of the Namespace for a pod %s', async (_, fields, namespaceUid) => {
  expect(await createCheck().accept('n1', { ...source, ...fields })).toEqual({ namespaceUid });
});
