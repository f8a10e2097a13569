import { type Recovery, type ServerAddress, type ServerIdentity } from '#cluster';
import { jsonEquals } from '#machinery';
import { type Plan, type Refusal } from '#plans';
import { type PoolRecords } from '#volumes/replicated';
import { compareRecoveries } from '../../membership/lineage';
import { checkQuorumWithout, type MemberFacts, type OwnStore, type Peer, refuseWithPeers } from '../store-facts';
import { describeUnreadPool, listRoles } from '../volume-facts';

export interface RepairFacts {
  readonly self: Pick<ServerIdentity, 'name' | 'address' | 'recoveries' | 'isSuperseded' | 'movedMember'>;
  /** The address that the server is to have. Default: the present one. */
  readonly address?: string;
  /** The new addresses of `--servers`, by name. */
  readonly moves?: ReadonlyMap<string, string>;
  /** With `--from`, `peers` has only that server. */
  readonly hasFrom?: boolean;
  /** The other servers at their last known addresses. */
  readonly known: readonly ServerAddress[];
  /** Or what is wrong with its files. */
  readonly store: Pick<OwnStore, 'memberId'> | string;
  /** The store member has reported damage at some time, so the supervisor does not start it. */
  readonly isMarkedDamaged?: boolean;
  /** The other servers, asked at their new addresses. */
  readonly peers: readonly Peer[];
  /** As the server that `chooseSource` returns lists them. Absent without such a server. */
  readonly members?: readonly MemberFacts[];
  /** The copies of replicated volumes in this server's pool, or why they cannot be read. */
  readonly records: Readonly<PoolRecords> | string;
}

/** Replaces the store with a copy. A member without its log has forgotten its votes, so a learner with a new ID takes its place. */
export interface ReplaceStorePlan extends Plan {
  readonly kind: 'replace-store';
  readonly address: string;
  /** Completes "because". */
  readonly cause: string;
  readonly source: ServerAddress;
  /** The source's recoveries, which become this server's. */
  readonly recoveries: readonly Recovery[];
  /** This server's earlier members, which are removed. */
  readonly previous: readonly MemberFacts[];
  /** The voters that stay. */
  readonly others: readonly ServerAddress[];
  readonly keeps: readonly string[];
  readonly loses: readonly string[];
  /** What the plan could not find out. */
  readonly unknown: readonly string[];
}

export interface KeepStorePlan extends Plan {
  readonly kind: 'keep-store';
  readonly address: string;
  /** The store does not have the current addresses yet. */
  readonly isMoving: boolean;
  /** Present if the server has to stop, and to record its member and these servers. */
  readonly restart?: { readonly memberId: bigint; readonly servers: readonly ServerAddress[] };
  /** The server cannot become ready before the command has run on other machines. */
  readonly awaitsOthers: boolean;
}

export type RepairRefusal = Refusal<'address-taken' | 'name-taken' | 'no-majority' | 'no-quorum'>;

const noMajority =
  'Start the other servers. If they have new addresses, name these with --servers. ' +
  'If most are lost, run nestor server recover on one whose store is intact; without one, add --from-backup';

/** The server whose cluster this one belongs to, if that cluster serves. */
export function chooseSource(facts: Pick<RepairFacts, 'self' | 'peers' | 'hasFrom'>): Peer | undefined {
  const newer = peersInOrder(facts, 'newer');
  const related = newer.length > 0 ? newer : peersInOrder(facts, 'same');
  return (facts.hasFrom ? facts.peers : related).find(({ isServing }) => isServing);
}

export function planRepair(facts: RepairFacts): ReplaceStorePlan | KeepStorePlan | RepairRefusal {
  const { self, store, known, members, peers, address = self.address } = facts;
  const occupant = (members ?? known).find((one) => one.address === address);
  if (occupant?.name && occupant.name !== self.name)
    return refuseWithPeers(
      'address-taken',
      `the cluster knows ${address} as the address of ${occupant.name}; repair or remove that server first`,
    );
  if (self.isSuperseded || peersInOrder(facts, 'newer').length > 0)
    return planReplacement(facts, 'the cluster was recovered without this server');
  if (typeof store === 'string') return planReplacement(facts, store);
  if (facts.hasFrom) return planReplacement(facts, '--from asks for a new copy');
  if (members?.every(({ id }) => id !== store.memberId))
    return planReplacement(facts, 'this server is no longer a member');

  const move = (one: ServerAddress): ServerAddress => ({ ...one, address: facts.moves?.get(one.name) ?? one.address });
  const others = known.map(move);
  const hasMoved = address !== self.address || !jsonEquals(others, known);
  const lacksMajority = chooseSource(facts) === undefined && others.length > 0;
  const responding = peersInOrder(facts, 'same').filter(({ lineage }) => !lineage?.needsRepair).length;
  const isMoving = hasMoved || self.movedMember !== undefined;
  if (!isMoving && lacksMajority && 2 * (responding + 1) <= others.length + 1) {
    const message = `the store of this server is intact, but no majority responds. ${noMajority}`;
    return refuseWithPeers('no-majority', message, peers);
  }
  // The supervisor does not restart a store that it has found damaged, also if somebody has put the files back.
  const needsRestart = hasMoved || facts.isMarkedDamaged;
  const restart = needsRestart ? { memberId: store.memberId, servers: members?.map(move) ?? others } : undefined;
  const line = isMoving ? `${self.name} keeps its store, at ${address}.` : 'The store and the address need no repair.';
  return { kind: 'keep-store', lines: [line], address, isMoving, restart, awaitsOthers: isMoving && lacksMajority };
}

function planReplacement(facts: RepairFacts, cause: string): ReplaceStorePlan | RepairRefusal {
  const { self, members, peers, address = self.address } = facts;
  const source = chooseSource(facts);
  if (source === undefined || members === undefined) {
    const message = `${cause}, and no majority of the other servers responds. ${noMajority}`;
    return refuseWithPeers('no-majority', message, peers);
  }
  const isHere = (member: MemberFacts): boolean => [self.address, address].includes(member.address);
  // An interrupted repair may have added a Raft learner that never started. It has no name, so it is matched by address.
  const previous = members.filter((member) => member.name === self.name || (member.name === '' && isHere(member)));
  const twin = previous.find((member) => !isHere(member));
  if (twin !== undefined)
    return refuseWithPeers(
      'name-taken',
      `the cluster has a server ${twin.name} at ${twin.address}. If that is lost, run nestor server remove ${twin.name} on another server`,
    );
  const [noQuorum] = previous.flatMap((member) => checkQuorumWithout(member, members) ?? []);
  if (noQuorum !== undefined) return noQuorum;
  return {
    kind: 'replace-store',
    lines: [`This copies the store from the other servers, because ${cause}`],
    reliesOn: { address, previous: previous.map(({ id }) => id), lastRecovery: source.lineage?.recoveries.at(-1)?.id },
    question: "Replace this server's store?",
    address,
    cause,
    source: { name: source.name, address: source.address },
    recoveries: source.lineage?.recoveries ?? [],
    previous,
    others: members.filter((member) => !previous.includes(member) && !member.isLearner),
    ...listConsequences(facts, source),
  };
}

function listConsequences(facts: RepairFacts, source: Peer): Pick<ReplaceStorePlan, 'keeps' | 'loses' | 'unknown'> {
  const { self, store, records, hasFrom } = facts;
  const { primary, standby } = listRoles(records, self.name);
  const copies = [...primary, ...standby];
  const keeps = ['all local volumes and running pods, and a copy of the old store'];
  if (copies.length > 0)
    keeps.push(
      `this server's copies of ${copies.join(', ')}. Where the cluster has continued with another copy, that one stays in use, ` +
        'and the writes that only this server has are kept aside in a snapshot',
    );
  const hasOwnHistory =
    self.isSuperseded || compareRecoveries(source.lineage?.recoveries ?? [], self.recoveries) !== 'same';
  const loses = [];
  if (hasOwnHistory || (hasFrom && typeof store !== 'string'))
    loses.push(
      `all changes of objects that only this server's store has: they are given up for the store of ${source.name}. ` +
        'Pods that are unknown there stop, and the data of unknown claims stays without a claim',
    );
  return { keeps, loses, unknown: describeUnreadPool(records) };
}

function peersInOrder({ self, peers }: Pick<RepairFacts, 'self' | 'peers'>, order: 'newer' | 'same'): Peer[] {
  return peers.filter(({ lineage }) => lineage && compareRecoveries(lineage.recoveries, self.recoveries) === order);
}
