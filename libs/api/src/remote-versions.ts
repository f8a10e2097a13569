import {
  compareVersions,
  groupPriorityOf,
  groupResources,
  type VersionResources,
  versionPriorityOf,
} from './group-order';
import { type ResourceDefinition } from './resource';

/** A group version that an extension API server serves, with the priorities of its APIService. */
export interface RemoteVersion {
  readonly group: string;
  readonly version: string;
  readonly groupPriorityMinimum: number;
  readonly versionPriority: number;
  /** In the form of aggregated discovery. Absent if the server does not respond. */
  readonly resources?: readonly object[];
}

/** One version of a group in discovery: built-in or of an extension API server. */
export type DiscoveredVersion = VersionResources | RemoteVersion;

export interface DiscoveredGroup {
  readonly group: string;
  /** The preferred version comes first. */
  readonly versions: readonly DiscoveredVersion[];
}

export function isRemote(version: DiscoveredVersion): version is RemoteVersion {
  return 'groupPriorityMinimum' in version;
}

/**
 * Adds remote versions to the groups of built-in resources. A group has the highest priority that any of its versions
 * requests.
 */
export function discoveredGroups(
  resources: readonly ResourceDefinition[],
  remote: readonly RemoteVersion[],
): readonly DiscoveredGroup[] {
  const builtIn = groupResources(resources);
  if (remote.length === 0) return builtIn;
  const groups = new Map(builtIn.map(({ group, versions }) => [group, [...versions] as DiscoveredVersion[]]));
  const priorities = new Map(builtIn.map(({ group }) => [group, groupPriorityOf(group)]));
  for (const version of remote) {
    const { group, groupPriorityMinimum } = version;
    groups.set(group, [...(groups.get(group) ?? []), version]);
    priorities.set(group, Math.max(priorities.get(group) ?? 0, groupPriorityMinimum));
  }
  const priorityOf = (group: string): number => priorities.get(group) ?? 0;
  return [...groups]
    .map(([group, versions]) => ({ group, versions: versions.sort(byPriority(group)) }))
    .sort((a, b) => priorityOf(b.group) - priorityOf(a.group) || (a.group < b.group ? -1 : 1));
}

function byPriority(group: string): (a: DiscoveredVersion, b: DiscoveredVersion) => number {
  const priority = (version: DiscoveredVersion): number =>
    isRemote(version) ? version.versionPriority : versionPriorityOf(group, version.version);
  return (a, b) => priority(b) - priority(a) || compareVersions(a.version, b.version);
}
