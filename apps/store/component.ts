import { type Component } from '#process';
import { type DiskStoreOptions, type KeyValueStore } from '#store';
import { type RunningComponent } from '#telemetry';
import { watchQuotaAlarm } from './src/quota-alarm';
import { settings } from './src/settings';

export type StoreLimits = Pick<
  DiskStoreOptions,
  'quotaBytes' | 'maxRequestBytes' | 'snapshotEveryBytes' | 'segmentBytes'
>;

export interface StoreDependencies {
  /** Opens the store where this cluster keeps it. */
  readonly open: (limits: StoreLimits) => Promise<{ readonly store: KeyValueStore; close(): Promise<void> }>;
}

/** Bounds of a WAL segment. Recovery reads a whole segment into memory. */
const [MIN_SEGMENT_BYTES, MAX_SEGMENT_BYTES] = [32 * 1024, 16 * 1024 * 1024];

export const component: Component<
  typeof settings,
  StoreDependencies,
  RunningComponent & { readonly store: KeyValueStore }
> = {
  name: 'store',
  description: "keeps the cluster's state",
  runsIn: ['cluster', 'federation'],
  keys: {
    SERVING_CERT_FILE: 'tls.crt',
    SERVING_KEY_FILE: 'tls.key',
    CLIENT_CA_FILE: 'ca.crt',
    PEER_CERT_FILE: 'tls.crt',
    PEER_KEY_FILE: 'tls.key',
    PEER_CA_FILE: 'ca.crt',
  },
  settings,
  async create(values, { open }, { clock, logger }) {
    const { STORE_SNAPSHOT_BYTES: snapshotEveryBytes } = values;
    const opened = await open({
      quotaBytes: values.STORE_QUOTA_BYTES,
      maxRequestBytes: values.STORE_MAX_REQUEST_BYTES,
      snapshotEveryBytes,
      segmentBytes: Math.max(MIN_SEGMENT_BYTES, Math.min(MAX_SEGMENT_BYTES, Math.ceil(snapshotEveryBytes / 2))),
    });
    const alarmWatch = values.STORE_ENDS_QUOTA_ALARM ? watchQuotaAlarm(opened.store, clock, logger) : undefined;
    const stop = async (): Promise<void> => {
      await alarmWatch?.stop();
      await opened.close();
    };
    return { name: 'store', store: opened.store, stop };
  },
  async start(process) {
    const { createStoreServer, openMember, servingTls } = await import('./index.js');
    const { settings: values, clock, logger, metrics } = process;
    const open: StoreDependencies['open'] = async (limits) => {
      const store = await openMember(process, limits);
      return { store, close: () => store.close() };
    };
    const { store } = process.add(await this.create(values, { open }, process));
    const config = {
      ...values.LISTEN_ADDRESS,
      maxRequestBytes: values.STORE_MAX_REQUEST_BYTES,
      tls: servingTls(process),
    };
    process.add(await createStoreServer(config, { store, clock, logger, metrics }));
  },
};
