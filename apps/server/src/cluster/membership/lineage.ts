import { readKnownServers, type Recovery } from '#cluster';
import { UserError } from '#machinery';
import { type Lineage, type LogEnd, operations } from '#servers-api/operations';
import { type LocalServer, updateIdentity } from '../../machine/local-server';
import { findStoreDamage, inspectOwnStore } from '../../machine/store-files';
import { type AskOptions, askServer, UnknownRequestError } from '../../machine/supervisor-client';

/** A start waits this long for a server that is down. */
const RESPONSE_MS = 2_000;

/** How another server's recoveries relate to this server's. `diverged`: each has a recovery that the other lacks. */
export function compareRecoveries(
  other: readonly Recovery[],
  own: readonly Recovery[] = [],
): 'same' | 'older' | 'newer' | 'diverged' {
  if (other.slice(0, own.length).some(({ id }, index) => id !== own[index]!.id)) return 'diverged';
  if (other.length === own.length) return 'same';
  return other.length > own.length ? 'newer' : 'older';
}

export function readOwnLineage({ cluster, directory, self }: LocalServer): Lineage {
  const needsRepair = self.isSuperseded === true || findStoreDamage(directory) !== undefined;
  return { cluster: cluster.name, recoveries: self.recoveries ?? [], needsRepair };
}

/**
 * Tells the supervisor at `address` this server's lineage.
 * @returns its lineage, or why it is no server of this cluster
 */
export function exchangeLineage(
  local: LocalServer,
  address: string,
  options: AskOptions = {},
): Promise<Lineage | UserError> {
  return sendLineage(local, address, readOwnLineage(local), options);
}

/** As `exchangeLineage`, but it names no recovery, so that the other server never stands down. */
export function askLineage(local: LocalServer, address: string, options: AskOptions): Promise<Lineage | UserError> {
  return sendLineage(local, address, { cluster: local.cluster.name, recoveries: [] }, options);
}

async function sendLineage(
  local: LocalServer,
  address: string,
  own: Lineage,
  options: AskOptions,
): Promise<Lineage | UserError> {
  try {
    const other = await askServer(local.directory, address, operations.membership.lineage, own, {
      timeoutMs: RESPONSE_MS,
      ...options,
    });
    // A cluster that was restored from a backup has the same CA.
    return other.cluster === own.cluster ? other : new UserError(`${address} is a server of another cluster`);
  } catch (error) {
    if (error instanceof UnknownRequestError) return { cluster: own.cluster, recoveries: [], isLegacy: true };
    if (error instanceof UserError) return error;
    throw error;
  }
}

/** Marks this server as superseded if the other one knows a later recovery. Returns whether it does. */
export async function yieldToNewer(local: LocalServer, { cluster, recoveries }: Lineage): Promise<boolean> {
  if (cluster !== local.cluster.name || compareRecoveries(recoveries, local.self.recoveries) !== 'newer') return false;
  await updateIdentity(local, { recoveries, isSuperseded: true });
  return true;
}

/** Asks the known servers whether the cluster was recovered without this one, and records that in its identity. */
export async function checkLineage(local: LocalServer): Promise<void> {
  const others = readKnownServers(local.directory, local.self).slice(1);
  for (const other of await Promise.all(others.map(({ address }) => exchangeLineage(local, address))))
    if (!(other instanceof Error)) await yieldToNewer(local, other);
}

/** Reads the whole store. Throws a UserError if it is damaged. */
export async function readLogEnd({ directory }: LocalServer): Promise<LogEnd> {
  const store = await inspectOwnStore(directory);
  if (typeof store === 'string') throw new UserError(store);
  const { clusterId, memberId, members, lastTerm, lastIndex } = store;
  const isVoter = members.some(({ id, isLearner }) => id === memberId && !isLearner);
  return { clusterId: String(clusterId), lastTerm, lastIndex, isVoter };
}
