import { controllerOf } from '#machinery';
import { type NodeInfo } from '../node-info';
import { type PodFilters } from '../pod-filters';
import { type PodInfo, priorityOf } from '../pod-info';
import { type FailedPreemption, isBeingPreempted, type Preemption, startOf } from '../preemption';
import { type DisruptionBudgets } from './disruption-budgets';
import { type Team, type TeamLedger } from './team-ledger';

/** How many nodes with victims are compared. */
const CANDIDATES = 8;
/** Of `system-cluster-critical`. */
const CRITICAL_PRIORITY = 2_000_000_000;

export interface FairPreemptionContext {
  readonly ledger: TeamLedger;
  readonly budgets: DisruptionBudgets;
  readonly isEvicted: (uid: string) => boolean;
  /** The UID of the DaemonSet with this name, unless it is missing or being deleted. */
  readonly daemonSetUid: (namespace: string, name: string) => string | undefined;
  readonly random: () => number;
}

/**
 * Makes room for a pod with pods of teams that are above their share.
 *
 * A team gives up pods only if its share then is still at least that of the pod's team with the pod, and above that team's present share.
 * So each preemption makes the allocation fairer in the max-min order, and none can be reversed by another.
 */
export class FairPreemption {
  private readonly team: Team;
  private readonly shareBefore: number;
  private readonly shareAfter: number;

  constructor(
    private readonly pod: PodInfo,
    private readonly filters: PodFilters,
    private readonly context: FairPreemptionContext,
  ) {
    const { ledger } = context;
    this.team = ledger.teamOf(pod.namespace);
    // A nominated pod counts already.
    const isCounted = ledger.has(pod.uid);
    this.shareBefore = ledger.shareAfter(this.team, isCounted ? [pod] : [], -1);
    this.shareAfter = ledger.shareAfter(this.team, isCounted ? [] : [pod], 1);
  }

  /**
   * @param nodes those on which evictions could help
   * @param nominated the one of them to which the pod is nominated
   * @returns undefined if no team has to give way
   */
  find(nodes: readonly NodeInfo[], nominated: NodeInfo | undefined): Preemption | FailedPreemption | undefined {
    const { ledger, random } = this.context;
    if (nominated !== undefined && [...nominated.pods.values()].some((other) => this.isLeaving(other)))
      return { message: 'not eligible due to a terminating pod on the nominated node.', endsNomination: false };
    const donors = new Map<Team, number>();
    for (const team of ledger.teams()) if (this.mayGiveUp(team, [])) donors.set(team, ledger.share(team));
    if (donors.size === 0) return undefined;

    const offset = Math.floor(random() * nodes.length);
    const candidates: Preemption[] = [];
    for (let i = 0; i < nodes.length && candidates.length < CANDIDATES; i++) {
      const node = nodes[(offset + i) % nodes.length] as NodeInfo;
      const victims = this.selectVictims(node, donors);
      if (victims !== undefined) candidates.push({ node: node.name, victims, forTeam: this.team.name });
    }
    const shareOf = (victim: PodInfo): number => donors.get(ledger.teamOf(victim.namespace)) ?? 0;
    const poorest = ({ victims }: Preemption): number => Math.min(Number.MAX_VALUE, ...victims.map(shareOf));
    return candidates.sort((a, b) => poorest(b) - poorest(a) || a.victims.length - b.victims.length)[0];
  }

  /** Removes pods in the order of `evictable` until the pod fits, and then takes back those that did not help. */
  private selectVictims(node: NodeInfo, donors: ReadonlyMap<Team, number>): PodInfo[] | undefined {
    const { filters } = this;
    const evictable = this.evictable(node, donors);
    if (evictable.length === 0) return undefined;
    const copy = node.copy();
    const fits = (): boolean => filters.rejection(copy) === undefined;
    const leaving = [...node.pods.values()].filter((other) => this.isLeaving(other));
    let victims: PodInfo[] = [];
    for (const other of leaving) filters.remove(other, copy);
    try {
      let hasRoom = fits();
      for (const other of evictable) {
        if (hasRoom) break;
        if (!this.mayAdd(other, victims)) continue;
        victims.push(other);
        filters.remove(other, copy);
        hasRoom = fits();
      }
      if (!hasRoom) return undefined;
      for (const other of victims.slice(0, -1).reverse()) {
        filters.add(other, copy);
        if (fits()) victims = victims.filter((victim) => victim !== other);
        else filters.remove(other, copy);
      }
      return victims;
    } finally {
      // The filters are shared by all nodes.
      for (const other of [...leaving, ...victims]) filters.add(other, copy);
    }
  }

  /** The lowest priority first, then the team with the largest share, then the youngest pod. */
  private evictable(node: NodeInfo, donors: ReadonlyMap<Team, number>): PodInfo[] {
    const limit = Math.min(priorityOf(this.pod), CRITICAL_PRIORITY - 1);
    const tied = this.podsTiedTo(node);
    const ranked = [...node.pods.values()].flatMap((other) => {
      const share = donors.get(this.context.ledger.teamOf(other.namespace));
      const isEligible = priorityOf(other) <= limit && this.context.ledger.has(other.uid) && !tied.has(other);
      return share !== undefined && isEligible
        ? { other, share, start: Math.min(startOf(other), Number.MAX_VALUE) }
        : [];
    });
    ranked.sort((a, b) => priorityOf(a.other) - priorityOf(b.other) || b.share - a.share || b.start - a.start);
    return ranked.map(({ other }) => other);
  }

  /**
   * The pods whose replacements could run on no other node. Anyone who creates a pod can name any owner, so a DaemonSet must exist
   * and counts once, and static pods count only in kube-system.
   */
  private podsTiedTo(node: NodeInfo): Set<PodInfo> {
    const tied = new Map<string, PodInfo>();
    for (const other of node.pods.values()) {
      const owner = other.isTerminating ? undefined : controllerOf(other.pod);
      if (owner?.kind === 'Node' && other.namespace === 'kube-system') tied.set(other.uid, other);
      if (owner?.kind === 'DaemonSet' && this.context.daemonSetUid(other.namespace, owner.name) === owner.uid)
        tied.set(owner.uid, other);
    }
    return new Set(tied.values());
  }

  private mayAdd(other: PodInfo, victims: readonly PodInfo[]): boolean {
    const { ledger, budgets } = this.context;
    const team = ledger.teamOf(other.namespace);
    const ofTeam = victims.filter(({ namespace }) => ledger.teamOf(namespace) === team);
    return this.mayGiveUp(team, [...ofTeam, other]) && budgets.allows(other, victims);
  }

  private mayGiveUp(team: Team, pods: readonly PodInfo[]): boolean {
    const { ledger } = this.context;
    const share = pods.length === 0 ? ledger.share(team) : ledger.shareAfter(team, pods, -1);
    return team !== this.team && share >= this.shareAfter && share > this.shareBefore;
  }

  private isLeaving(other: PodInfo): boolean {
    return this.context.isEvicted(other.uid) || (other.isTerminating && isBeingPreempted(other));
  }
}
