import { existsSync } from 'node:fs';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import {
  gatewayTls,
  readKnownServers,
  type ServerAddress,
  type ServerDirectory,
  storeUrl,
  withSelfFirst,
} from '#cluster';
import { errorMessage, isConditionTrue, systemClock, UserError } from '#machinery';
import { connectOperator, type MemberStatus, StoreError } from '#store';
import { type PoolRecords } from '#volumes/replicated';
import { listPools, listReplicatedVolumes } from '../../volumes/objects/list-objects';
import { type LocalServer } from '../../machine/local-server';
import { askLineage, compareRecoveries } from '../membership/lineage';
import { ServerMembers } from '../membership/members';
import { poolPaths } from '../../machine/pool-paths';
import { readRecords } from '../../volumes/pool/pool-files';
import { type MemberFacts, type Peer } from './store-facts';
import { type VolumeFacts } from './volume-facts';

// Collects the facts that several plans need. Nothing here changes the cluster.

const RESPONSE_MS = 4_000;

/** The other servers. For a server that has stood down, these include the survivor at its address after the recovery. */
export function listOtherServers({ directory, self }: LocalServer): ServerAddress[] {
  const known = readKnownServers(directory, self).slice(1);
  const survivor = self.isSuperseded ? self.recoveries?.at(-1)?.survivor : undefined;
  return survivor === undefined ? known : withSelfFirst(known, survivor);
}

export function surveyPeers(local: LocalServer, servers: readonly ServerAddress[]): Promise<Peer[]> {
  const peers = servers.map(async (server): Promise<Peer> => {
    const [lineage, status] = await Promise.all([
      askLineage(local, server.address, { timeoutMs: RESPONSE_MS }),
      askStore(local.directory, server),
    ]);
    const store = status && { clusterId: status.clusterId, lastIndex: status.raftIndex };
    if (lineage instanceof Error) return { ...server, store, isServing: false, state: lineage.message };
    if (lineage.needsRepair) return { ...server, lineage, isServing: false, state: 'it needs a repair' };
    // It stands down as soon as this server tells it of the recovery.
    if (!lineage.isLegacy && compareRecoveries(lineage.recoveries, local.self.recoveries) === 'older')
      return {
        ...server,
        lineage: { ...lineage, needsRepair: true },
        isServing: false,
        state: 'a recovery has left it out',
      };
    if (status === undefined) return { ...server, lineage, isServing: false, state: 'its store is down' };
    const isServing = status.leader !== 0n;
    return { ...server, lineage, store, isServing, state: `its store has ${isServing ? 'a' : 'no'} leader` };
  });
  return Promise.all(peers);
}

export function refusal(reason: string): UserError {
  return new UserError(`${reason}.\nNothing was changed.`);
}

/**
 * The members of the store, as the first of these servers that responds lists them.
 * @throws UserError without a majority
 */
export async function surveyMembers(
  directory: ServerDirectory,
  servers: readonly ServerAddress[],
): Promise<MemberFacts[]> {
  const members = new ServerMembers(directory, () => servers);
  return Promise.all((await members.list()).map(async (member) => ({ ...member, isUp: await members.isUp(member) })));
}

export async function surveyVolumes(client: ObjectClient): Promise<VolumeFacts> {
  const [volumes, pools, { items: nodes }, { items: persistent }] = await Promise.all([
    listReplicatedVolumes(client, true),
    listPools(client),
    client.list(resources.nodes),
    client.list(resources.persistentVolumes),
  ]);
  const ready = nodes.filter(({ status }) => isConditionTrue(status, 'Ready'));
  const readyNodes = ready.map(({ metadata }) => metadata?.name ?? '');
  const bound = persistent.filter(({ status }) => status?.phase === 'Bound');
  const boundVolumes = bound.map(({ metadata }) => metadata?.name ?? '');
  return { volumes, pools, readyNodes, boundVolumes, now: systemClock.now() };
}

/** @returns the copies in this server's pool, or why they cannot be read */
export async function readPool(directory: ServerDirectory, isDryRun: boolean): Promise<PoolRecords | string> {
  const { data, image } = poolPaths(directory);
  if (isDryRun && existsSync(image) && !existsSync(data)) return `a dry run does not mount ${image}`;
  return readRecords(directory).catch(errorMessage);
}

async function askStore(directory: ServerDirectory, { address }: ServerAddress): Promise<MemberStatus | undefined> {
  const tls = gatewayTls(directory, 'client');
  const endpoint = storeUrl(address);
  const operator = await connectOperator({ endpoint, tls, clock: systemClock, requestTimeoutMs: RESPONSE_MS });
  try {
    return await operator.status();
  } catch (error) {
    if (error instanceof StoreError) return undefined;
    throw error;
  } finally {
    operator.close();
  }
}
