import { Inject, Injectable } from '@nestjs/common';
import { type Namespace, type Node, resources } from '#api';
import { type ActionRecorder, type ControllerDependencies, deepEqualSemantic } from '#controller';
import { type DeepReadonly } from '#machinery';
import { teamNames } from '#teams';
import { type ClusterCache } from '../cluster-cache';
import { NodeInfo } from '../node-info';
import { type Nominations } from '../nominations';
import { type PodInfo } from '../pod-info';
import { type Preemption } from '../preemption';
import { type FindFairPreemption } from '../schedule-pod';
import { type SchedulingQueue } from '../scheduling-queue';
import { DEPENDENCIES } from '../tokens';
import { DisruptionBudgets } from './disruption-budgets';
import { FairPreemption } from './fair-preemption';
import { ShareReporter } from './share-reporter';
import { type Membership, TeamLedger } from './team-ledger';
import { describeTeam, type TeamStatus, teamStatuses } from './team-status';

const { teamLabel } = teamNames;
const weightLabel = 'nestor.dev/weight';
const MAX_WEIGHT = 1_000_000;

/** Each failed pod's event shows its team, and counting the waiting pods visits all of them. */
const STATUS_CACHE_MS = 250;

/** The state of the scheduler in one term of leadership. */
interface Term {
  readonly cache: ClusterCache;
  readonly nominations: Nominations;
  readonly queue: SchedulingQueue;
}

/** Dominant resource fairness between teams: gives the queue each team's share, and finds victims for a team that is below its share. */
@Injectable()
export class FairShares {
  private ledger = new TeamLedger();
  private term: Term | undefined;
  /** The UIDs of victims that are still on their nodes. */
  private readonly evicted = new Set<string>();
  private statuses: { readonly at: number; readonly teams: readonly TeamStatus[] } | undefined;
  private readonly recorder: ActionRecorder;

  constructor(
    @Inject(DEPENDENCIES) private readonly deps: ControllerDependencies,
    private readonly reporter: ShareReporter,
  ) {
    this.recorder = deps.actionRecorder('fair-shares');
    // So that it is synced before the first preemption.
    deps.informers.informer(resources.daemonSets);
  }

  /** Call it before the cache is filled. Resolves after the signal has aborted. */
  async follow(term: Term, signal: AbortSignal): Promise<void> {
    const { informers } = this.deps;
    [this.term, this.ledger, this.statuses] = [term, new TeamLedger(), undefined];
    this.evicted.clear();
    term.cache.onPodChange = term.nominations.onChange = (uid) => this.recount(uid, term);
    const cleanups = [
      informers.informer(resources.nodes).addHandler({
        onAdd: (node) => this.addCapacity(node, 1),
        onUpdate: (node, old) => {
          if (deepEqualSemantic(node.status?.allocatable, old.status?.allocatable)) return;
          this.addCapacity(old, -1);
          this.addCapacity(node, 1);
        },
        onDelete: (node) => this.addCapacity(node, -1),
      }),
      informers.informer(resources.namespaces).addHandler({
        onAdd: (namespace) => this.setMembership(namespace, term),
        onUpdate: (namespace, old) => {
          if (!deepEqualSemantic(membershipOf(namespace), membershipOf(old))) this.setMembership(namespace, term);
        },
        onDelete: ({ metadata }) => this.ledger.forget(metadata?.name ?? ''),
      }),
      informers.informer(resources.podDisruptionBudgets).addHandler({
        onUpdate: ({ status }, old) => {
          if ((status?.disruptionsAllowed ?? 0) > (old.status?.disruptionsAllowed ?? 0)) term.queue.retryAll();
        },
        onDelete: () => term.queue.retryAll(),
      }),
    ];
    await this.reporter.run(() => this.teams(), signal);
    for (const cleanup of cleanups) cleanup();
  }

  /** The pods of the namespace with the lowest share go first. */
  shareOf(namespace: string): number {
    return this.ledger.share(this.ledger.teamOf(namespace));
  }

  readonly findPreemption: FindFairPreemption = (pod, filters, nodes, nominated) => {
    const { informers, random } = this.deps;
    const isEvicted = (uid: string): boolean => this.evicted.has(uid);
    const budgets = new DisruptionBudgets({
      budgets: (namespace) => informers.informer(resources.podDisruptionBudgets).lister.list(namespace),
      pods: (namespace) => informers.informer(resources.pods).lister.list(namespace),
      isEvicted,
    });
    const daemonSetUid = (namespace: string, name: string): string | undefined => {
      const { metadata } = informers.informer(resources.daemonSets).lister.get(namespace, name) ?? {};
      return metadata?.deletionTimestamp === undefined ? metadata?.uid : undefined;
    };
    const context = { ledger: this.ledger, budgets, isEvicted, daemonSetUid, random };
    return new FairPreemption(pod, filters, context).find(nodes, nominated);
  };

  /**
   * Stops counting the victims at once, so that the next pod does not take more from their team than its share allows.
   * @param evict resolves with false if a victim may still run
   */
  async whileEvicting({ victims, forTeam }: Preemption, evict: () => Promise<boolean>): Promise<boolean> {
    const { term } = this;
    const mark = (isEvicted: boolean): void => {
      if (term === undefined || term !== this.term) return;
      for (const { uid } of victims) {
        if (isEvicted) this.evicted.add(uid);
        else this.evicted.delete(uid);
        this.recount(uid, term);
      }
    };
    mark(true);
    const hasSucceeded = await evict();
    if (!hasSucceeded) mark(false);
    else if (forTeam !== undefined) this.reporter.countVictims(victims.length);
    return hasSucceeded;
  }

  /** A sentence about the pod's team, if it has a status yet. */
  describe({ namespace }: PodInfo): string | undefined {
    const { name } = this.ledger.teamOf(namespace);
    const find = (): TeamStatus | undefined => this.teams().find((team) => team.name === name);
    if (!find()?.pendingPods) this.statuses = undefined;
    const status = find();
    return status && describeTeam(status);
  }

  private teams(): readonly TeamStatus[] {
    const now = this.deps.clock.monotonic();
    if (this.statuses === undefined || now - this.statuses.at >= STATUS_CACHE_MS)
      this.statuses = { at: now, teams: teamStatuses(this.ledger, this.term?.queue.waitingByNamespace() ?? new Map()) };
    return this.statuses.teams;
  }

  /** A pod counts from its nomination or assumed binding until it is evicted or deleted. */
  private recount(uid: string, { cache, nominations }: Term): void {
    const placed = cache.pod(uid)?.info;
    if (placed === undefined) this.evicted.delete(uid);
    const isLeaving = placed?.isTerminating === true || this.evicted.has(uid);
    this.ledger.setPod(uid, isLeaving ? undefined : (placed ?? nominations.pod(uid)));
  }

  private addCapacity(node: DeepReadonly<Node>, sign: 1 | -1): void {
    const { allocatable, allocatablePods } = new NodeInfo('', node);
    this.ledger.addCapacity(allocatable, allocatablePods, sign);
  }

  private setMembership(namespace: DeepReadonly<Namespace>, { queue }: Term): void {
    const name = namespace.metadata?.name ?? '';
    const { problem: note, ...membership } = membershipOf(namespace);
    const hasDefaults = membership.team === name && membership.weight === undefined;
    if (this.ledger.setMembership(name, hasDefaults ? undefined : membership)) queue.retryAll();
    if (note !== undefined)
      this.recorder.record({ regarding: namespace, type: 'Warning', reason: 'InvalidTeam', action: 'Sharing', note });
  }
}

/** Reads the labels of a namespace. `problem` is for its administrator. */
function membershipOf({ metadata }: DeepReadonly<Namespace>): Membership & { readonly problem?: string } {
  const team = metadata?.labels?.[teamLabel] || (metadata?.name ?? '');
  const misplaced = [teamLabel, weightLabel].find((key) => metadata?.annotations?.[key] !== undefined);
  const problem = misplaced && `${misplaced} has no effect as an annotation; make it a label`;
  const text = metadata?.labels?.[weightLabel];
  if (text === undefined) return { team, weight: undefined, problem };
  const weight = /^\d+(\.\d+)?$/.test(text) ? Number(text) : 0;
  if (weight > 0 && weight <= MAX_WEIGHT) return { team, weight, problem };
  return {
    team,
    weight: undefined,
    problem: `the label ${weightLabel} is ${JSON.stringify(text)}, and is ignored; it must be a number above 0, up to ${MAX_WEIGHT}`,
  };
}
