import { type ServerAddress, type ServerIdentity } from '#cluster';
import { type Records } from '#volumes/replicated';
import { compareRecoveries } from '../../membership/lineage';
import { type Refusal } from '../outcome';
import { type OwnStore, type Peer, refuseWithPeers } from '../store-facts';

export interface RecoverFacts {
  readonly self: Pick<ServerIdentity, 'name' | 'address' | 'recoveries' | 'isSuperseded'>;
  /** The address that the server is to have. Default: the present one. */
  readonly address?: string;
  /** The store is to come from a backup. */
  readonly isFromBackup?: boolean;
  /** Or what is wrong with its files. */
  readonly store: OwnStore | string;
  /** When the store's log was last written. */
  readonly writtenAt?: string;
  /** All other known servers, also those that do not respond. */
  readonly peers: readonly Peer[];
  /** The copies of replicated volumes in this server's pool, or why they cannot be read. */
  readonly records: Readonly<Records> | string;
}

/** Makes this server the only member of a new store. It deletes no data. */
export interface RecoverPlan {
  readonly kind: 'recover';
  readonly source: 'own-store' | 'backup';
  readonly address: string;
  readonly dropped: readonly ServerAddress[];
  readonly keeps: readonly string[];
  readonly loses: readonly string[];
  /** What the plan could not find out. */
  readonly unknown: readonly string[];
}

/** An earlier run has taken effect, so the server only has to start. */
export interface AlreadyRecovered {
  readonly kind: 'already-recovered';
  readonly time: string;
}

export type RecoverRefusal = Refusal<
  'majority-responds' | 'store-damaged' | 'store-intact' | 'no-voter' | 'only-server' | 'newer-elsewhere'
>;

export function planRecover(facts: RecoverFacts): RecoverPlan | AlreadyRecovered | RecoverRefusal {
  if (facts.isFromBackup) return planFromBackup(facts);
  const { self, store: own, peers, address = self.address } = facts;
  const elsewhere = 'Run nestor server recover on another server. If no store is intact, add --from-backup';
  const repair = 'If this server does not work, run nestor server repair';
  if (peers.some(({ isServing }) => isServing))
    return refuseWithPeers('majority-responds', `a majority of the servers responds. ${repair}`, peers);
  if (typeof own === 'string')
    return refuseWithPeers('store-damaged', `the store of this server is damaged: ${own}. ${elsewhere}`, peers);
  const voters = own.members.filter(({ isLearner }) => !isLearner);
  if (!voters.some(({ id }) => id === own.memberId))
    return refuseWithPeers('no-voter', `this server was removed, or has not completed its join. ${elsewhere}`, peers);
  const last = self.recoveries?.at(-1);
  if (voters.length === 1 && !self.isSuperseded) {
    if (last !== undefined && address === self.address) return { kind: 'already-recovered', time: last.time };
    return refuseWithPeers(
      'only-server',
      'this is the only server, so it is a majority. nestor server repair starts it, also at a new address',
    );
  }

  // A server whose store is still starting counts too.
  const alive = peers.filter(({ lineage, store }) =>
    lineage ? !lineage.needsRepair : store?.clusterId === own.clusterId,
  );
  const votes = 1 + alive.filter(({ name }) => voters.some((voter) => voter.name === name)).length;
  if (!self.isSuperseded && 2 * votes > voters.length) {
    const message = `a majority of the servers responds, with this one. ${repair}. Stop a server that cannot work`;
    return refuseWithPeers('majority-responds', message, peers);
  }
  const ahead = alive.find(
    ({ lineage, store }) =>
      self.isSuperseded ||
      compareRecoveries(lineage?.recoveries ?? [], self.recoveries) === 'newer' ||
      (store?.clusterId === own.clusterId && store.lastIndex > own.lastIndex),
  );
  if (ahead !== undefined)
    return refuseWithPeers('newer-elsewhere', `${ahead.name} has newer data; run nestor server recover there`, peers);
  return {
    kind: 'recover',
    source: 'own-store',
    address,
    dropped: peers.map(addressOf),
    keeps: [
      `the store at revision ${own.revision}, and ${own.undecidedEntries} later log entries that are not known to be committed`,
      'all local volumes and running pods, and a copy of the old store',
    ],
    loses: [
      ...(self.isSuperseded ? [`all changes since the recovery at ${last?.time}`] : []),
      `changes that the other servers accepted without this one, whose log was last written at ${facts.writtenAt}`,
      'if they still run behind a network partition, all that they accept until it ends; switch them off first',
    ],
    unknown: [],
  };
}

/** For a cluster in which no store is intact. Unlike `nestor server restore`, it keeps the volumes as they are. */
function planFromBackup({ self, store, peers, address = self.address }: RecoverFacts): RecoverPlan | RecoverRefusal {
  if (typeof store !== 'string')
    return refuseWithPeers(
      'store-intact',
      'the store of this server is intact. Run nestor server recover without --from-backup, also to complete an interrupted recovery',
    );
  const intact = peers.find((peer) => (peer.lineage ? !peer.lineage.needsRepair : peer.store !== undefined));
  if (intact !== undefined) {
    const command = intact.isServing ? 'repair here' : 'recover there';
    const message = `${intact.name} has newer data than a backup; run nestor server ${command}`;
    return refuseWithPeers('newer-elsewhere', message, peers);
  }
  return {
    kind: 'recover',
    source: 'backup',
    address,
    dropped: peers.map(addressOf),
    keeps: ['the files of all local volumes, and a copy of the damaged store'],
    loses: ['all later changes of objects. Later pods stop, and the directories of later claims stay without a claim'],
    unknown: [],
  };
}

function addressOf({ name, address }: ServerAddress): ServerAddress {
  return { name, address };
}
