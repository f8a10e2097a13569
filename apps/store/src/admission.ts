import { Inject, Injectable } from '@nestjs/common';
import { type etcdserverpb, kvService, maintenanceService } from '#protocols/etcd';
import { type MemberState, StoreError } from '#store';
import { DEPENDENCIES, type StoreServerDependencies } from './config';
import { LeaderMonitor, noLeader } from './leader-monitor';

/** Methods that a learner serves, besides serializable ranges. */
const LEARNER_METHODS: ReadonlySet<string> = new Set([
  maintenanceService.status.path,
  maintenanceService.snapshot.path,
]);

/**
 * Rejects requests because of this member's state in the cluster, as etcd's interceptors do: on a learner, or without a leader.
 */
@Injectable()
export class Admission {
  private readonly memberState: () => MemberState;
  private readonly leaders: LeaderMonitor;

  constructor(@Inject(DEPENDENCIES) { clock, store }: StoreServerDependencies) {
    // A remote store has no state in a cluster, so nothing is rejected.
    this.memberState = () => store.administration?.memberState ?? { hasLeader: true, isLearner: false };
    this.leaders = new LeaderMonitor(clock, () => this.memberState().hasLeader);
  }

  /** @param requiresLeader whether the client sent the `hasleader` metadata */
  refusal(path: string, request: unknown, requiresLeader: boolean): StoreError | undefined {
    const { hasLeader, isLearner } = this.memberState();
    if (isLearner && !LEARNER_METHODS.has(path) && !isSerializableRange(path, request)) {
      return new StoreError('unavailable', 'etcdserver: rpc not supported for learner');
    }
    return requiresLeader && !hasLeader ? noLeader() : undefined;
  }

  /**
   * Ends a stream that requires a leader when the cluster has lost its leader.
   * @returns a function to call when the stream has ended
   */
  monitorStream(end: (error: StoreError) => void): () => void {
    return this.leaders.add(end);
  }
}

function isSerializableRange(path: string, request: unknown): boolean {
  return path === kvService.range.path && (request as etcdserverpb.RangeRequest).serializable;
}
