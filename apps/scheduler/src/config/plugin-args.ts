import {
  DecodeError,
  decodeValue,
  field,
  type FieldError,
  type FieldPath,
  isQualifiedName,
  type JsonValue,
  validateLabelName,
} from '#machinery';
import { defaultArgs, type PluginArgs } from '../plugins';
import { defaultResources, type ResourceWeight, type ScoringStrategy } from '../plugins/resource-scoring';
import { defaultPreemption, type PreemptionArgs } from '../preemption';
import { argsSchemas } from './configuration-schema';
import { type Args, type KubeSchedulerProfile, type ResourceSpec } from './configuration';

/** Upstream's scores in shapes are 0 … 10, scores of nodes 0 … 100. */
const SHAPE_SCORE_FACTOR = 10;
const strategies = ['LeastAllocated', 'MostAllocated', 'RequestedToCapacityRatio'];

/** The arguments of all plugins of a profile, with upstream's defaults and validation. */
export function readPluginArgs(
  { pluginConfig = [] }: KubeSchedulerProfile,
  path: FieldPath,
): { readonly args: PluginArgs; readonly preemption: PreemptionArgs; readonly errors: readonly FieldError[] } {
  const errors: FieldError[] = [];
  const given: Record<string, unknown> = {};
  const paths: Record<string, FieldPath> = {};
  for (const [index, { name = '', args }] of pluginConfig.entries()) {
    const at = path.child('pluginConfig').index(index);
    if (name in given) errors.push(field.duplicate(at, name));
    const schema = Object.hasOwn(argsSchemas, name) ? argsSchemas[name] : undefined;
    if (schema === undefined) {
      errors.push(field.notSupported(at.child('name'), name, Object.keys(argsSchemas)));
      continue;
    }
    paths[name] = at.child('args');
    try {
      const { value, strictErrors } = decodeValue((args ?? {}) as JsonValue, schema);
      given[name] = value;
      errors.push(...strictErrors.map((text) => field.invalid(at.child('args'), name, text)));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      errors.push(field.invalid(at.child('args'), name, error.message));
    }
  }
  const typed = given as Args;
  const at = (plugin: keyof Args): FieldPath => paths[plugin] ?? path;
  return {
    args: {
      InterPodAffinity: interPodAffinity(typed.InterPodAffinity, at('InterPodAffinity'), errors),
      NodeAffinity: typed.NodeAffinity?.addedAffinity ?? {},
      NodeResourcesBalancedAllocation: balancedResources(
        typed.NodeResourcesBalancedAllocation?.resources,
        at('NodeResourcesBalancedAllocation').child('resources'),
        errors,
      ),
      NodeResourcesFit: resourcesFit(typed.NodeResourcesFit, at('NodeResourcesFit'), errors),
      PodTopologySpread: topologyDefaults(typed.PodTopologySpread, at('PodTopologySpread'), errors),
      VolumeBinding: volumeBinding(typed.VolumeBinding, at('VolumeBinding'), errors),
    },
    preemption: preemption(typed.DefaultPreemption, at('DefaultPreemption'), errors),
    errors,
  };
}

function checkRange(
  value: number,
  [low, high]: readonly [number, number],
  path: FieldPath,
  errors: FieldError[],
): void {
  const text = high === Infinity ? `[${low}, inf)` : `[${low}, ${high}]`;
  if (value < low || value > high) errors.push(field.invalid(path, value, `not in valid range ${text}`));
}

function preemption(args: Args['DefaultPreemption'], path: FieldPath, errors: FieldError[]): PreemptionArgs {
  const result = { ...defaultPreemption, ...withoutType(args) };
  const [percentage, absolute] = ['minCandidateNodesPercentage', 'minCandidateNodesAbsolute'] as const;
  checkRange(result[percentage], [0, 100], path.child(percentage), errors);
  checkRange(result[absolute], [0, Infinity], path.child(absolute), errors);
  if (result[percentage] === 0 && result[absolute] === 0)
    errors.push(field.invalid(path.child(percentage), 0, `cannot be zero at the same time as ${absolute}`));
  return result;
}

function interPodAffinity(
  args: Args['InterPodAffinity'],
  path: FieldPath,
  errors: FieldError[],
): PluginArgs['InterPodAffinity'] {
  const result = { ...defaultArgs.InterPodAffinity, ...withoutType(args) };
  checkRange(result.hardPodAffinityWeight, [0, 100], path.child('hardPodAffinityWeight'), errors);
  return result;
}

function balancedResources(
  resources: readonly ResourceSpec[] = [],
  path: FieldPath,
  errors: FieldError[],
): readonly string[] {
  if (resources.length === 0) return defaultArgs.NodeResourcesBalancedAllocation;
  const names = resources.map(({ name = '' }) => name);
  for (const [index, { weight }] of resources.entries()) {
    const at = path.index(index);
    if (names.indexOf(names[index] ?? '') < index) errors.push(field.duplicate(at.child('name'), names[index]));
    if ((weight || 1) !== 1) errors.push(field.invalid(at.child('weight'), weight, 'must be 1'));
  }
  return names;
}

function resourcesFit(
  args: NonNullable<Args['NodeResourcesFit']> = {},
  path: FieldPath,
  errors: FieldError[],
): PluginArgs['NodeResourcesFit'] {
  const { ignoredResources = [], ignoredResourceGroups = [], scoringStrategy } = args;
  for (const [index, name] of ignoredResources.entries())
    errors.push(...validateLabelName(name, path.child('ignoredResources').index(index)));
  for (const [index, group] of ignoredResourceGroups.entries()) {
    const at = path.child('ignoredResourceGroups').index(index);
    if (group.includes('/')) errors.push(field.invalid(at, group, "resource group name can't contain '/'"));
    errors.push(...isQualifiedName(group, 'a valid label key').map((text) => field.invalid(at, group, text)));
  }
  const [names, groups] = [new Set(ignoredResources), new Set(ignoredResourceGroups)];
  return {
    ignores: (name) => names.has(name) || groups.has(name.split('/')[0] ?? ''),
    scoringStrategy: strategy(scoringStrategy, path.child('scoringStrategy'), errors),
  };
}

type StrategyArgs = NonNullable<Args['NodeResourcesFit']>['scoringStrategy'];

function strategy(args: StrategyArgs, path: FieldPath, errors: FieldError[]): ScoringStrategy {
  if (args === undefined) return defaultArgs.NodeResourcesFit.scoringStrategy;
  const { type = '', requestedToCapacityRatio: ratio } = args;
  if (!strategies.includes(type)) errors.push(field.notSupported(path.child('type'), type, strategies));
  const resources = weightedResources(args.resources, path.child('resources'), errors);
  const at = path.child('requestedToCapacityRatio');
  if (type !== 'RequestedToCapacityRatio') {
    if (ratio !== undefined) errors.push(field.forbidden(at, 'must be nil when type is not RequestedToCapacityRatio'));
    return { type: type === 'MostAllocated' ? type : 'LeastAllocated', resources };
  }
  if (ratio === undefined) errors.push(field.required(at, 'must be specified when type is RequestedToCapacityRatio'));
  const shape = (ratio?.shape ?? []).map(({ utilization = 0, score = 0 }) => ({ utilization, score }));
  if (ratio !== undefined && shape.length === 0)
    errors.push(field.required(at.child('shape'), 'at least one point must be specified'));
  for (const [index, { utilization, score }] of shape.entries()) {
    const point = at.child('shape').index(index);
    checkRange(utilization, [0, 100], point.child('utilization'), errors);
    checkRange(score, [0, 10], point.child('score'), errors);
    if (utilization <= (shape[index - 1]?.utilization ?? -Infinity))
      errors.push(field.invalid(point.child('utilization'), utilization, 'values must be sorted in increasing order'));
  }
  const scaled = shape.map(({ utilization, score }) => ({ utilization, score: score * SHAPE_SCORE_FACTOR }));
  return { type, resources, shape: scaled };
}

function weightedResources(
  resources: readonly ResourceSpec[] = [],
  path: FieldPath,
  errors: FieldError[],
): readonly ResourceWeight[] {
  if (resources.length === 0) return defaultResources;
  return resources.map(({ name = '', weight }, index) => {
    const effective = weight || 1;
    if (effective < 1 || effective > 100) {
      const text = `resource weight of ${name} not in valid range (0, 100]`;
      errors.push(field.invalid(path.index(index).child('weight'), effective, text));
    }
    return { name, weight: effective };
  });
}

function topologyDefaults(
  { defaultConstraints = [], defaultingType = 'System' }: NonNullable<Args['PodTopologySpread']> = {},
  path: FieldPath,
  errors: FieldError[],
): PluginArgs['PodTopologySpread'] {
  const type = path.child('defaultingType');
  if (defaultingType !== 'System' && defaultingType !== 'List')
    errors.push(field.notSupported(type, defaultingType, ['System', 'List']));
  else if (defaultingType === 'System' && defaultConstraints.length > 0)
    errors.push(field.invalid(type, defaultingType, 'when .defaultConstraints are not empty'));
  const seen = new Set<string>();
  for (const [index, constraint] of defaultConstraints.entries()) {
    const at = path.child('defaultConstraints').index(index);
    const { maxSkew, topologyKey, whenUnsatisfiable, labelSelector } = constraint;
    if (!(maxSkew > 0)) errors.push(field.invalid(at.child('maxSkew'), maxSkew, 'not in valid range (0, inf)'));
    if (!topologyKey) errors.push(field.required(at.child('topologyKey'), 'can not be empty'));
    else errors.push(...validateLabelName(topologyKey, at.child('topologyKey')));
    const actions = ['DoNotSchedule', 'ScheduleAnyway'];
    if (!whenUnsatisfiable) errors.push(field.required(at.child('whenUnsatisfiable'), 'can not be empty'));
    else if (!actions.includes(whenUnsatisfiable))
      errors.push(field.notSupported(at.child('whenUnsatisfiable'), whenUnsatisfiable, actions));
    if (labelSelector !== undefined) {
      const text = 'constraint must not define a selector, as they deduced for each pod';
      errors.push(field.forbidden(at.child('labelSelector'), text));
    }
    const key = `{${topologyKey}, ${whenUnsatisfiable}}`;
    if (seen.has(key)) errors.push(field.duplicate(at, key));
    seen.add(key);
  }
  return defaultingType === 'List' ? defaultConstraints : undefined;
}

function volumeBinding(
  { bindTimeoutSeconds = defaultArgs.VolumeBinding.bindTimeoutSeconds, shape }: NonNullable<Args['VolumeBinding']> = {},
  path: FieldPath,
  errors: FieldError[],
): PluginArgs['VolumeBinding'] {
  if (bindTimeoutSeconds < 0) {
    const text = 'invalid BindTimeoutSeconds, should not be a negative value';
    errors.push(field.invalid(path.child('bindTimeoutSeconds'), bindTimeoutSeconds, text));
  }
  if (shape !== undefined) {
    const text = 'unexpected field `shape`, remove it or turn on the feature gate StorageCapacityScoring';
    errors.push(field.invalid(path.child('shape'), shape, text));
  }
  return { bindTimeoutSeconds };
}

/** Without `apiVersion` and `kind`, which args may have. */
function withoutType<T extends object>(args: T | undefined): Partial<T> {
  const { apiVersion: _version, kind: _kind, ...rest } = { apiVersion: '', kind: '', ...args };
  return rest;
}
