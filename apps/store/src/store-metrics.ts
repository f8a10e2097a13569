import { type KeyValueStore, type LocalStore, type StoreStatus } from '#store';
import { metricsIn, type Registry } from '#telemetry';
import { API_VERSION, CLUSTER_VERSION } from './maintenance-service';

/** Gauges that read the store's status at each scrape. */
const gauges: readonly {
  readonly name: string;
  readonly help: string;
  readonly of: (status: StoreStatus) => number;
}[] = [
  {
    name: 'etcd_server_is_leader',
    help: 'Whether this member is the leader.',
    of: ({ leader, memberId }) => Number(leader === undefined || leader === memberId),
  },
  {
    name: 'etcd_server_is_learner',
    help: 'Whether this member is a learner.',
    of: ({ isLearner }) => Number(isLearner ?? false),
  },
  {
    name: 'etcd_server_proposals_committed_total',
    help: 'Committed log entries.',
    of: ({ raftIndex, appliedIndex }) => raftIndex ?? appliedIndex,
  },
  {
    name: 'etcd_server_proposals_applied_total',
    help: 'Applied log entries.',
    of: ({ appliedIndex }) => appliedIndex,
  },
  { name: 'etcd_mvcc_db_total_size_in_bytes', help: 'Bytes of keys and values held.', of: ({ size }) => size },
  {
    name: 'etcd_mvcc_db_total_size_in_use_in_bytes',
    help: 'Same as etcd_mvcc_db_total_size_in_bytes: no space is kept free.',
    of: ({ size }) => size,
  },
  { name: 'etcd_debugging_mvcc_current_revision', help: 'The newest revision.', of: ({ revision }) => revision },
  {
    name: 'etcd_debugging_mvcc_compact_revision',
    help: 'The revision of the last compaction.',
    of: ({ compactRevision = 0 }) => compactRevision,
  },
];

/** Versions of etcd's API, not of this project. */
const versions = [
  ['etcd_server_version', 'server_version', API_VERSION, 'The version of this member.'],
  ['etcd_cluster_version', 'cluster_version', CLUSTER_VERSION, 'The version that all members support.'],
] as const;

export function registerStoreMetrics(registry: Registry, store: KeyValueStore & Partial<LocalStore>): void {
  const { gauge, scraped } = metricsIn(registry);
  for (const { name, help, of } of gauges) {
    scraped(name, help, [], async (metric) => {
      const status = await statusOf(store);
      if (status !== undefined) metric.set(of(status));
    });
  }
  scraped('etcd_server_has_leader', 'Whether there is a leader.', [], async (metric) => {
    const status = await statusOf(store);
    metric.set(status === undefined || status.leader === 0n ? 0 : 1);
  });
  for (const [name, label, version, help] of versions) {
    gauge(name, help, [label]).set({ [label]: version }, 1);
  }
  scraped('etcd_server_id', 'This member.', ['server_id'], async (metric) => {
    const status = await statusOf(store);
    if (status !== undefined) metric.set({ server_id: status.memberId.toString(16) }, 1);
  });
  const { administration } = store;
  if (administration === undefined) return;
  const quota = gauge('etcd_server_quota_backend_bytes', 'Bytes of keys and values at which writes are refused.');
  quota.set(administration.quotaBytes);
}

/** @returns undefined if the store has stopped: a scrape must not fail then */
function statusOf(store: KeyValueStore): Promise<StoreStatus | undefined> {
  return store.status().catch(() => undefined);
}
