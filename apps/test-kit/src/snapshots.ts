import { isDeepStrictEqual } from 'node:util';
import { type Pod } from '#api';
import { type ClusterInMemory, comeToRest, hurried } from './in-memory-cluster';
import { type NodesState } from './simulated-nodes';
import {
  type Contents,
  type Difference,
  differencesOf,
  isOfCore,
  objectIn,
  readContents,
  writeSaved,
} from './store-contents';

export interface SavedState {
  readonly contents: Contents;
  readonly nodes: NodesState;
}

/** Saves the state of a cluster when it has come to rest. */
export async function saveState(parts: ClusterInMemory): Promise<SavedState> {
  const { store, nodes } = parts;
  await comeToRest(parts);
  return { contents: await readContents(store, nodes.names), nodes: nodes.state };
}

/** Returns the cluster to a saved state without a restart (ADR 45). */
export function restoreState(parts: ClusterInMemory, saved: SavedState): Promise<void> {
  return parts.eventFilter.discardDuring(async () => {
    await comeToRest(parts);
    let rest = await differencesFrom(parts, saved);
    // No component acts on Events, so they can be written while all run.
    if (!rest.every(isEvent) || !isDeepStrictEqual(parts.nodes.state, saved.nodes)) {
      rest = await rewind(parts, saved);
      // An operator's caches learn of the restore one by one, so it may have acted on a mix of both states.
      if (rest.some((each) => !isEvent(each) && !isOfCore('nodes', each.key))) rest = await rewind(parts, saved);
    }
    await writeSaved(parts.store, rest.filter(isEvent));
  });
}

function isEvent({ key }: Difference): boolean {
  return isOfCore('events', key);
}

/**
 * Writes the saved objects while no controller acts, and replaces the agents that remember something else.
 * @returns what differs when the cluster has come to rest again
 */
async function rewind(parts: ClusterInMemory, saved: SavedState): Promise<Difference[]> {
  const { store, nodes, leadership, quiescence } = parts;
  await hurried(parts, leadership.pause());
  try {
    const outdated = outdatedNodes(nodes.names, saved, await differencesFrom(parts, saved));
    await hurried(parts, Promise.all(outdated.map((node) => nodes.stop(node))));
    nodes.restoreReadiness(saved.nodes);
    await writeSaved(store, await differencesFrom(parts, saved));
    // Agents and terms begin with what the caches have.
    await quiescence.settle();
    const running = nodes.names.filter((node) => !saved.nodes.stopped.has(node));
    await Promise.all(running.map((node) => nodes.start(node)));
  } finally {
    leadership.resume();
  }
  await comeToRest(parts);
  return differencesFrom(parts, saved);
}

async function differencesFrom({ store, nodes }: ClusterInMemory, saved: SavedState): Promise<Difference[]> {
  return differencesOf(saved.contents, await readContents(store, nodes.names));
}

/** The nodes whose agents must stop. An agent can remove a pod that is newer than the snapshot, but cannot take one back in time. */
function outdatedNodes(all: readonly string[], saved: SavedState, differences: readonly Difference[]): string[] {
  const outdated = new Set(saved.nodes.stopped);
  for (const { key, saved: before, current } of differences) {
    if (before === undefined || !isOfCore('pods', key)) continue;
    const versions = [before, current ?? before].map((kv): Pod | undefined => objectIn(kv));
    // The node of an encrypted pod is unknown.
    if (versions.includes(undefined)) return [...all];
    for (const pod of versions) outdated.add(pod?.spec?.nodeName ?? '');
  }
  return all.filter((node) => outdated.has(node));
}
