import { labelsMatcher } from '#machinery';
import { SettingsError } from '#process';
import { node, pod } from '#testing';
import { decide, withSpec } from '../schedule-pod.fixture';
import { readConfiguration } from './read-configuration';

const header = 'apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n';
const read = (text: string) => readConfiguration(`${header}${text}`);

function problems(text: string): readonly string[] {
  try {
    readConfiguration(text);
  } catch (error) {
    if (error instanceof SettingsError) return error.problems.map((text) => text.replace(/^.* is invalid: /, ''));
    throw error;
  }
  return [];
}

describe('the configuration file', () => {
  it("has upstream's defaults", () => {
    const { profiles, queue } = read('');
    expect(queue).toEqual({ initialBackoffMs: 1_000, maxBackoffMs: 10_000 });
    expect(profiles).toHaveLength(1);
    expect(profiles[0]).toMatchObject({ schedulerName: 'default-scheduler', percentageOfNodesToScore: 0 });
    expect(profiles[0]?.scorers.map(({ plugin, weight }) => [plugin.name, weight])).toEqual([
      ['TaintToleration', 3],
      ['NodeAffinity', 2],
      ['NodeResourcesFit', 1],
      ['PodTopologySpread', 2],
      ['InterPodAffinity', 2],
      ['NodeResourcesBalancedAllocation', 1],
      ['ImageLocality', 1],
    ]);
  });

  it('defines profiles with their own plugins, weights and back-off', () => {
    const { profiles, queue } = read(`
podInitialBackoffSeconds: 2
podMaxBackoffSeconds: 4
percentageOfNodesToScore: 30
leaderElection: { leaderElect: true }
profiles:
  - schedulerName: default-scheduler
  - schedulerName: plain
    percentageOfNodesToScore: 100
    plugins:
      score:
        disabled: [{ name: '*' }]
        enabled: [{ name: ImageLocality, weight: 7 }]
      filter:
        disabled: [{ name: NodePorts }]
      postFilter:
        disabled: [{ name: DefaultPreemption }]
  - schedulerName: reweighted
    plugins:
      multiPoint:
        disabled: [{ name: InterPodAffinity }, { name: VolumeZone }]
        enabled: [{ name: NodeAffinity, weight: 9 }]
      score:
        enabled: [{ name: NodeResourcesFit, weight: 5 }]
`);
    expect(queue).toEqual({ initialBackoffMs: 2_000, maxBackoffMs: 4_000 });
    const [first, plain, reweighted] = profiles;
    expect([first?.percentageOfNodesToScore, plain?.percentageOfNodesToScore]).toEqual([30, 100]);
    expect(plain?.scorers.map(({ plugin, weight }) => [plugin.name, weight])).toEqual([['ImageLocality', 7]]);
    expect(plain?.filters.map(({ name }) => name)).not.toContain('NodePorts');
    expect([first?.preemption, plain?.preemption]).toEqual([
      { minCandidateNodesPercentage: 10, minCandidateNodesAbsolute: 100 },
      undefined,
    ]);
    expect(reweighted?.filters.map(({ name }) => name)).not.toContain('InterPodAffinity');
    expect(reweighted?.scorers.slice(0, 3).map(({ plugin, weight }) => [plugin.name, weight])).toEqual([
      ['NodeResourcesFit', 5],
      ['TaintToleration', 3],
      ['NodeAffinity', 9],
    ]);
  });

  describe('configures plugins:', () => {
    const withArgs = (name: string, args: object) =>
      read(`profiles: ${JSON.stringify([{ pluginConfig: [{ name, args }] }])}`).profiles[0];
    const busy = pod('b').on('n1').requests({ cpu: '2', memory: '4Gi' });
    const nodes = [node('n1'), node('n2')];

    it('packs pods with MostAllocated', () => {
      const profile = withArgs('NodeResourcesFit', { scoringStrategy: { type: 'MostAllocated' } });
      const candidate = pod('a').requests({ cpu: '1', memory: '2Gi' });
      expect(decide(candidate, { nodes, running: [busy] })).toEqual({ node: 'n2' });
      expect(decide(candidate, { nodes, running: [busy], profile })).toEqual({ node: 'n1' });
    });

    it('scores utilization by a shape', () => {
      const shape = [
        { utilization: 0, score: 0 },
        { utilization: 100, score: 10 },
      ];
      const scoringStrategy = { type: 'RequestedToCapacityRatio', requestedToCapacityRatio: { shape } };
      const profile = withArgs('NodeResourcesFit', { scoringStrategy });
      expect(decide(pod('a').requests({ cpu: '1', memory: '2Gi' }), { nodes, running: [busy], profile })).toEqual({
        node: 'n1',
      });
    });

    it('ignores extended resources', () => {
      const profile = withArgs('NodeResourcesFit', { ignoredResourceGroups: ['example.com'] });
      const candidate = pod('a').requests({ 'example.com/gpu': '1' });
      expect(decide(candidate, { nodes: [node('n1')], profile })).toEqual({ node: 'n1' });
    });

    it('adds node affinity to all pods', () => {
      const terms = [{ matchExpressions: [{ key: 'disk', operator: 'Exists' }] }];
      const required = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } };
      const profile = withArgs('NodeAffinity', { addedAffinity: required });
      expect(decide(pod('a'), { nodes: [node('n1')], profile })).toMatchObject({
        message: expect.stringContaining("1 node(s) didn't match scheduler-enforced node affinity.") as string,
      });
      expect(decide(pod('a'), { nodes: [node('n1').labels({ disk: 'ssd' })], profile })).toEqual({ node: 'n1' });
    });

    it('spreads the pods of a Service by default constraints', () => {
      const constraint = { maxSkew: 1, topologyKey: 'kubernetes.io/hostname', whenUnsatisfiable: 'DoNotSchedule' };
      const profile = withArgs('PodTopologySpread', { defaultConstraints: [constraint], defaultingType: 'List' });
      const web = (name: string) => pod(name).labels({ app: 'web' });
      const world = {
        nodes: [node('n1'), node('n2').taint('k', 'NoSchedule')],
        running: [web('b').on('n1')],
        selectorsOf: () => [labelsMatcher({ app: 'web' })],
        profile,
      };
      expect(decide(web('a'), world)).toMatchObject({
        message: expect.stringContaining("1 node(s) didn't match pod topology spread constraints,") as string,
      });
      expect(decide(withSpec(web('a'), { tolerations: [{ operator: 'Exists' }] }), world)).toEqual({ node: 'n2' });
    });
  });

  it.each<[string, string, string[]]>([
    ['a syntax error', 'profiles: [', ['yaml: line 1: did not find expected node content']],
    ['an unknown field', `${header}profile: []`, ['unknown field "profile"']],
    [
      'a wrong type',
      `${header}profiles: [{ percentageOfNodesToScore: half }]`,
      [
        'json: cannot unmarshal string into Go struct field KubeSchedulerProfile.profiles.percentageOfNodesToScore of type int32',
      ],
    ],
    [
      'another version',
      'apiVersion: kubescheduler.config.k8s.io/v1beta3\nkind: KubeSchedulerConfiguration',
      [
        'apiVersion: Unsupported value: "kubescheduler.config.k8s.io/v1beta3": supported values: "kubescheduler.config.k8s.io/v1"',
      ],
    ],
    [
      'profiles with one name',
      `${header}profiles: [{ schedulerName: a }, { schedulerName: a }, {}]`,
      ['profiles[1].schedulerName: Duplicate value: "a"', 'profiles[2].schedulerName: Required value'],
    ],
    [
      'values out of range',
      `${header}percentageOfNodesToScore: 101\npodInitialBackoffSeconds: 20`,
      [
        'percentageOfNodesToScore: Invalid value: 101: not in valid range [0-100]',
        'podMaxBackoffSeconds: Invalid value: 10: must be greater than or equal to PodInitialBackoffSeconds',
      ],
    ],
    [
      'a plugin that is necessary',
      `${header}profiles: [{ plugins: { bind: { disabled: [{ name: '*' }] } } }]`,
      ['profiles[0].plugins.bind.disabled: Forbidden: DefaultBinder cannot be disabled'],
    ],
    [
      'arguments of VolumeBinding',
      `${header}profiles: [{ pluginConfig: [{ name: VolumeBinding, args: { bindTimeoutSeconds: -1, shape: [{}] } }] }]`,
      [
        'profiles[0].pluginConfig[0].args.bindTimeoutSeconds: Invalid value: -1: invalid BindTimeoutSeconds, should not be a negative value',
        'profiles[0].pluginConfig[0].args.shape: Invalid value: [{}]: unexpected field `shape`, remove it or turn on the feature gate StorageCapacityScoring',
      ],
    ],
    [
      'arguments of plugins',
      `${header}profiles: [{ pluginConfig: [{ name: InterPodAffinity, args: { hardPodAffinityWeight: 101 } }] }]`,
      ['profiles[0].pluginConfig[0].args.hardPodAffinityWeight: Invalid value: 101: not in valid range [0, 100]'],
    ],
  ])('reports %s', (_, text, expected) => {
    expect(problems(text)).toEqual(expected);
  });

  it('reads the time limit for binding volumes', () => {
    const args = { bindTimeoutSeconds: 30 };
    const [profile] = read(
      `profiles: ${JSON.stringify([{ pluginConfig: [{ name: 'VolumeBinding', args }] }])}`,
    ).profiles;
    expect(profile?.bindTimeoutMs).toBe(30_000);
  });

  it('reports unknown plugins with the ones that exist', () => {
    const text = `${header}profiles: [{ plugins: { score: { enabled: [{ name: Coscheduling }] } } }]`;
    expect(problems(text)).toEqual([
      expect.stringMatching(
        /^profiles\[0\]\.plugins\.score\.enabled\[0\]\.name: Unsupported value: "Coscheduling": supported values: "DefaultBinder"/,
      ),
    ]);
  });
});

it('names the fields that have no effect', () => {
  const plugins = '{score: {enabled: [{name: NodePorts}, {name: ImageLocality}]}, reserve: {disabled: [{name: "*"}]}}';
  expect(read(`leaderElection: {leaderElect: false}\nprofiles: [{plugins: ${plugins}}]`).ignored).toEqual([
    'leaderElection',
    'profiles[0].plugins.score.enabled[0]',
    'profiles[0].plugins.reserve',
  ]);
});
