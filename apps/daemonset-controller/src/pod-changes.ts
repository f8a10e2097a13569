import { isPodAvailable, isPodReady, isPodTerminal } from '#pods';
import { type DaemonNode } from './daemon-nodes';
import { type PodView } from './daemon-pod';

/** Properties of the DaemonSet that decide about its pods. */
export interface SetRules {
  /** Whether an update starts new pods before it deletes old ones. */
  readonly allowsSurge: boolean;
  readonly minReadySeconds: number;
  readonly isUpdated: (pod: PodView) => boolean;
  /** Whether failed pods on the node stay for now, because others failed there before. */
  readonly isBackingOff: (nodeName: string) => boolean;
  /** Wall-clock milliseconds. */
  readonly now: number;
}

export interface PodChanges {
  /** Names of nodes that get a pod. */
  readonly create: readonly string[];
  readonly delete: readonly PodView[];
}

/** What to do on a node so that it has one pod, or none if it is not eligible. Updates are a separate step. */
export function changesOn(node: DaemonNode, rules: SetRules): PodChanges {
  const { name, shouldRun, mayStay, pods } = node;
  const present = pods.filter(({ metadata }) => metadata?.deletionTimestamp === undefined);
  // The pod garbage collector deletes pods that ran on a removed node, but not pods that were never scheduled.
  if (!node.exists) return { create: [], delete: present.filter(({ spec }) => !spec?.nodeName) };
  if (!mayStay) return { create: [], delete: present };
  if (pods.length === 0) return { create: shouldRun ? [name] : [], delete: [] };

  const isBackingOff = present.some(isFailed) && rules.isBackingOff(name);
  const ended = present.filter((pod) => isPodTerminal(pod) && !(isBackingOff && isFailed(pod)));
  const running = present.filter((pod) => !isPodTerminal(pod));
  if (!rules.allowsSurge) return { create: [], delete: [...ended, ...running.slice(1)] };
  // With surge a new pod does not wait until the old one has terminated.
  const needsPod = running.length === 0 && shouldRun && !isBackingOff;
  return { create: needsPod ? [name] : [], delete: [...ended, ...surplusDuringSurge(running, rules)] };
}

/** An old and a new pod may run side by side until the new one is available, or the old one is no longer ready. */
function surplusDuringSurge(running: readonly PodView[], rules: SetRules): PodView[] {
  const [updated, ...moreUpdated] = running.filter(rules.isUpdated);
  const [outdated, ...moreOutdated] = running.filter((pod) => !rules.isUpdated(pod));
  const surplus = [...moreUpdated, ...moreOutdated];
  if (updated === undefined || outdated === undefined) return surplus;
  const isReplaced = !isPodReady(outdated) || isPodAvailable(updated, rules.minReadySeconds, rules.now);
  return isReplaced ? [...surplus, outdated] : surplus;
}

function isFailed({ status }: PodView): boolean {
  return status?.phase === 'Failed';
}
