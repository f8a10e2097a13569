import { groupBy } from '#machinery';
import { copyAgeMs, freshestCopy, isPrimaryLost, isPromotable } from '../health';
import { type Move, pendingSwitch, type ReplicatedVolume, type Switch, type VolumeSpec } from '../objects';
import { holdersOf, reservedBytes } from '../space';

// The decisions about one group of volumes, without I/O. The caller writes each spec on condition that its object has not changed, and may
// stop after any of the writes.

/** A node that has a pool. */
export interface Machine {
  readonly isReady: boolean;
  /** It has been down for so long, or its pool is so broken, that its standbys are rebuilt elsewhere. */
  readonly isGivenUp: boolean;
  readonly isCordoned: boolean;
  /** Has upstream's taint `out-of-service`. */
  readonly isOutOfService: boolean;
  /** Whether the selectors and tolerations of the group's pods allow it. */
  readonly suitsPods: boolean;
  /** What no volume has reserved. */
  readonly freeBytes: number;
  /** Its last heartbeat, if the silence since then justifies an automatic failover. */
  readonly silentSince?: number;
}

export interface Situation {
  readonly machines: ReadonlyMap<string, Machine>;
  /** The nodes of the pods that use the group, including terminating pods. */
  readonly podNodes: readonly string[];
  /** The scheduler has found no node for one of the pods. */
  readonly isPodWaiting: boolean;
  readonly now: number;
}

const MAX_HANDOVERS = 20;
/** A standby that fails for so long is rebuilt elsewhere. A reboot is shorter. */
export const REBUILD_AFTER_MS = 300_000;
const CAUGHT_UP_MS = 30_000;

/** @returns the next specs, by the names of their volumes */
export function decide(group: readonly ReplicatedVolume[], situation: Situation): Map<string, VolumeSpec> {
  const specs = new Map<string, VolumeSpec>();
  for (const volume of group) {
    const pending = pendingSwitch(
      volume.metadata.name,
      volume.spec,
      group.map(({ spec }) => spec),
    );
    if (pending !== undefined) specs.set(volume.metadata.name, switchPrimary(volume, pending));
  }
  if (specs.size > 0) return specs;
  const meetingPoint = situation.podNodes[0] ?? group[0]!.spec.primary;
  for (const [primary, volumes] of groupBy(group, ({ spec }) => spec.primary)) {
    const placement = new Placement(volumes, primary, situation);
    const confirmed = confirmedSwitch(volumes);
    const target = placement.chooseTarget();
    const standbys = placement.chooseStandbys(target?.to ?? meetingPoint);
    for (const volume of volumes) {
      const next = adoptLaterGeneration(volume) ?? (confirmed && switchPrimary(volume, confirmed));
      specs.set(
        volume.metadata.name,
        next ?? { ...tidy(volume, situation), ...standbys, move: keepId(volume, target) },
      );
    }
  }
  return specs;
}

/** Where the scheduler may put pods. It gets to choose a standby only if a pod does not fit on the primary, and the volume then follows the pod. */
export function schedulableNodes(volume: ReplicatedVolume, { machines, podNodes, isPodWaiting }: Situation): string[] {
  const { primary, standbys, move } = volume.spec;
  if (move !== undefined) return move.isForced ? [] : [primary, move.to];
  const mayMove =
    isPodWaiting &&
    !podNodes.includes(primary) &&
    !isPrimaryLost(volume, (node) => machines.get(node)?.isReady === true);
  return [primary, ...standbys.filter((node) => mayMove && isPromotable(volume, node))];
}

/** After the store was restored from a backup, the disks know of moves that the object does not. */
function adoptLaterGeneration({ spec, status }: ReplicatedVolume): VolumeSpec | undefined {
  const [latest] = Object.values(status.copies).sort((a, b) => b.generation - a.generation);
  if (latest === undefined || latest.generation <= spec.generation) return undefined;
  const { generation, primary } = latest;
  const fenced = [spec.primary].filter((node) => node !== primary);
  return { ...spec, generation, primary, fenced, standbys: [], retired: [], move: undefined, source: undefined };
}

/** Undefined until the target has confirmed the same move for all volumes. */
function confirmedSwitch(volumes: readonly ReplicatedVolume[]): Switch | undefined {
  const { to = '', isForced } = volumes[0]!.spec.move ?? {};
  const isConfirmed = ({ spec: { move }, status }: ReplicatedVolume): boolean =>
    move?.to === to && move.isForced === isForced && status.copies[to]?.readyFor === move.id;
  if (!volumes.every(isConfirmed)) return undefined;
  const handovers = volumes.map(
    ({ metadata, spec: { generation, primary: from }, status }) =>
      [metadata.name, { generation, from, snapshot: status.copies[to]!.snapshot! }] as const,
  );
  return { to, isForced, handovers: Object.fromEntries(handovers) };
}

function switchPrimary({ metadata, spec }: ReplicatedVolume, lastSwitch: Switch): VolumeSpec {
  const { generation, primary: from } = spec;
  const { to, isForced, handovers } = lastSwitch;
  return {
    ...spec,
    primary: to,
    generation: generation + 1,
    move: undefined,
    standbys: [...spec.standbys.filter((node) => node !== to), from].sort(),
    retired: [],
    fenced: [...spec.fenced.filter((node) => node !== to), ...(isForced ? [from] : [])],
    handovers: [...spec.handovers, handovers[metadata.name]!].slice(-MAX_HANDOVERS),
    lastSwitch,
  };
}

/** Removes the requests that the nodes have carried out. */
function tidy({ spec, status: { copies } }: ReplicatedVolume, { machines }: Situation): VolumeSpec {
  return {
    ...spec,
    source: copies[spec.primary]?.isWritable ? undefined : spec.source,
    fenced: spec.fenced.filter((node) => machines.has(node) && copies[node]?.generation !== spec.generation),
    discarded: spec.discarded?.filter((name) => Object.values(copies).some(({ kept }) => kept?.includes(name))),
  };
}

function keepId(
  { metadata, spec: { move } }: ReplicatedVolume,
  target: Omit<Move, 'id'> | undefined,
): Move | undefined {
  if (target === undefined) return undefined;
  return move?.to === target.to && move.isForced === target.isForced
    ? move
    : { ...target, id: metadata.resourceVersion! };
}

/** Chooses nodes for the volumes of a group that have the same primary. */
class Placement {
  private readonly isReady = (node: string): boolean => this.situation.machines.get(node)?.isReady === true;
  private readonly isLost: boolean;

  constructor(
    private readonly volumes: readonly ReplicatedVolume[],
    private readonly primary: string,
    private readonly situation: Situation,
  ) {
    this.isLost = volumes.some((volume) => isPrimaryLost(volume, this.isReady));
  }

  chooseTarget(): Omit<Move, 'id'> | undefined {
    const to = this.isLost ? this.chooseFailover() : this.choosePlannedMove();
    if (to === undefined) return undefined;
    return this.isLost ? { to, isForced: true } : { to };
  }

  /** Adds standbys at once, and drops others only when the chosen ones have caught up. @param wanted a node that needs a copy */
  chooseStandbys(wanted: string): Partial<Pick<VolumeSpec, 'standbys' | 'retired'>> {
    const { volumes, primary } = this;
    const { machines, now } = this.situation;
    const listed = [...new Set(volumes.flatMap(({ spec }) => spec.standbys))].filter((node) => machines.has(node));
    const age = (node: string): number =>
      Math.max(...volumes.map(({ status }) => copyAgeMs(status.copies[node], this.isReady(node), now)));
    const isStuck = (node: string): boolean =>
      age(node) > REBUILD_AFTER_MS &&
      volumes.some(
        ({ spec, status: { copies } }) =>
          (copies[node]?.error ?? copies[node]?.isCutOff) && copies[node]?.generation === spec.generation,
      );
    // If the primary has stayed ready for so long, it is the standbys that are cut off.
    const isPrimaryWell =
      this.isReady(primary) && volumes.every(({ spec, status }) => !spec.move && !status.copies[primary]?.error);
    if (this.isLost && !(isPrimaryWell && listed.every(isStuck))) return { retired: [] };
    const isDraining = machines.get(primary)?.isCordoned === true;
    // The first criterion that differs decides.
    const merits = ([node, { suitsPods, isCordoned, isReady }]: [string, Machine]): string =>
      [
        node === wanted,
        !isStuck(node),
        suitsPods,
        !isDraining || (isReady && !isCordoned),
        listed.includes(node),
        isReady,
        this.hasCopy(node),
        !isCordoned,
      ]
        .map(Number)
        .join('');
    const chosen = [...machines]
      .filter(
        ([node, { isGivenUp, isReady }]) =>
          node !== primary && !isGivenUp && (isReady || listed.includes(node)) && this.hasRoom(node),
      )
      .sort((a, b) => merits(b).localeCompare(merits(a)) || b[1].freeBytes - a[1].freeBytes)
      .map(([node]) => node);
    const count = Math.max(...volumes.map(({ spec }) => spec.policy.standbys));
    const standbys = chosen.slice(0, count).sort();
    if (standbys.filter((node) => this.isReady(node) && this.hasCopy(node) && age(node) < CAUGHT_UP_MS).length < count)
      return { standbys: [...new Set([...standbys, ...listed])].sort(), retired: [] };
    const holders = new Set(volumes.flatMap(({ status }) => Object.keys(status.copies)));
    return { standbys, retired: [...holders].filter((node) => node !== primary && !standbys.includes(node)).sort() };
  }

  private chooseFailover(): string | undefined {
    const { volumes } = this;
    const { machines, now } = this.situation;
    const requested = volumes.find(({ spec }) => spec.move?.isForced)?.spec.move?.to;
    if (requested !== undefined && this.isReady(requested) && this.hasCopy(requested)) return requested;
    const best = freshestCopy(volumes, (node) => this.takesPods(node), now);
    const { isOutOfService, silentSince } = machines.get(this.primary) ?? {};
    if (best === undefined || isOutOfService) return best?.node;
    if (silentSince === undefined) return undefined;
    const lostSeconds = (best.ageMs - (now - silentSince)) / 1000;
    const isAllowed = ({ spec, status }: ReplicatedVolume): boolean =>
      status.copies[best.node]?.isCutOff === true && lostSeconds <= (spec.policy.failoverMaxAgeSeconds ?? -Infinity);
    return volumes.every(isAllowed) ? best.node : undefined;
  }

  private choosePlannedMove(): string | undefined {
    const { volumes, primary } = this;
    const { machines, podNodes, now } = this.situation;
    if (podNodes.includes(primary) || volumes.some(({ spec }) => spec.source !== undefined)) return undefined;
    const isFenced = (node: string): boolean => volumes.some(({ spec }) => spec.fenced.includes(node));
    const withPod = podNodes.find((node) => this.isReady(node) && this.hasRoom(node) && !isFenced(node));
    if (withPod !== undefined || !machines.get(primary)?.isCordoned) return withPod;
    const begun = volumes[0]!.spec.move?.to;
    return begun !== undefined && this.takesPods(begun)
      ? begun
      : freshestCopy(volumes, (node) => this.takesPods(node), now)?.node;
  }

  private takesPods(node: string): boolean {
    const { isReady = false, isCordoned, suitsPods = false } = this.situation.machines.get(node) ?? {};
    return isReady && suitsPods && !isCordoned;
  }

  private hasCopy(node: string): boolean {
    return this.volumes.every((volume) => isPromotable(volume, node));
  }

  private hasRoom(node: string): boolean {
    const missing = this.volumes.filter((volume) => !holdersOf(volume).includes(node));
    const needed = missing.reduce((sum, { spec }) => sum + reservedBytes(spec), 0);
    return needed === 0 || needed <= (this.situation.machines.get(node)?.freeBytes ?? 0);
  }
}
