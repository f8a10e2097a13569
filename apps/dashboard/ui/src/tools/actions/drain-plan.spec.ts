import { type DisruptionBudget, planDrain, type Pod } from './drain-plan';

const ready = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] };
const pod = (name: string, owner?: string, rest: Partial<Pod> = {}): Pod => ({
  spec: { containers: [] },
  status: ready,
  ...rest,
  metadata: {
    name,
    namespace: 'shop',
    labels: { app: 'web' },
    ownerReferences: owner ? [{ apiVersion: 'apps/v1', kind: owner, name: 'x', uid: 'x', controller: true }] : [],
    ...rest.metadata,
  },
});
const cache = { spec: { containers: [], volumes: [{ name: 'cache', emptyDir: {} }] } };
const budget = (disruptionsAllowed: number, rest: Partial<DisruptionBudget> = {}): DisruptionBudget => ({
  metadata: { name: 'web', namespace: 'shop' },
  spec: { selector: { matchLabels: { app: 'web' } } },
  status: { disruptionsAllowed },
  ...rest,
});
const keep = { deleteEmptyDirData: false, deleteUncontrolled: false };
const lose = { deleteEmptyDirData: true, deleteUncontrolled: true };
const outcomes = (pods: Pod[], options = keep) => planDrain(pods, [], options).map(({ outcome }) => outcome);

describe('planDrain', () => {
  it('evicts pods that a controller creates again, and leaves the pods of DaemonSets and static pods', () => {
    const mirror = pod('static', undefined, { metadata: { annotations: { 'kubernetes.io/config.mirror': 'x' } } });
    expect(outcomes([pod('a', 'ReplicaSet'), pod('b', 'DaemonSet'), mirror])).toEqual(['evict', 'stay', 'stay']);
  });

  it('refuses pods that would be lost or lose data, unless that is wanted', () => {
    const pods = [pod('bare'), pod('cache', 'ReplicaSet', cache)];
    expect(outcomes(pods)).toEqual(['refused', 'refused']);
    expect(outcomes(pods, lose)).toEqual(['evict', 'evict']);
  });

  it('evicts finished pods without conditions', () => {
    expect(outcomes([pod('done', undefined, { ...cache, status: { phase: 'Succeeded' } })])).toEqual(['evict']);
  });

  it('says which pods have to wait for a disruption budget', () => {
    const pods = ['a', 'b', 'c'].map((name) => pod(name, 'ReplicaSet'));
    const blocked = planDrain(pods, [budget(1)], keep).map(({ blockedBy }) => blockedBy?.metadata.name);
    expect(blocked).toEqual([undefined, 'web', 'web']);
  });

  it('does not charge a budget with pods that are not ready if enough others are', () => {
    const broken = pod('a', 'ReplicaSet', { status: { phase: 'Running' } });
    const isBlocked = (status: DisruptionBudget['status']) =>
      planDrain([broken], [budget(0, { status })], keep)[0]?.blockedBy !== undefined;
    expect(isBlocked({ disruptionsAllowed: 0, currentHealthy: 2, desiredHealthy: 2 })).toBe(false);
    expect(isBlocked({ disruptionsAllowed: 0, currentHealthy: 1, desiredHealthy: 2 })).toBe(true);
  });
});
