import { schemaFor } from '#api';
import { type Schema, struct, type StructSchema } from '#machinery';

const string: Schema = { type: 'string' };
const boolean: Schema = { type: 'boolean' };
const int32: Schema = { type: 'integer', format: 'int32' };
const int64: Schema = { type: 'integer', format: 'int64' };
const any: Schema = { type: 'any' };
const list = (items: Schema): Schema => ({ type: 'list', items });

/** The type of a field of a pod's spec, since arguments of plugins contain such values. */
function podSpecField(...path: string[]): Schema {
  return ['spec', ...path].reduce<Schema>(
    (schema, name) => {
      const found = schema.type === 'struct' ? schema.fields[name]?.schema : undefined;
      if (found === undefined) throw new TypeError(`pods have no field ${name}`);
      return found;
    },
    schemaFor('', 'v1', 'Pod'),
  );
}

const plugin = struct('Plugin', { name: string, weight: int32 });
const pluginSet = struct('PluginSet', { enabled: list(plugin), disabled: list(plugin) });

export const extensionPoints = [
  'preEnqueue',
  'queueSort',
  'preFilter',
  'filter',
  'postFilter',
  'preScore',
  'score',
  'reserve',
  'permit',
  'preBind',
  'bind',
  'postBind',
  'multiPoint',
] as const;

const profile = struct('KubeSchedulerProfile', {
  schedulerName: string,
  percentageOfNodesToScore: int32,
  plugins: struct('Plugins', Object.fromEntries(extensionPoints.map((point) => [point, pluginSet]))),
  pluginConfig: list(struct('PluginConfig', { name: string, args: any })),
});

/** These configure kube-scheduler's process. Nestor's has settings of its own for them. */
export const processFields = {
  parallelism: int32,
  leaderElection: any,
  clientConnection: any,
  healthzBindAddress: string,
  metricsBindAddress: string,
  enableProfiling: boolean,
  enableContentionProfiling: boolean,
  delayCacheUntilActive: boolean,
};

export const configurationSchema = struct('KubeSchedulerConfiguration', {
  apiVersion: string,
  kind: string,
  profiles: list(profile),
  percentageOfNodesToScore: int32,
  podInitialBackoffSeconds: int64,
  podMaxBackoffSeconds: int64,
  extenders: list(any),
  ...processFields,
});

const resources = list(struct('ResourceSpec', { name: string, weight: int64 }));
const shape = list(struct('UtilizationShapePoint', { utilization: int32, score: int32 }));
const args = (name: string, fields: Readonly<Record<string, Schema>>): StructSchema =>
  struct(`${name}Args`, { apiVersion: string, kind: string, ...fields });

/** The types of `pluginConfig[].args`, by the name of the plugin. */
export const argsSchemas: Readonly<Record<string, StructSchema>> = {
  DefaultPreemption: args('DefaultPreemption', {
    minCandidateNodesPercentage: int32,
    minCandidateNodesAbsolute: int32,
  }),
  InterPodAffinity: args('InterPodAffinity', {
    hardPodAffinityWeight: int32,
    ignorePreferredTermsOfExistingPods: boolean,
  }),
  NodeAffinity: args('NodeAffinity', { addedAffinity: podSpecField('affinity', 'nodeAffinity') }),
  NodeResourcesBalancedAllocation: args('NodeResourcesBalancedAllocation', { resources }),
  NodeResourcesFit: args('NodeResourcesFit', {
    ignoredResources: list(string),
    ignoredResourceGroups: list(string),
    scoringStrategy: struct('ScoringStrategy', {
      type: string,
      resources,
      requestedToCapacityRatio: struct('RequestedToCapacityRatioParam', { shape }),
    }),
  }),
  PodTopologySpread: args('PodTopologySpread', {
    defaultConstraints: podSpecField('topologySpreadConstraints'),
    defaultingType: string,
  }),
  VolumeBinding: args('VolumeBinding', { bindTimeoutSeconds: int64, shape }),
};
