import { readKnownServers, type ServerAddress } from '#cluster';
import { scaleTimeout, systemClock, waitAtMost } from '#machinery';
import { StoreError } from '#store';
import { type LocalServer } from '../../machine/local-server';
import { connectToMembers, lockHolder, storeKeyOf } from '../../machine/store-lock';

/** A server that is silent for longer after its restart counts as lost. */
const EXPECTED_SECONDS = scaleTimeout(120);
const WRITE_MS = scaleTimeout(3_000);
const KEY = 'restarted-server';

/** A restart of the servers, one at a time, that an upgrade or a change of settings is carrying out. */
export interface RollingRestart {
  /** The server on which `nestor upgrade` or `nestor server config` is running. */
  readonly from: string;
  /** The server that was restarted last. Absent if no restart was announced within `EXPECTED_SECONDS`. */
  readonly server?: string;
}

/**
 * Records in the store that a server is about to restart, so that the status does not call it lost.
 * Errors of the store are ignored, because the restart may be what repairs a store that is full or down.
 */
export async function announceRestart(local: LocalServer, server: string): Promise<void> {
  const store = await connectToMembers(local, readKnownServers(local.directory, local.self));
  const write = async (): Promise<void> => {
    const { id: lease } = await store.leaseGrant(EXPECTED_SECONDS);
    await store.put({ key: storeKeyOf(local, KEY), value: Buffer.from(server), lease });
  };
  try {
    await waitAtMost(systemClock, WRITE_MS, write());
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
  } finally {
    await store.close();
  }
}

/** Undefined if no command restarts the servers. */
export async function readRollingRestart(
  local: LocalServer,
  members: readonly ServerAddress[],
): Promise<RollingRestart | undefined> {
  const store = await connectToMembers(local, members);
  try {
    const [from, { kvs }] = await Promise.all([
      lockHolder(store, local, 'upgrade'),
      store.range({ key: storeKeyOf(local, KEY) }),
    ]);
    return from === undefined ? undefined : { from, server: kvs[0] && Buffer.from(kvs[0].value).toString() };
  } finally {
    await store.close();
  }
}
