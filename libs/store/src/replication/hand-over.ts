import { type Clock } from '#machinery';
import { type RaftStatus } from '#raft';
import { type Replicator } from './replicator';

/**
 * Transfers leadership before this member stops, as etcd does, so that clients need not wait for an election. Resolves
 * when another member leads, or after the time an election would take.
 */
export async function handOver(replicator: Replicator, clock: Clock): Promise<void> {
  const mayHandOver = replicator.isLeader && replicator.failure === undefined;
  const transferee = mayHandOver ? findTransferee(replicator.status()) : undefined;
  if (transferee === undefined) return;
  replicator.transferLeadership(transferee);
  const deadline = clock.monotonic() + replicator.electionMs;
  while (replicator.isLeader || replicator.leader === 0n) {
    const left = deadline - clock.monotonic();
    if (left <= 0 || replicator.failure !== undefined) return;
    await replicator.leaderChange(left);
  }
}

/** The active voter with the longest log. */
function findTransferee({ id: self, progress }: RaftStatus): bigint | undefined {
  const candidates = [...progress].filter(([id, { isActive, isLearner }]) => id !== self && isActive && !isLearner);
  return candidates.sort(([, a], [, b]) => b.match - a.match)[0]?.[0];
}
