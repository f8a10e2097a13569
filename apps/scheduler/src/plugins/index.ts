import { type NodeAffinity } from '#api';
import { type DeepReadonly } from '#machinery';
import { type FilterPlugin, type ScorePlugin } from '../framework';
import { imageLocality } from './image-locality';
import { interPodAffinity, type InterPodAffinityArgs } from './inter-pod-affinity';
import { nodeAffinity } from './node-affinity';
import { nodeName } from './node-name';
import { nodePorts } from './node-ports';
import { nodeResourcesBalancedAllocation } from './node-resources-balanced-allocation';
import { nodeResourcesFit, type NodeResourcesFitArgs } from './node-resources-fit';
import { nodeUnschedulable } from './node-unschedulable';
import { type DefaultConstraint, podTopologySpread } from './pod-topology-spread';
import { defaultResources } from './resource-scoring';
import { taintToleration } from './taint-toleration';
import { nodeVolumeLimits } from './node-volume-limits';
import { volumeBinding } from './volume-binding';
import { volumeRestrictions } from './volume-restrictions';
import { volumeZone } from './volume-zone';

/** The plugins' settings, by the name of the plugin. */
export interface PluginArgs {
  readonly InterPodAffinity: InterPodAffinityArgs;
  /** Node affinity in addition to the pods' own. */
  readonly NodeAffinity: DeepReadonly<NodeAffinity>;
  /** Names of resources. */
  readonly NodeResourcesBalancedAllocation: readonly string[];
  readonly NodeResourcesFit: NodeResourcesFitArgs;
  /** Default constraints; undefined for the system's defaults. */
  readonly PodTopologySpread: readonly DefaultConstraint[] | undefined;
  readonly VolumeBinding: { readonly bindTimeoutSeconds: number };
}

export const defaultArgs: PluginArgs = {
  InterPodAffinity: { hardPodAffinityWeight: 1, ignorePreferredTermsOfExistingPods: false },
  NodeAffinity: {},
  NodeResourcesBalancedAllocation: defaultResources.map(({ name }) => name),
  NodeResourcesFit: {
    ignores: () => false,
    scoringStrategy: { type: 'LeastAllocated', resources: defaultResources },
  },
  PodTopologySpread: undefined,
  VolumeBinding: { bindTimeoutSeconds: 600 },
};

/** In upstream's order, since the first plugin that rejects a node determines the reason. */
export function createPlugins(
  args: PluginArgs,
): readonly (FilterPlugin | ScorePlugin | (FilterPlugin & ScorePlugin))[] {
  return [
    nodeUnschedulable,
    nodeName,
    taintToleration,
    nodeAffinity(args.NodeAffinity),
    nodePorts,
    nodeResourcesFit(args.NodeResourcesFit),
    volumeRestrictions,
    nodeVolumeLimits,
    volumeBinding,
    volumeZone,
    podTopologySpread(args.PodTopologySpread),
    interPodAffinity(args.InterPodAffinity),
    nodeResourcesBalancedAllocation(args.NodeResourcesBalancedAllocation),
    imageLocality,
  ];
}

/** Upstream's weights of the scores. All others are 1. */
export const defaultWeights: Readonly<Record<string, number>> = {
  TaintToleration: 3,
  NodeAffinity: 2,
  PodTopologySpread: 2,
  InterPodAffinity: 2,
};
