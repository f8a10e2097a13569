import { type Taint } from '#api';
import { type Cluster } from '#api/federation';
import { type Placement } from '../api/types';
import { schedule } from './schedule';

const now = Date.parse('2026-01-01T00:01:00Z');
const lost: Taint[] = ['NoSchedule', 'NoExecute'].map((effect) => ({
  key: 'cluster.karmada.io/not-ready',
  effect,
  timeAdded: '2026-01-01T00:00:00Z',
}));

function cluster(name: string, cpu: number, spec: Partial<Cluster['spec']> = {}): Cluster {
  const resourceSummary = { allocatable: { cpu: String(cpu), pods: '110' }, allocated: {} };
  return {
    metadata: { name, labels: { name } },
    spec: { syncMode: 'Push', region: name === 'a' ? 'north' : 'south', ...spec },
    status: { resourceSummary },
  };
}

const a = cluster('a', 2);
const b = cluster('b', 4);
const c = cluster('c', 6);
const podTemplate = {
  spec: { containers: [{ name: 'main', image: 'web', resources: { requests: { cpu: '1' } } }] },
};
const divided = (replicaScheduling: Placement['replicaScheduling'] = {}): Placement => ({
  replicaScheduling: { replicaSchedulingType: 'Divided', ...replicaScheduling },
});
const weights = (...list: readonly (readonly [string, number])[]): Placement =>
  divided({
    weightPreference: {
      staticWeightList: list.map(([name, weight]) => ({ targetCluster: { clusterNames: [name] }, weight })),
    },
  });
const byCapacity = divided({ weightPreference: { dynamicWeight: 'AvailableReplicas' } });
const aggregated = divided({ replicaDivisionPreference: 'Aggregated' });
const selects = (clusterAffinity: Placement['clusterAffinity']): Placement => ({ clusterAffinity });

type Case = readonly [
  name: string,
  placement: Placement,
  replicas: number | undefined,
  clusters: readonly Cluster[],
  current: Readonly<Record<string, number>>,
  expected: Readonly<Record<string, number>> | string,
];

const cases: readonly Case[] = [
  ['places an object without replicas on all clusters', {}, undefined, [a, b], {}, { a: 0, b: 0 }],
  ['duplicates by default', {}, 3, [a, b], {}, { a: 3, b: 3 }],
  ['selects by name', selects({ clusterNames: ['b', 'x'] }), 1, [a, b], {}, { b: 1 }],
  ['excludes by name', selects({ exclude: ['b'] }), 1, [a, b, c], {}, { a: 1, c: 1 }],
  ['selects by label', selects({ labelSelector: { matchLabels: { name: 'c' } } }), 1, [a, b, c], {}, { c: 1 }],
  [
    'selects by field',
    selects({ fieldSelector: { matchExpressions: [{ key: 'region', operator: 'NotIn', values: ['south'] }] } }),
    1,
    [a, b, c],
    {},
    { a: 1 },
  ],
  [
    'uses the first group with a suitable cluster',
    {
      clusterAffinities: [
        { affinityName: 'x', clusterNames: ['x'] },
        { affinityName: 'b', clusterNames: ['b'] },
      ],
    },
    1,
    [a, b],
    {},
    { b: 1 },
  ],
  [
    'reports that no cluster fits',
    selects({ clusterNames: ['x'] }),
    1,
    [a],
    {},
    '0/1 clusters are available: no cluster matches',
  ],
  ['divides equally without weights', divided(), 4, [a, b], {}, { a: 2, b: 2 }],
  ['divides by weight', weights(['a', 1], ['b', 2]), 6, [a, b, c], {}, { a: 2, b: 4 }],
  ['gives the rest to the highest weight', weights(['a', 1], ['b', 2]), 4, [a, b], {}, { a: 1, b: 3 }],
  ['gives the rest to the cluster that has more already', divided(), 3, [a, b], { b: 2, a: 1 }, { a: 1, b: 2 }],
  ['keeps an empty workload on all clusters', weights(['a', 1], ['b', 1]), 0, [a, b], {}, { a: 0, b: 0 }],
  ['divides by free resources', byCapacity, 6, [a, b, c], {}, { a: 1, b: 2, c: 3 }],
  ['keeps what runs when the free resources change', byCapacity, 6, [a, b, c], { a: 6 }, { a: 6 }],
  ['adds only the missing replicas', byCapacity, 6, [b, c], { b: 1 }, { b: 3, c: 3 }],
  ['scales down in proportion', byCapacity, 3, [a, b], { a: 2, b: 4 }, { a: 1, b: 2 }],
  ['uses as few clusters as possible', aggregated, 5, [a, b, c], {}, { c: 5 }],
  ['reports missing room', byCapacity, 20, [a, b], {}, '0/2 clusters are available: they have room for 6 of 20'],
  ['limits the number of clusters', { spreadConstraints: [{ maxGroups: 2 }] }, 1, [a, b, c], {}, { b: 1, c: 1 }],
  [
    'reports too few clusters',
    { spreadConstraints: [{ minGroups: 3 }] },
    1,
    [a, b],
    {},
    '0/2 clusters are available: the policy demands 3',
  ],
  ['leaves a lost cluster', divided(), 4, [cluster('a', 2, { taints: lost }), b], { a: 2, b: 2 }, { b: 4 }],
  [
    'stays on a lost cluster while the policy tolerates it',
    { ...divided(), clusterTolerations: [{ operator: 'Exists', tolerationSeconds: 90 }] },
    4,
    [cluster('a', 2, { taints: lost }), b],
    { a: 2, b: 2 },
    { a: 2, b: 2 },
  ],
  [
    'leaves it when the toleration ends',
    { ...divided(), clusterTolerations: [{ operator: 'Exists', tolerationSeconds: 60 }] },
    4,
    [cluster('a', 2, { taints: lost }), b],
    { a: 2, b: 2 },
    { b: 4 },
  ],
];

describe('schedule', () => {
  it.each(cases)('%s', (_, placement, replicas, clusters, current, expected) => {
    const demand = replicas === undefined ? {} : { replicas, podTemplate };
    const result = schedule(placement, demand, clusters, new Map(Object.entries(current)), now);
    if (typeof expected === 'string') expect(result.problem).toContain(expected);
    else expect(Object.fromEntries(result.counts)).toEqual(expected);
  });

  it('says when a toleration ends', () => {
    const placement = { clusterTolerations: [{ operator: 'Exists', tolerationSeconds: 90 }] };
    const tainted = cluster('a', 2, { taints: lost });
    expect(schedule(placement, {}, [tainted], new Map([['a', 0]]), now).changesAt).toBe(now + 30_000);
  });
});
