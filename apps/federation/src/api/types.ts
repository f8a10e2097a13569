import { type LabelSelector, type NodeSelectorRequirement, type Service, type Toleration } from '#api';
import { type Condition } from '#api/federation';
import { type JsonValue, type KubernetesObject } from '#machinery';

export interface ResourceSelector {
  apiVersion: string;
  kind: string;
  namespace?: string;
  name?: string;
  labelSelector?: LabelSelector;
}

export interface ClusterAffinity {
  labelSelector?: LabelSelector;
  fieldSelector?: { matchExpressions?: NodeSelectorRequirement[] };
  clusterNames?: string[];
  exclude?: string[];
}

export interface SpreadConstraint {
  minGroups?: number;
  maxGroups?: number;
}

export interface ReplicaScheduling {
  replicaSchedulingType?: 'Duplicated' | 'Divided';
  replicaDivisionPreference?: 'Aggregated' | 'Weighted';
  weightPreference?: {
    staticWeightList?: { targetCluster: ClusterAffinity; weight: number }[];
    dynamicWeight?: 'AvailableReplicas';
  };
}

export interface Placement {
  clusterAffinity?: ClusterAffinity;
  /** Alternatives. The first one with suitable clusters is used. */
  clusterAffinities?: (ClusterAffinity & { affinityName: string })[];
  clusterTolerations?: Toleration[];
  spreadConstraints?: SpreadConstraint[];
  replicaScheduling?: ReplicaScheduling;
}

/** The fields of a policy that have an effect. The CRD refuses the others. */
export interface PropagationSpec {
  resourceSelectors: ResourceSelector[];
  propagateDeps?: boolean;
  /** The older name of `propagateDeps`. */
  association?: boolean;
  placement?: Placement;
  priority?: number;
  preemption?: 'Always' | 'Never';
  dependentOverrides?: string[];
  conflictResolution?: 'Abort' | 'Overwrite';
  failover?: { cluster?: { purgeMode?: 'Directly' | 'Gracefully' } };
  suspension?: { dispatching?: boolean; dispatchingOnClusters?: { clusterNames?: string[] } };
  preserveResourcesOnDeletion?: boolean;
}

/** A PropagationPolicy, or a ClusterPropagationPolicy, which has no namespace. */
export interface PropagationPolicy extends KubernetesObject {
  spec: PropagationSpec;
}

export type OverrideOperator = 'add' | 'remove' | 'replace';

export interface ImageOverrider {
  predicate?: { path: string };
  component: 'Registry' | 'Repository' | 'Tag';
  operator: OverrideOperator;
  value?: string;
}

export interface CommandOverrider {
  containerName: string;
  operator: 'add' | 'remove';
  value?: string[];
}

export interface MapOverrider {
  operator: OverrideOperator;
  value: Record<string, string>;
}

export interface FieldOperation {
  subPath: string;
  operator: OverrideOperator;
  value?: JsonValue;
}

export interface FieldOverrider {
  fieldPath: string;
  json?: FieldOperation[];
  yaml?: FieldOperation[];
}

export interface Overriders {
  imageOverrider?: ImageOverrider[];
  commandOverrider?: CommandOverrider[];
  argsOverrider?: CommandOverrider[];
  labelsOverrider?: MapOverrider[];
  annotationsOverrider?: MapOverrider[];
  fieldOverrider?: FieldOverrider[];
  plaintext?: { path: string; operator: OverrideOperator; value?: JsonValue }[];
}

/** An OverridePolicy, or a ClusterOverridePolicy, which has no namespace. */
export interface OverridePolicy extends KubernetesObject {
  spec: {
    resourceSelectors?: ResourceSelector[];
    overrideRules?: { targetCluster?: ClusterAffinity; overriders: Overriders }[];
    /** The older form of a single rule. */
    targetCluster?: ClusterAffinity;
    overriders?: Overriders;
  };
}

export interface TargetCluster {
  name: string;
  /** Absent for objects without replicas. */
  replicas?: number;
}

/** Where one object is placed: `work.karmada.io/v1alpha2`. Cluster-scoped objects have a ClusterResourceBinding. */
export interface ResourceBinding extends KubernetesObject {
  spec: {
    resource: { apiVersion: string; kind: string; namespace?: string; name: string };
    /** Replicas of the template when it was last placed. */
    replicas?: number;
    clusters?: TargetCluster[];
    /** Clusters that still have a copy, which is to be deleted. */
    gracefulEvictionTasks?: { fromCluster: string; reason: string; producer: string }[];
    preserveResourcesOnDeletion?: boolean;
  };
  status?: {
    conditions?: Condition[];
    aggregatedStatus?: { clusterName: string; applied: boolean; appliedMessage?: string }[];
  };
}

/** Lets other clusters use the Service of the same name: `multicluster.x-k8s.io/v1alpha1`. */
export interface ServiceExport extends KubernetesObject {
  status?: { conditions?: Condition[] };
}

/** A Service of other clusters. */
export interface ServiceImport extends KubernetesObject {
  spec: Pick<NonNullable<Service['spec']>, 'sessionAffinity' | 'sessionAffinityConfig'> & {
    type: 'ClusterSetIP' | 'Headless';
    ports: { name?: string; protocol?: string; appProtocol?: string; port: number }[];
    /** The address of the derived Service. */
    ips?: string[];
  };
  status?: {
    /** The clusters that export it. */
    clusters?: { cluster: string }[];
    conditions?: Condition[];
  };
}
