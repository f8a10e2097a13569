import { type Type } from '@nestjs/common';
import { manifestsOf, startOperator } from '#operator';
import { Cluster, ExplorationError, resources, type Scenario } from 'nestor/testing';
import {
  Bucket,
  cloud,
  CreateNotIdempotent,
  DecisionFromCache,
  FinalizerTooLate,
  MissedDeletion,
  operatorOf,
  StatusBeforeWork,
  SwallowedError,
  WithFinalizer,
} from './planted-mistakes';

let cluster: Cluster;
beforeAll(async () => {
  cluster = await Cluster.start({ nodes: 0, timeoutMs: 100_000 });
  await cluster.apply(manifestsOf(operatorOf(WithFinalizer)).filter(({ kind }) => kind === 'CustomResourceDefinition'));
});
afterAll(() => cluster.stop());

function explore(reconciler: Type<unknown>, more: Partial<Scenario> = {}) {
  const buckets = cluster.resource(Bucket);
  const operator = operatorOf(reconciler);
  return cluster.explore({
    start: (options) => startOperator(operator, options),
    steps: { create: () => buckets.apply('a', { spec: {} }), delete: () => buckets.delete('a') },
    reset: () => cloud.clear(),
    check: (step) => step === 'delete' && expect([...cloud]).toEqual([]),
    settleTime: '1s',
    ...more,
  });
}

test.each([
  [CreateNotIdempotent, 'create: crash after create configmaps default/a #1', '.status.phase: found nothing'],
  [FinalizerTooLate, 'create + delete: crash before patch buckets default/a #1', 'check fails'],
  [DecisionFromCache, 'create: stale from ADDED configmaps default/a-* #1', 'default/a-*: found 2, expected 1'],
  [MissedDeletion, 'delete: down', 'check fails'],
  [StatusBeforeWork, 'create: crash after patch buckets/status default/a #1', 'ConfigMap default/a: found 0'],
  [SwallowedError, 'create: error at create configmaps default/a #1', 'ConfigMap default/a: found 0'],
])('finds and replays the mistake of %p', async (reconciler, replay, problem) => {
  const found = { replay, message: expect.stringContaining(problem) };
  await expect(explore(reconciler)).rejects.toMatchObject(found);
  const replayed = explore(reconciler, { replay });
  await expect(replayed).rejects.toThrow(ExplorationError);
  await expect(replayed).rejects.toThrow('in 1 runs');
});

test('loses the response to a write that has taken effect', async () => {
  await expect(explore(CreateNotIdempotent, { faults: ['lost response to'] })).rejects.toThrow(
    /gets 504.*409 AlreadyExists/s,
  );
});

test('holds a fault until the last step', async () => {
  const buckets = cluster.resource(Bucket);
  const resize = (size: number) => () => buckets.apply('a', { spec: { size } });
  const steps = { create: resize(1), change: resize(2), delete: () => buckets.delete('a') };
  await expect(explore(FinalizerTooLate, { steps, faults: ['crash before'] })).rejects.toMatchObject({
    replay: 'create + change + delete: crash before patch buckets default/a #1',
  });
});

test('reports nothing for a correct operator, and leaves the cluster as it was', async () => {
  const { runs, unreached } = await explore(WithFinalizer);
  expect(runs).toBeGreaterThan(10);
  expect(unreached).toEqual([]);
  expect(await cluster.resource(Bucket).list()).toEqual([]);
});

test('checks an invariant after each write', async () => {
  const invariant = async (): Promise<void> => {
    const bucket = await cluster.resource(Bucket).find('a');
    if (bucket?.status?.phase === 'Ready') await cluster.resource(resources.configMaps).get('a');
  };
  await expect(explore(StatusBeforeWork, { invariant })).rejects.toThrow('invariant fails: configmaps "a" not found');
});

test('explains a scenario that cannot be explored', async () => {
  const steps = { wait: () => cluster.waitFor('bucket/none', 'Ready', { timeoutMs: Infinity }) };
  await expect(explore(WithFinalizer, { steps })).rejects.toThrow(/even without faults.*it does not exist/s);
  await expect(explore(WithFinalizer, { steps: { idle: () => undefined } })).rejects.toThrow('apply its CRDs');
  await expect(explore(WithFinalizer, { replay: 'x' })).rejects.toThrow('no fault "x"');
  await expect(explore(WithFinalizer, { steps: {} })).rejects.toThrow('functions by name in `steps`');
});
