import { type Node } from '#api';
import { appendTo, compareText, type DeepReadonly } from '#machinery';
import { isPodTerminal } from '#pods';
import { type PodView, targetNode } from './daemon-pod';
import { type Placement, type PlacementRule } from './placement';

/** A node with the pods of one DaemonSet. */
export interface DaemonNode extends Placement {
  readonly name: string;
  /** False if only pods still refer to the node. */
  readonly exists: boolean;
  /** Scheduled pods first, then by age. */
  readonly pods: readonly PodView[];
}

/** All nodes, and those that no longer exist but still have pods. Pods that have ended and are being deleted do not count. */
export function daemonNodes(
  nodes: readonly DeepReadonly<Node>[],
  pods: readonly PodView[],
  place: PlacementRule,
): DaemonNode[] {
  const byNode = new Map<string, PodView[]>();
  for (const pod of [...pods].sort(scheduledAndOldestFirst)) {
    const name = targetNode(pod);
    if (name === undefined || (isPodTerminal(pod) && pod.metadata?.deletionTimestamp !== undefined)) continue;
    appendTo(byNode, name, pod);
  }
  const found = nodes.map((node): DaemonNode => {
    const name = node.metadata?.name ?? '';
    const own = byNode.get(name) ?? [];
    byNode.delete(name);
    return { name, exists: true, pods: own, ...place(node) };
  });
  const gone = [...byNode].map(([name, own]) => ({ name, exists: false, pods: own, shouldRun: false, mayStay: false }));
  return [...found, ...gone];
}

function scheduledAndOldestFirst(a: PodView, b: PodView): number {
  const isScheduled = ({ spec }: PodView): number => (spec?.nodeName ? 1 : 0);
  return (
    isScheduled(b) - isScheduled(a) ||
    compareText(a.metadata?.creationTimestamp, b.metadata?.creationTimestamp) ||
    compareText(a.metadata?.name, b.metadata?.name)
  );
}
