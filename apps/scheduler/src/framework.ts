import {
  type CSIDriver,
  type CSINode,
  type CSIStorageCapacity,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type PodDisruptionBudget,
  type StorageClass,
  type VolumeAttachment,
} from '#api';
import { type DeepReadonly, type LabelMatcher, type Labels } from '#machinery';
import { type NodeInfo } from './node-info';
import { type NodeMemos } from './node-memos';
import { type ClusterEvent } from './cluster-event';
import { type PodInfo } from './pod-info';

/** The highest score a plugin may give a node, after normalisation (upstream's MaxNodeScore). */
export const MAX_NODE_SCORE = 100;

/** Looks up objects about storage. */
export interface Volumes {
  claim(namespace: string, name: string): DeepReadonly<PersistentVolumeClaim> | undefined;
  volume(name: string): DeepReadonly<PersistentVolume> | undefined;
  all(): readonly DeepReadonly<PersistentVolume>[];
  storageClass(name: string): DeepReadonly<StorageClass> | undefined;
  /** The CSI drivers of a node. */
  csiNode(name: string): DeepReadonly<CSINode> | undefined;
  csiDriver(name: string): DeepReadonly<CSIDriver> | undefined;
  /** How much storage CSI drivers have. */
  capacities(): readonly DeepReadonly<CSIStorageCapacity>[];
  /** The attachments of CSI volumes to a node. */
  attachments(node: string): readonly DeepReadonly<VolumeAttachment>[];
}

/** The state of all nodes at the start of a pod's scheduling cycle. */
export interface Snapshot {
  readonly nodes: readonly NodeInfo[];
  readonly byName: ReadonlyMap<string, NodeInfo>;
  /** Nodes with pods that have required anti-affinity. Only these pods can forbid nodes to the incoming pod. */
  readonly nodesWithRequiredAntiAffinity: readonly NodeInfo[];
  readonly nodesWithAffinity: readonly NodeInfo[];
  readonly nodesWithLabel: (key: string) => readonly NodeInfo[];
  /** See `NodeMemos.perNode`. */
  readonly perNode: NodeMemos['perNode'];
  /** See `NodeMemos.podsPerNode`. */
  readonly podsPerNode: NodeMemos['podsPerNode'];
  /** Labels of a namespace; empty if it is unknown. */
  readonly namespaceLabels: (namespace: string) => Labels;
  /** Selectors of the Services and controllers that a pod belongs to. Default topology spreading uses them. */
  readonly selectorsOf: (pod: PodInfo) => readonly LabelMatcher[];
  readonly volumes: Volumes;
  /** Pods that are not bound yet, but have been promised this node because the scheduler evicted others for them. */
  readonly nominatedPods: (node: string) => readonly PodInfo[];
  readonly disruptionBudgets: () => readonly DeepReadonly<PodDisruptionBudget>[];
}

/** What plugins can look up outside of a scheduling cycle. */
export type Surroundings = Pick<Snapshot, 'namespaceLabels' | 'selectorsOf' | 'volumes'>;

/** Why a plugin rejects a node for a pod. */
export interface Rejection {
  /** Upstream's messages. */
  readonly reasons: readonly string[];
  /** Whether removing pods from the node could help (upstream's Unschedulable, otherwise UnschedulableAndUnresolvable). */
  readonly isResolvable: boolean;
}

export const resolvable = (...reasons: readonly string[]): Rejection => ({ reasons, isResolvable: true });
export const unresolvable = (...reasons: readonly string[]): Rejection => ({ reasons, isResolvable: false });

export interface NodeFilter {
  (node: NodeInfo): Rejection | undefined;
  /**
   * Counts another pod that is assumed to be added to (1) or removed from (-1) a node, for plugins that look at pods beyond the node in question.
   * Absent if the node is all that matters.
   */
  readonly adjust?: (other: PodInfo, node: NodeInfo, sign: 1 | -1) => void;
}

/**
 * Decides whether a pod can run on a node. `prepareFilter` does the work that is the same for all nodes. If it returns undefined, the plugin
 * does not apply to the pod and is skipped (upstream's PreFilter with Skip).
 */
export interface FilterPlugin {
  readonly name: string;
  /** Returns upstream's message if the pod cannot run on any node (a failed PreFilter). Called before any `prepareFilter`. */
  rejectPod?(pod: PodInfo, snapshot: Snapshot): string | undefined;
  /** The names of the only nodes on which the pod can run; undefined if there may be others. Saves filtering all nodes. */
  nodeNames?(pod: PodInfo): readonly string[] | undefined;
  prepareFilter(pod: PodInfo, snapshot: Snapshot): NodeFilter | undefined;
  /**
   * Whether the event can change this plugin's decision about a pod that it rejected (upstream's queueing hint). Without this method, every event
   * can.
   */
  canBenefit?(pod: PodInfo, event: ClusterEvent, surroundings: Surroundings): boolean;
}

export interface NodeScorer {
  /** Any finite number; higher is better unless `normalize` says otherwise. */
  score(node: NodeInfo): number;
  /** Scales all scores to 0 … MAX_NODE_SCORE, in place. Absent if `score` already returns values in this range. */
  normalize?(scores: number[], nodes: readonly NodeInfo[]): void;
}

/** Ranks the nodes that passed all filters. */
export interface ScorePlugin {
  readonly name: string;
  prepareScore(pod: PodInfo, snapshot: Snapshot, feasible: readonly NodeInfo[]): NodeScorer | undefined;
}

/** Scales scores so that the best one becomes MAX_NODE_SCORE. With `reverse`, lower scores are better. */
export function normalizeByMaximum(scores: number[], reverse: boolean): void {
  const max = Math.max(0, ...scores);
  scores.forEach((score, index) => {
    const scaled = max === 0 ? 0 : Math.floor((MAX_NODE_SCORE * score) / max);
    scores[index] = reverse ? MAX_NODE_SCORE - scaled : scaled;
  });
}
