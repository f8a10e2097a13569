import crypto from 'node:crypto';
import { Registry } from '#telemetry';
import { type LocalStore } from './administration';
import { type DiskStoreOptions } from './disk-store';
import { createMemberMetrics } from './member-metrics';
import { ReplicatedStore } from './replicated-store';
import { LeaderRequests } from './replication/leader-requests';
import { LogWindow } from './replication/log-window';
import { Replicator } from './replication/replicator';
import { StateMachine } from './state-machine';
import { MemoryJournal } from './wal/journal';

export type MemoryStoreOptions = Pick<
  DiskStoreOptions,
  'clock' | 'logger' | 'metrics' | 'maxRequestBytes' | 'quotaBytes'
>;

const MEMBER_ID = 1n;

/** The same state machine without a disk: for tests and for clusters whose state need not survive a restart. */
export function createMemoryStore(options: MemoryStoreOptions): LocalStore {
  const { clock, logger, maxRequestBytes, quotaBytes } = options;
  const metrics = createMemberMetrics(options.metrics ?? new Registry());
  const machine = new StateMachine();
  machine.membership.founder = MEMBER_ID;
  const log = new LogWindow(
    { index: 0, term: 0 },
    () => machine.membership.confState,
    () => undefined,
  );
  const journal = new MemoryJournal();
  const memberId = MEMBER_ID;
  const replicator = new Replicator({
    clock,
    logger,
    metrics,
    machine,
    log,
    journal,
    memberId,
    random: Math.random,
    maxRequestBytes,
  });
  const store = new ReplicatedStore({
    clock,
    logger,
    metrics,
    replicator,
    requests: new LeaderRequests(clock, replicator, undefined),
    machine,
    identity: { clusterId: 1n, memberId },
    newLeaseId: randomLeaseId,
    isAlone: true,
    quotaBytes,
  });
  // Every request reports the failure itself.
  store.start().catch(() => undefined);
  return store;
}

/** 63 bits, so that the id is positive, like etcd's. */
export function randomLeaseId(): bigint {
  return BigInt.asUintN(63, crypto.randomBytes(8).readBigUInt64LE());
}
