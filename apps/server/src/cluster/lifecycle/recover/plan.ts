import { type ServerAddress, type ServerIdentity } from '#cluster';
import { type Plan, type Refusal } from '#plans';
import { compareRecoveries } from '../../membership/lineage';
import { describePeers, type LogPosition, type OwnStore, type Peer, refuseWithPeers } from '../store-facts';
import { listRoles } from '../volume-facts';
import {
  adviseRejoinOrder,
  describeForgottenChoice,
  describeMissingComparison,
  describeVolumes,
  type DiskFacts,
  findOutdatedPrimaries,
  listSilentPrimaries,
} from './volumes';

export interface RecoverFacts extends DiskFacts {
  readonly self: Pick<ServerIdentity, 'name' | 'address' | 'recoveries' | 'isSuperseded'>;
  /** The address that the server is to have. Default: the present one. */
  readonly address?: string;
  /** The store is to come from a backup. */
  readonly isFromBackup?: boolean;
  /** Or what is wrong with its files. */
  readonly store: OwnStore | string;
  /** When the store's log was last written. */
  readonly writtenAt?: string;
}

/** Makes this server the only member of a new store. It deletes no data. */
export interface RecoverPlan extends Plan {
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
export interface AlreadyRecovered extends Plan {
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
    if (last !== undefined && address === self.address)
      return {
        kind: 'already-recovered',
        time: last.time,
        lines: [`The cluster was recovered at ${last.time} already.`],
      };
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
  const isInNewerCluster = ({ lineage }: Peer): boolean =>
    self.isSuperseded === true || compareRecoveries(lineage?.recoveries ?? [], self.recoveries) === 'newer';
  // A server that has stood down counts here: its log may be the best one that is left.
  const ahead =
    alive.find(isInNewerCluster) ??
    peers.filter(({ store }) => store?.isVoter !== false && compareLogs(store, own) === 'ahead').sort(newestFirst)[0];
  if (ahead !== undefined)
    return refuseWithPeers('newer-elsewhere', `${ahead.name} has newer data; run nestor server recover there`, peers);
  const volumes = describeVolumes(facts);
  const recovery = describeRecovery(facts);
  return {
    ...recovery,
    source: 'own-store',
    notes: [
      ...recovery.notes,
      `This server's store is at revision ${own.revision}, with ${own.undecidedEntries} later log entries that are not known to be committed. Its log was last written at ${facts.writtenAt}.`,
    ],
    keeps: [
      'the store of this server, with all entries of its log',
      'all local volumes and running pods, and a copy of the old store',
      'pods with local volumes on the dropped servers, which wait until those rejoin',
      ...volumes.keeps,
    ],
    loses: [
      ...(self.isSuperseded ? [`all changes since the recovery at ${last?.time}`] : []),
      'changes that the other servers accepted without this one',
      'if they still run behind a network partition, all that they accept until it ends; switch them off first',
      ...volumes.loses,
    ],
    unknown: [...peers.flatMap((peer) => describeDoubt(peer, own)), ...volumes.unknown],
  };
}

/** For a cluster in which no store is intact. Unlike `nestor server restore`, it keeps the volumes as they are. */
function planFromBackup(facts: RecoverFacts): RecoverPlan | RecoverRefusal {
  const { self, store, peers } = facts;
  if (typeof store !== 'string')
    return refuseWithPeers(
      'store-intact',
      'the store of this server is intact. If the other servers are only stopped, start them. If they are lost, or to complete an interrupted recovery, run nestor server recover without --from-backup',
    );
  const intact = peers
    .filter((peer) => peer.store?.isVoter !== false)
    .find((peer) => (peer.lineage ? !peer.lineage.needsRepair : peer.store !== undefined));
  if (intact !== undefined) {
    const message = intact.isServing
      ? `${intact.name} has newer data than a backup; run nestor server repair here`
      : `${intact.name} has not reported a damaged store, so it may have newer data than a backup. If it has just started, it may not have found its damage yet, so try again in a minute. Otherwise run nestor server recover there`;
    return refuseWithPeers('newer-elsewhere', message, peers);
  }
  const outdated = findOutdatedPrimaries(self.name, facts);
  // Prefer a volume's primary to its standby: the standby lacks the latest writes, and the pod would wait for the primary.
  const [better] = peers
    .flatMap(({ name, records }) => (records === undefined ? [] : { name, records }))
    .map(({ name, records }) => ({
      name,
      outdatedCount: findOutdatedPrimaries(name, facts).length,
      primaryCount: listRoles(records, name).primary.length,
    }))
    .sort((a, b) => a.outdatedCount - b.outdatedCount || b.primaryCount - a.primaryCount);
  if (better !== undefined && better.outdatedCount < outdated.length) {
    const claims = outdated.map(({ claim }) => claim).join(', ');
    const problem = `pods would start here on outdated data of ${claims}`;
    const step = `run nestor server recover --from-backup on ${better.name} instead, with the same backup`;
    const silent = listSilentPrimaries(facts).join(' and ');
    const message =
      silent === ''
        ? `${problem}; ${step}`
        : `${problem}. The latest writes are on ${silent}, which may still be starting: wait, and recover there. Only if ${silent} cannot return, ${step}`;
    return refuseWithPeers('newer-elsewhere', message);
  }
  const volumes = describeVolumes(facts);
  const recovery = describeRecovery(facts);
  return {
    ...recovery,
    source: 'backup',
    notes: [...recovery.notes, ...adviseRejoinOrder(facts)],
    keeps: ['the files of all local and replicated volumes, and a copy of the damaged store', ...volumes.keeps],
    loses: [
      'all later changes of objects. Later pods stop, and the data of later claims stays without a claim',
      ...volumes.loses,
    ],
    unknown: [
      ...peers.flatMap(({ name, store: log }) =>
        log ? `whether the intact store of ${name} is newer than the backup` : [],
      ),
      ...describeForgottenChoice(facts),
      ...volumes.unknown,
      ...describeMissingComparison(facts),
    ],
  };
}

/** The part of the plan that does not depend on where the store comes from. */
function describeRecovery({ self, peers, savedAt, address = self.address }: RecoverFacts) {
  const dropped = peers.map(addressOf);
  const objects = savedAt === undefined ? '' : `, with the objects of ${savedAt}`;
  return {
    kind: 'recover',
    address,
    dropped,
    lines: [`This makes ${self.name} the only server${objects}.`],
    notes: peers.length === 0 ? [] : [`It drops:${describePeers(peers)}`],
    reliesOn: { address, dropped, lastRecovery: self.recoveries?.at(-1)?.id },
    question: 'Recover the cluster from this server?',
    asksScripts: true,
  } as const;
}

/** As in Raft's elections: a longer log from an earlier term ends with entries that were never committed. */
function compareLogs(other: LogPosition | undefined, own: LogPosition): 'ahead' | 'not-ahead' | 'unknown' {
  if (other?.clusterId !== own.clusterId) return 'unknown';
  if (other.lastTerm === undefined || own.lastTerm === undefined)
    return other.lastIndex > own.lastIndex ? 'ahead' : 'unknown';
  return (other.lastTerm - own.lastTerm || other.lastIndex - own.lastIndex) > 0 ? 'ahead' : 'not-ahead';
}

function newestFirst({ store: a }: Peer, { store: b }: Peer): number {
  return (b?.lastTerm ?? 0) - (a?.lastTerm ?? 0) || (b?.lastIndex ?? 0) - (a?.lastIndex ?? 0);
}

/** Empty for a server that is lost, or that is known to have no newer data. */
function describeDoubt({ name, lineage, store }: Peer, own: LogPosition): string[] {
  const order = compareLogs(store, own);
  if (order === 'not-ahead' || (lineage === undefined && store === undefined)) return [];
  let cause = store === undefined ? 'its log cannot be read' : 'it does not report the end of its log';
  if (store !== undefined && store.clusterId !== own.clusterId)
    cause = 'its store is from the other side of a recovery';
  if (order === 'ahead') cause = 'its log is newer, but it is no voter';
  return [`whether the survivor ${name} has acknowledged changes that this server lacks: ${cause}`];
}

function addressOf({ name, address }: ServerAddress): ServerAddress {
  return { name, address };
}
