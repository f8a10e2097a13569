import {
  gatewayTls,
  readKnownServers,
  type ServerAddress,
  type ServerDirectory,
  storeUrl,
  withSelfFirst,
} from '#cluster';
import { errorMessage, systemClock } from '#machinery';
import { connectOperator, inspectMember, type MemberStatus, type MemberSummary, StoreError } from '#store';
import { UserError } from '#terminal';
import { exchangeLineage, hasStoreLog, type Lineage, type LocalServer } from '../../../../server';

/** What another server says about itself. */
export interface Peer extends ServerAddress {
  /** Absent if its supervisor does not respond, or belongs to another cluster. */
  readonly lineage?: Lineage;
  /** Absent if its store member does not respond. */
  readonly store?: MemberStatus;
  /** Its store member has a leader, and so a majority. */
  readonly isServing: boolean;
  /** For messages. */
  readonly state: string;
}

const RESPONSE_MS = 4_000;
/** A write of the running member may look like damage, but not repeatedly. */
const READ_ATTEMPTS = 3;

/** The other servers. For a server that has stood down, these include the survivor at its address after the recovery. */
export function listOtherServers({ directory, self }: LocalServer): ServerAddress[] {
  const known = readKnownServers(directory, self).slice(1);
  const survivor = self.isSuperseded ? self.recoveries?.at(-1)?.survivor : undefined;
  return survivor === undefined ? known : withSelfFirst(known, survivor);
}

export function surveyPeers(local: LocalServer, servers: readonly ServerAddress[]): Promise<Peer[]> {
  const peers = servers.map(async (server): Promise<Peer> => {
    const [lineage, store] = await Promise.all([
      exchangeLineage(local, server.address, { timeoutMs: RESPONSE_MS }),
      askStore(local.directory, server),
    ]);
    if (lineage instanceof Error) return { ...server, store, isServing: false, state: lineage.message };
    if (lineage.needsRepair) return { ...server, lineage, isServing: false, state: 'it needs a repair' };
    if (store === undefined) return { ...server, lineage, isServing: false, state: 'its store is down' };
    const isServing = store.leader !== 0n;
    return { ...server, lineage, store, isServing, state: `its store has ${isServing ? 'a' : 'no'} leader` };
  });
  return Promise.all(peers);
}

export function describePeers(peers: readonly Peer[]): string {
  return peers.map(({ name, state }) => `\n  ${name}: ${state}`).join('');
}

export function refusal(reason: string, peers: readonly Peer[] = []): UserError {
  return new UserError(`${reason}.${describePeers(peers)}\nNothing was changed.`);
}

/** Verifies the files of this server's store, which may be running. @returns their summary, or what is wrong with them */
export async function inspectOwnStore(directory: ServerDirectory): Promise<MemberSummary | string> {
  if (!hasStoreLog(directory)) return `${directory.store} is missing or empty`;
  for (let attempt = 1; ; attempt++) {
    try {
      return await inspectMember(directory.store);
    } catch (error) {
      if (!['corrupt', 'ENOENT', 'EIO'].includes(String((error as { code?: string }).code))) throw error;
      if (attempt === READ_ATTEMPTS) return errorMessage(error);
    }
  }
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
