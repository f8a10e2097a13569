import { basename } from 'node:path';
import { type ServerAddress, someOf } from '#cluster';
import { formatList, type Plan, type Refusal, refuse } from '#plans';
import { freeBytesIn, holdersOf, type PoolRecords, type ReplicatedVolume, reservedBytes } from '#volumes/replicated';
import { type DataItem, describeItem, toDeletion } from '../data-item';
import { checkQuorumWithout, type MemberFacts } from '../store-facts';
import { findSoleData, listCurrentStandbys, listSnapshots, type VolumeFacts } from '../volume-facts';

export interface LeaveFacts {
  readonly self: ServerAddress;
  readonly force: boolean;
  readonly deleteVolumes: boolean;
  /** This server knows no other one. */
  readonly isLast: boolean;
  readonly isRunning: boolean;
  /** Paths. */
  readonly localVolumes: readonly string[];
  /** Paths of the volumes that a restore has unpacked for other machines. */
  readonly heldVolumes?: readonly string[];
  /** Paths of the local volumes of deleted claims, which are retained for a time. */
  readonly deletedVolumes?: readonly string[];
  /** Maps the path of each local volume to the `namespace/name` of the claim that used it last. */
  readonly claims?: Readonly<Record<string, string | undefined>>;
  /** The copies of replicated volumes in this server's pool, or why they cannot be read. */
  readonly records: Readonly<PoolRecords> | string;
  /** As the other servers list them, or why they do not. */
  readonly members: readonly MemberFacts[] | string;
  /** Or why the API does not respond. */
  readonly cluster: VolumeFacts | string;
}

/**
 * The steps: for `drain`, cordon, evict, and wait until `findDrainObstacle` finds nothing. Except for `none`, leave the store. Wait until
 * `findMissingStandby` finds nothing. Stop the server, delete the pool if `mayDeletePool` agrees, and clean the machine.
 */
export interface LeavePlan extends Plan {
  readonly kind: 'leave';
  readonly departure: 'drain' | 'resign' | 'none';
  /** Why a forced command cannot leave the store. */
  readonly obstacle?: string;
  /** The number of servers that stay. Absent if that is unknown, or if the cluster ends. */
  readonly remaining?: number;
  /** The data that the command names, and deletes. It deletes no other data of which this server may have the last copy. */
  readonly data: readonly DataItem[];
  /** The pool cannot be read, and is deleted with whatever it has. */
  readonly deletesUnreadPool?: boolean;
  /** The replicated volumes that lose a copy, and continue on other servers. */
  readonly continued: readonly string[];
  readonly keeps: readonly string[];
  /** What the plan could not find out. */
  readonly unknown: readonly string[];
}

export interface LeaveRefusal extends Refusal<'has-data' | 'last-server' | 'no-cluster' | 'not-running' | 'no-quorum'> {
  /** For `has-data`: what the message names as the loss with `--delete-volumes`. */
  readonly atStake?: readonly DataItem[];
}

type Departure = Pick<LeavePlan, 'departure' | 'obstacle' | 'remaining'>;

export function planLeave(facts: LeaveFacts): LeavePlan | LeaveRefusal {
  const { self, force, records, cluster } = facts;
  // This comes first: without the cluster every copy may be the last, and nobody should delete volumes because a server is down.
  const departure = chooseDeparture(facts);
  if ('kind' in departure) return departure;
  const data = listData(facts, departure.departure === 'drain');
  const isPoolUnread = typeof records === 'string';
  if (!facts.deleteVolumes && (isPoolUnread || data.some(({ kind }) => kind !== 'deleted-claim')))
    return refuseForData(facts, departure, data);
  if (facts.isLast && !force)
    return refuse('last-server', `${self.name} is the last server; nestor server leave --force deletes the cluster`);

  const isContinued = ({ metadata: { name }, spec }: ReplicatedVolume): boolean =>
    ([spec.primary, ...spec.standbys].includes(self.name) || (!isPoolUnread && name in records)) &&
    !hasOnlyCopy(data, name);
  const continued = facts.isLast ? [] : listLiveVolumes(cluster).filter(isContinued);
  const keeps = continued.map((volume) => {
    const [possible, wanted] = [countPossibleStandbys(volume, facts), volume.spec.policy.standbys];
    const place = `${volume.spec.claim}, on the other servers`;
    if (possible < wanted)
      return `${place}, with ${possible} of ${wanted} standbys, because no further server is ready and has room for one`;
    return force || wanted === 0 ? place : `${place}; the command waits until its standbys there are current`;
  });
  const unknown = [
    ...(isPoolUnread ? [`what the pool of replicated volumes has, which is deleted: ${records}`] : []),
    ...(departure.departure === 'drain' || facts.isLast ? [] : ['whether other servers have all uploaded images']),
  ];
  const names = continued.map(({ metadata }) => metadata.name);
  const words = { ...describeLeave(facts, departure, data), keeps, unknown };
  return { kind: 'leave', ...words, ...departure, data, deletesUnreadPool: isPoolUnread, continued: names };
}

function describeLeave(
  { self, isLast }: LeaveFacts,
  { departure, obstacle }: Departure,
  data: readonly DataItem[],
): Omit<Plan, 'kind'> {
  const steps = {
    drain: `evicts the pods of ${self.name}, takes it out of the cluster, and cleans its machine`,
    resign: `takes ${self.name} out of the cluster without evictions, and cleans its machine`,
    none: isLast ? 'deletes the cluster' : `cleans the machine of ${self.name}`,
  };
  const own = {
    what: "this machine's store, keys, pods and images",
    wayBack: isLast ? 'nestor server restore <backup>, if you have a backup' : 'nestor server join',
  };
  return {
    lines: [`This ${steps[departure]}.`],
    notes: obstacle === undefined ? [] : [`It cannot leave the store: ${obstacle}.`],
    deletes: [own, { what: "this machine's database of logs and dashboard" }, ...data.map(toDeletion)],
    reliesOn: data,
    question: isLast ? 'Delete the cluster?' : `Take ${self.name} out of the cluster?`,
  };
}

/** For a machine that is no server any more. It deletes the `data` of `leftovers`, which is a plan for that machine's disk. */
export function planCleanup(line: string, leftovers?: LeavePlan): Plan {
  const { data = [], deletesUnreadPool = false } = leftovers ?? {};
  const deletes = [...data.map(toDeletion), ...(deletesUnreadPool ? [{ what: 'the pool of replicated volumes' }] : [])];
  const question = deletes.length > 0 ? 'Delete this data?' : undefined;
  return { kind: 'cleanup', lines: [line], deletes, reliesOn: data, question };
}

/**
 * The controller moves all volumes away from a cordoned node.
 * @param facts collected after the pods have gone
 * @returns why the server may not leave the store yet
 */
export function findDrainObstacle(plan: LeavePlan, facts: LeaveFacts): string | undefined {
  const { self, records, cluster } = facts;
  const stays = `${self.name} stays in the cluster, because`;
  if (typeof cluster === 'string') return `${stays} the API does not respond: ${cluster}`;
  const atStake = listData(facts, true);
  const mustMove = ({ metadata: { name }, spec }: ReplicatedVolume): boolean => {
    if (typeof records === 'string' || !(name in records)) return spec.standbys.length > 0;
    // A volume that the person has given up still moves if it can.
    return spec.move !== undefined || !hasOnlyCopy(plan.data, name) || !hasOnlyCopy(atStake, name);
  };
  const unmoved = listLiveVolumes(cluster).filter((volume) => volume.spec.primary === self.name && mustMove(volume));
  if (unmoved.length > 0)
    return `${stays} ${someOf(unmoved.map(({ spec }) => spec.claim))} has not moved; see nestor volume list`;
  const unnamed = findUnnamedData(plan, facts).filter(({ kind }) => kind !== 'deleted-claim');
  if (unnamed.length > 0)
    return `${stays} of data that the plan has not named${formatList('It has', unnamed.map(describeItem))}`;
  // The controller may replace this server's standbys only when its Node is gone. Until then, only those that it has chosen can catch up.
  const countChosen = ({ spec }: ReplicatedVolume): number =>
    spec.standbys.filter((node) => node !== self.name && cluster.readyNodes.includes(node)).length;
  const lacking = listLacking(plan, facts, countChosen);
  return lacking.length === 0
    ? undefined
    : `${stays} a standby of ${someOf(lacking)} is not current; see nestor volume list`;
}

/** Why the server's copies are still needed, according to `facts` collected after it has left the store. */
export function findMissingStandby(plan: LeavePlan, facts: LeaveFacts): string | undefined {
  if (facts.force || plan.continued.length === 0) return undefined;
  const describe = (cause: string): string =>
    `${facts.self.name} has left the cluster and keeps its data, because ${cause}. Run the command again; with --force it does not wait`;
  if (typeof facts.cluster === 'string') return describe(`the API does not respond: ${facts.cluster}`);
  const lacking = listLacking(plan, facts, () => Infinity);
  return lacking.length === 0 ? undefined : describe(`${someOf(lacking)} has no new current standby`);
}

/** @param facts collected after the server has stopped. If the result is false, the pool stays on the machine. */
export function mayDeletePool(plan: LeavePlan, facts: LeaveFacts): boolean {
  if (plan.deletesUnreadPool) return true;
  const onlyPool = { ...facts, localVolumes: [], heldVolumes: [], deletedVolumes: [] };
  return typeof facts.records !== 'string' && findUnnamedData(plan, onlyPool).length === 0;
}

/** The data that has appeared since the plan, or of which this server has come to have the last copy. */
export function findUnnamedData({ data }: LeavePlan, facts: LeaveFacts): DataItem[] {
  const isLive = (name: string): boolean =>
    listLiveVolumes(facts.cluster).some(({ metadata }) => metadata.name === name);
  const covers = (named: DataItem, item: DataItem): boolean => {
    // The directory of a local volume keeps its name when its claim is deleted.
    if (basename(named.volume) !== basename(item.volume)) return false;
    return named.kind === 'deleted-claim' ? !isLive(item.volume) : named.snapshot === item.snapshot;
  };
  const isSpare = ({ kind, volume }: DataItem): boolean =>
    kind === 'deleted-claim' &&
    !facts.deletedVolumes?.includes(volume) &&
    listPoolData(facts, volume, false).length === 0;
  return listData(facts, false).filter((item) => !isSpare(item) && !data.some((named) => covers(named, item)));
}

function chooseDeparture({ self, force, isLast, isRunning, members, cluster }: LeaveFacts): Departure | LeaveRefusal {
  const unlessForced = (refusal: LeaveRefusal): Departure | LeaveRefusal =>
    force ? { departure: 'none', obstacle: refusal.message } : refusal;
  if (isLast) return { departure: 'none' };
  if (typeof members === 'string') return unlessForced(refuse('no-cluster', members));
  const own = members.find(({ address }) => address === self.address);
  if (own === undefined) return { departure: 'none', remaining: members.length };
  if (!isRunning) {
    const message = `${self.name} is not running; start it, or run nestor server remove ${self.name} on another server`;
    return unlessForced(refuse('not-running', message));
  }
  const noQuorum = checkQuorumWithout(own, members);
  if (noQuorum !== undefined) return unlessForced(noQuorum);
  if (!force && typeof cluster === 'string') return refuse('no-cluster', cluster);
  return { departure: force ? 'resign' : 'drain', remaining: members.length - 1 };
}

/**
 * Everything of which this server may have the last copy.
 * @param canMove a drain will move its volumes to their standbys
 */
function listData(facts: LeaveFacts, canMove: boolean): DataItem[] {
  const { localVolumes, heldVolumes = [], deletedVolumes = [], claims = {}, records, cluster } = facts;
  const inPool = Object.keys(typeof records === 'string' ? {} : records).flatMap((name): DataItem[] => {
    const spec = findVolume(cluster, name)?.spec;
    if (spec?.isDeleted) return [];
    if (spec?.deletedAt === undefined) return listPoolData(facts, name, canMove);
    // A VolumeSnapshot outlives its claim.
    const snapshots = listPoolData(facts, name, false).filter((item) => item.name?.startsWith('snapshot-'));
    return [{ kind: 'deleted-claim', volume: name, claim: spec.claim }, ...snapshots];
  });
  const bound = typeof cluster === 'string' ? undefined : cluster.boundVolumes;
  const local = localVolumes.map((volume): DataItem => {
    const isUnbound = bound && !bound.includes(basename(volume));
    return { kind: 'local-volume', volume, claim: claims[volume], isUnbound };
  });
  return [
    ...local,
    ...heldVolumes.map((volume): DataItem => ({ kind: 'held-volume', volume })),
    ...inPool,
    ...deletedVolumes.map((volume): DataItem => ({ kind: 'deleted-claim', volume, claim: claims[volume] })),
  ];
}

function listPoolData(facts: LeaveFacts, name: string, canMove: boolean): DataItem[] {
  const record = typeof facts.records === 'string' ? undefined : facts.records[name];
  if (record === undefined) return [];
  const [volume, cluster] = [findVolume(facts.cluster, name), withoutFormerServers(facts)];
  if (volume !== undefined && cluster !== undefined)
    return findSoleData(volume, facts.self.name, record, cluster, canMove);
  if (!record.hasLive && record.snapshots.length === 0) return [];
  const item = { volume: name, claim: record.owner?.claim };
  return [{ ...item, kind: cluster === undefined ? 'only-copy' : 'unknown-copy' }, ...listSnapshots(item, record)];
}

/** The Node of a server that is down or was dropped can still be Ready for a minute. */
function withoutFormerServers({ cluster, members }: LeaveFacts): VolumeFacts | undefined {
  if (typeof cluster === 'string') return undefined;
  const servers = typeof members === 'string' ? [] : members.filter(({ isUp }) => isUp).map(({ name }) => name);
  return { ...cluster, readyNodes: cluster.readyNodes.filter((node) => servers.includes(node)) };
}

function refuseForData(facts: LeaveFacts, { departure }: Departure, atStake: readonly DataItem[]): LeaveRefusal {
  const { self, force, isLast, records } = facts;
  const has = (...kinds: DataItem['kind'][]): boolean => atStake.some(({ kind }) => kinds.includes(kind));
  const hasLocal = has('local-volume', 'held-volume');
  const entries = atStake.map(describeItem);
  if (typeof records === 'string')
    entries.push(`all of the pool of replicated volumes, which cannot be read: ${records}`);
  const steps: string[] = [];
  const hasClaims = atStake.some(({ kind, isUnbound }) => kind === 'local-volume' && !isUnbound);
  if (hasClaims && !isLast) steps.push('make local volumes with a claim replicated, with nestor volume migrate');
  if (hasClaims || has('held-volume'))
    steps.push(
      'copy the files of local volumes elsewhere, and delete the claims that kubectl get pv shows as bound to them',
    );
  for (const { volume } of atStake.filter(({ isUnbound }) => isUnbound))
    steps.push(`copy ${volume} elsewhere if you need it, and run nestor volume discard ${basename(volume)}`);
  if (has('kept-snapshot', 'named-snapshot') && !isLast)
    steps.push('save snapshots with nestor volume restore, and remove them with nestor volume delete-snapshot');
  if (has('only-copy', 'unknown-copy')) {
    if (isLast) steps.push('take a backup with nestor server backup, or join another server');
    else if (departure === 'drain')
      steps.push('do what nestor status advises, until other servers have current copies');
    else if (departure === 'resign' && force) steps.push('leave without --force, which moves replicated volumes');
    else steps.push('bring this server back into its cluster with nestor server repair, and leave without --force');
  }
  const summary = hasLocal ? 'has the data of local volumes' : 'has copies of replicated data that may be the last';
  const message =
    `${self.name} ${summary}.${formatList('With --delete-volumes, it leaves and deletes', entries)}` +
    formatList('To keep that data', steps);
  return { ...refuse('has-data', message), atStake };
}

/** The claims that have fewer current standbys on other servers than they can have. */
function listLacking(plan: LeavePlan, facts: LeaveFacts, limit: (volume: ReplicatedVolume) => number): string[] {
  const cluster = withoutFormerServers(facts)!;
  const isLacking = (volume: ReplicatedVolume): boolean =>
    listCurrentStandbys(volume, cluster).filter((node) => node !== facts.self.name).length <
    Math.min(countPossibleStandbys(volume, facts), limit(volume));
  return listLiveVolumes(cluster)
    .filter((volume) => plan.continued.includes(volume.metadata.name) && isLacking(volume))
    .map(({ spec }) => spec.claim);
}

function countPossibleStandbys(volume: ReplicatedVolume, facts: LeaveFacts): number {
  const { pools, readyNodes, volumes } = withoutFormerServers(facts)!;
  const usable = pools.filter((pool) => {
    const node = pool.metadata?.name ?? '';
    const hasRoom = holdersOf(volume).includes(node) || freeBytesIn(pool, volumes) >= reservedBytes(volume.spec);
    return node !== facts.self.name && readyNodes.includes(node) && pool.status.error === undefined && hasRoom;
  });
  // One of them has the primary.
  return Math.max(0, Math.min(volume.spec.policy.standbys, usable.length - 1));
}

function hasOnlyCopy(items: readonly DataItem[], name: string): boolean {
  return items.some(({ kind, volume }) => kind === 'only-copy' && volume === name);
}

function listLiveVolumes(cluster: VolumeFacts | string): ReplicatedVolume[] {
  if (typeof cluster === 'string') return [];
  return cluster.volumes.filter(({ spec }) => !spec.isDeleted && spec.deletedAt === undefined);
}

function findVolume(cluster: VolumeFacts | string, name: string): ReplicatedVolume | undefined {
  return typeof cluster === 'string' ? undefined : cluster.volumes.find(({ metadata }) => metadata.name === name);
}
