import { describeVolumes, type ServerAddress, someOf } from '#cluster';
import { isPrimaryLost, type Records } from '#volumes/replicated';
import { type DataItem, type Refusal, refuse } from '../outcome';
import { checkQuorumWithout, type MemberFacts } from '../store-facts';
import { type VolumeFacts } from '../volume-facts';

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
  /** The copies of replicated volumes in this server's pool, or why they cannot be read. */
  readonly records: Readonly<Records> | string;
  /** As the other servers list them, or why they do not. */
  readonly members: readonly MemberFacts[] | string;
  /** Or why the API does not respond. */
  readonly cluster: VolumeFacts | string;
}

export interface LeavePlan {
  readonly kind: 'leave';
  /**
   * `drain`: cordon and evict, wait until `findDrainObstacle` finds nothing, and leave the store. `resign`: only leave the store.
   * `none`: only clean this machine. Each ends with the removal of the pool, if `mayDeletePool` agrees.
   */
  readonly departure: 'drain' | 'resign' | 'none';
  /** Why a forced command cannot leave the store. */
  readonly obstacle?: string;
  /** The number of servers that stay. Absent if that is unknown, or if the cluster ends. */
  readonly remaining?: number;
  /** The data that the command names, and deletes. */
  readonly deletes: readonly DataItem[];
  readonly keeps: readonly string[];
  /** What the plan could not find out. */
  readonly unknown: readonly string[];
}

export interface LeaveRefusal extends Refusal<'has-data' | 'last-server' | 'no-cluster' | 'not-running' | 'no-quorum'> {
  /** For `has-data`: what the message names as the loss with `--delete-volumes`. */
  readonly atStake?: readonly DataItem[];
}

const advice = 'or add --delete-volumes to lose that data';

export function planLeave(facts: LeaveFacts): LeavePlan | LeaveRefusal {
  const { self, force, deleteVolumes, isLast, members, localVolumes, heldVolumes = [] } = facts;
  const deletes = [
    ...localVolumes.map((volume): DataItem => ({ kind: 'local-volume', volume })),
    ...heldVolumes.map((volume): DataItem => ({ kind: 'held-volume', volume })),
  ];
  if (deletes.length > 0 && !deleteVolumes) {
    const names = describeVolumes([...localVolumes, ...heldVolumes]);
    const message = `${self.name} has the data of local volumes: ${names}. Move them, or add --delete-volumes to lose them`;
    return refuseForData(message, deletes);
  }
  if (isLast && !force)
    return refuse('last-server', `${self.name} is the last server; nestor server leave --force deletes the cluster`);
  const ifPoolIsEmpty = (plan: LeavePlan): LeavePlan | LeaveRefusal =>
    (deleteVolumes ? undefined : checkPoolIsEmpty(facts)) ?? plan;
  const plan: LeavePlan = { kind: 'leave', departure: 'none', deletes, keeps: [], unknown: [] };
  const ifForced = (refusal: LeaveRefusal): LeavePlan | LeaveRefusal =>
    force ? ifPoolIsEmpty({ ...plan, obstacle: refusal.message }) : refusal;
  if (isLast) return ifPoolIsEmpty(plan);
  if (typeof members === 'string') return ifForced(refuse('no-cluster', members));
  const own = members.find(({ address }) => address === self.address);
  if (own === undefined) return ifPoolIsEmpty({ ...plan, remaining: members.length });
  if (!facts.isRunning) {
    const message = `${self.name} is not running; start it, or run nestor server remove ${self.name} on another server`;
    return ifForced(refuse('not-running', message));
  }
  const noQuorum = checkQuorumWithout(own, members);
  if (noQuorum !== undefined) return ifForced(noQuorum);
  const remaining = members.length - 1;
  if (force) return ifPoolIsEmpty({ ...plan, departure: 'resign', remaining });
  if (typeof facts.cluster === 'string') return refuse('no-cluster', facts.cluster);
  const refusal = deleteVolumes ? undefined : checkPoolCanMove(facts, facts.cluster);
  return refusal ?? { ...plan, departure: 'drain', remaining };
}

/**
 * The controller moves all volumes away from a cordoned node.
 * @param facts collected after the pods have gone
 * @returns why the server may not leave the store yet
 */
export function findDrainObstacle(_plan: LeavePlan, { self, cluster }: LeaveFacts): string | undefined {
  if (typeof cluster === 'string') return cluster;
  const left = cluster.volumes.filter(
    ({ spec: { primary, generation, standbys, isDeleted }, status: { copies } }) =>
      !isDeleted &&
      (primary === self.name ? standbys.length > 0 : (copies[self.name]?.generation ?? generation) < generation),
  );
  if (left.length === 0) return undefined;
  return `${self.name} stays in the cluster, because ${someOf(left.map(({ spec }) => spec.claim))} has not moved; see nestor volume list`;
}

/** @param facts collected after the server has stopped. If the result is false, the pool stays on the machine. */
export function mayDeletePool(_plan: LeavePlan, { records, deleteVolumes }: LeaveFacts): boolean {
  if (deleteVolumes) return true;
  return typeof records !== 'string' && !Object.values(records).some(({ hasLive, kept }) => hasLive || kept.length > 0);
}

function refuseForData(message: string, atStake: readonly DataItem[]): LeaveRefusal {
  return { ...refuse('has-data', message), atStake };
}

/** For a server that leaves without asking the cluster, which alone knows whether other copies exist. */
function checkPoolIsEmpty({ records }: LeaveFacts): LeaveRefusal | undefined {
  if (typeof records === 'string')
    return refuseForData(`cannot read the pool of replicated volumes: ${records}. Repair it, ${advice}`, []);
  const names = Object.keys(records);
  if (names.length === 0) return undefined;
  return refuseForData(
    `this server has copies of the replicated volumes ${someOf(names)}. Leave without --force to move them, ${advice}`,
    names.map((volume) => ({ kind: 'only-copy', volume })),
  );
}

/** Refuses if the pool has data that a move would not save. */
function checkPoolCanMove(facts: LeaveFacts, { volumes, readyNodes }: VolumeFacts): LeaveRefusal | undefined {
  if (typeof facts.records === 'string') return checkPoolIsEmpty(facts);
  const self = facts.self.name;
  const isReady = (node: string): boolean => readyNodes.includes(node);
  const snapshots: DataItem[] = [];
  for (const [name, { kept }] of Object.entries(facts.records)) {
    const volume = volumes.find(({ metadata }) => metadata.name === name);
    if (volume === undefined) {
      const message = `${self} has the volume ${name}, which the cluster does not know. See nestor status, ${advice}`;
      return refuseForData(message, [{ kind: 'unknown-copy', volume: name }]);
    }
    const { claim, primary, standbys, isDeleted } = volume.spec;
    if (isDeleted) continue;
    snapshots.push(...kept.map((snapshot): DataItem => ({ kind: 'kept-snapshot', volume: name, claim, snapshot })));
    if (primary === self ? !standbys.some(isReady) : isPrimaryLost(volume, isReady)) {
      const message = `${self} may have the only copy of ${claim}. See nestor volume list, ${advice}`;
      return refuseForData(message, [{ kind: 'only-copy', volume: name, claim }]);
    }
  }
  if (snapshots.length === 0) return undefined;
  const commands = snapshots.map(({ claim, snapshot }) => `\n  nestor volume delete-snapshot ${claim} ${snapshot}`);
  return refuseForData(
    `${self} has snapshots that failovers have kept. Save what you need with nestor volume restore. Then delete them, ${advice}:${commands.join('')}`,
    snapshots,
  );
}
