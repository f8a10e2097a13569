import { readKnownServers, type ServerAddress, storeAddressOf, toUserError } from '#cluster';
import { delay, scaleTimeout, systemClock, UserError } from '#machinery';
import { holdHostMutex } from '#process';
import { connectStore, type KeyValueStore, StoreError } from '#store';
import { silentLogger } from '#telemetry';
import { type LocalServer } from './local-server';

const TTL_SECONDS = scaleTimeout(30);
const RENEW_MS = 3_000;

/** Another process has the lock. */
export class LockHeldError extends UserError {}

/** Has the cluster's ID, so that a restored cluster inherits neither locks nor state. */
export function storeKeyOf({ cluster }: LocalServer, name: string): string {
  return `/nestor/${cluster.name}/${name}`;
}

/** The name of the server that holds the lock for an activity. */
export async function lockHolder(
  store: KeyValueStore,
  server: LocalServer,
  activity: string,
): Promise<string | undefined> {
  const [held] = (await store.range({ key: storeKeyOf(server, `locks/${activity}`) })).kvs;
  return held && Buffer.from(held.value).toString();
}

/** The caller closes the connection. */
export function connectToMembers(
  { directory }: LocalServer,
  members: readonly ServerAddress[],
): Promise<KeyValueStore> {
  const address = storeAddressOf(directory, members);
  return connectStore({ ...address, clock: systemClock, random: Math.random, logger: silentLogger() });
}

/**
 * Runs `work` unless the same activity runs anywhere in the cluster. The lock of a killed process expires after `TTL_SECONDS`, and its own
 * server takes it over at once.
 * @param work its signal aborts if the lock is lost
 * @throws LockHeldError
 */
export async function withClusterLock<T>(
  server: LocalServer,
  activity: string,
  work: (store: KeyValueStore, lost: AbortSignal) => Promise<T>,
): Promise<T> {
  const { directory, self } = server;
  const key = storeKeyOf(server, `locks/${activity}`);
  const store = await connectToMembers(server, readKnownServers(directory, self));
  const ended = new AbortController();
  const mutex = await holdHostMutex(key);
  try {
    const { id: lease } = await store.leaseGrant(TTL_SECONDS).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
      throw new UserError(
        `nothing was done, because the store is not available (${error.message}); see nestor status`,
        { cause: error },
      );
    });
    const value = Buffer.from(self.name);
    const [held] = (await store.range({ key })).kvs;
    const isAbandoned = held !== undefined && value.equals(held.value);
    const { succeeded } =
      mutex === undefined
        ? { succeeded: false }
        : await store.txn({
            compare: [{ key, target: 'mod', result: 'equal', operand: isAbandoned ? held.modRevision : 0 }],
            success: [{ type: 'put', request: { key, value, lease } }],
          });
    if (!succeeded) {
      const holder = (await lockHolder(store, server, activity)) ?? 'a server';
      // A change of settings takes the lock of upgrades.
      const rival = activity === 'upgrade' ? 'upgrade or change of settings' : activity;
      throw new LockHeldError(`another ${rival} is running on ${holder}; try again when it has ended`);
    }
    renew(store, lease, ended.signal).catch((cause: unknown) =>
      ended.abort(new UserError(`the ${activity} has lost its lock in the store; see nestor status`, { cause })),
    );
    // A lease that cannot be revoked expires.
    return await work(store, ended.signal).finally(() => store.leaseRevoke(lease).catch(() => undefined));
  } catch (error) {
    throw toUserError(error);
  } finally {
    ended.abort();
    await mutex?.release();
    await store.close();
  }
}

/** Rejects when the lease is gone, or `signal` aborts. Leases do not expire while the store is unavailable. */
async function renew(store: KeyValueStore, lease: bigint, signal: AbortSignal): Promise<never> {
  for (;;) {
    await delay(systemClock, RENEW_MS, signal);
    const ttl = await store.leaseKeepAlive(lease).catch((error: unknown) => {
      if (!(error instanceof StoreError && error.code === 'unavailable')) throw error;
    });
    if (ttl === 0) throw new Error('the lease has expired');
  }
}
