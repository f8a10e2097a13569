import { type Invariant } from './world/kernel';
import { type SourceEdit } from './world/modules';

export interface Mistake extends SourceEdit {
  /** A run with this mistake must violate one of these invariants. */
  readonly breaks: readonly Invariant[];
}

/** Each changes one expression while the module loads. If the source has changed, plant the same mistake in its new form. */
export const mistakes: Readonly<Record<string, Mistake>> = {
  // Raft's leader commits an entry that only it has.
  'commit-without-majority': {
    file: 'libs/raft/src/quorum.ts',
    right: 'values[Math.floor(values.length / 2)]',
    wrong: 'values[Math.floor(values.length / 2) - 1]',
    breaks: ['members-agree', 'linearizable', 'no-crash'],
  },
  // The store acknowledges writes that are only in the page cache.
  'log-not-synced': {
    file: 'libs/store/src/wal/wal.ts',
    right: "'create' : 'write', true)",
    wrong: "'create' : 'write')",
    breaks: ['members-agree', 'linearizable', 'no-crash'],
  },
  // A follower serves a read before it has applied the read index.
  'read-before-apply': {
    file: 'libs/store/src/replication/reads.ts',
    right: 'this.confirmed.push({ index,',
    wrong: 'this.confirmed.push({ index: appliedIndex,',
    breaks: ['linearizable'],
  },
  // A gateway trusts its cache that a Service's address is free.
  'address-not-reserved': {
    file: 'apps/gateway/src/storage/allocation/service-allocator.ts',
    right: "compare.push({ key, target: 'create', result: 'equal', operand: 0 });",
    wrong: '',
    breaks: ['unique-addresses'],
  },
  // Each gateway lists itself first in the endpoints of default/kubernetes.
  'gateways-fight': {
    file: 'apps/gateway/src/lifecycle/bootstrap/live-gateways.ts',
    right: 'a.address < b.address',
    wrong: 'a.address === this.own?.address',
    breaks: ['falls-quiet'],
  },
  // A gateway accepts the writes of a former leader.
  'fence-ignored': {
    file: 'apps/gateway/src/storage/fence-guard.ts',
    right: 'lease === undefined || !this.isCurrent(lease)',
    wrong: 'lease === undefined',
    breaks: ['one-leader'],
  },
  // A gateway does not let clients subscribe to the heartbeats of an idle cluster.
  'subject-not-granted': {
    file: 'apps/gateway/src/api/non-resource/bus-credentials.ts',
    right: 'idleSubject, ...new Set(streams)',
    wrong: '...new Set(streams)',
    breaks: ['bus-permissions'],
  },
  // An informer that lists again after a compaction keeps deleted objects.
  'relist-keeps-deleted': {
    file: 'libs/controller/src/object-cache.ts',
    right: '!keys.has(key)',
    wrong: 'false',
    breaks: ['caches-agree'],
  },
  // A controller forgets an object whose reconciling has failed.
  'failure-not-retried': {
    file: 'libs/controller/src/run-reconciler.ts',
    right: 'queue.addRateLimited(key);',
    wrong: 'if (isStale) queue.addRateLimited(key);',
    breaks: ['converges'],
  },
  // A Job counts a pod whose finalizer it could not remove.
  'job-counts-early': {
    file: 'apps/job-controller/src/job-view.ts',
    right: 'succeeded.filter((uid) => tracked.has(uid))',
    wrong: '[]',
    breaks: ['jobs-count-once'],
  },
  // The node controller deletes the pods of a silent node without waiting for their end.
  'eviction-by-force': {
    file: 'apps/node-controller/src/taint-eviction/taint-eviction.reconciler.ts',
    right: '{ preconditions: { uid: pod.metadata.uid } }',
    wrong: '{ gracePeriodSeconds: 0 }',
    breaks: ['one-pod-per-identity'],
  },
};
