import { systemClock } from '#machinery';
import { connectStore, type KeyValueStore, migrateStore } from '#store';
import { silentLogger } from '#telemetry';
import { type StoreAddress, toUserError } from './store-connection';

/** Copies all keys to another store or an etcd cluster. Nothing may write to the source meanwhile. */
export async function copyStore(
  source: StoreAddress,
  target: StoreAddress,
  options: { readonly mayHaveKeys: boolean; readonly say: (line: string) => void },
): ReturnType<typeof migrateStore> {
  const stores: KeyValueStore[] = [];
  try {
    const from = await connect(source);
    stores.push(from);
    const to = await connect(target);
    stores.push(to);
    return await migrateStore({ ...options, from, to, clock: systemClock });
  } catch (error) {
    throw toUserError(error);
  } finally {
    for (const store of stores) await store.close();
  }
}

export async function countStoreKeys(address: StoreAddress): Promise<number> {
  let store: KeyValueStore | undefined;
  try {
    store = await connect(address);
    return (await store.range({ key: '\0', rangeEnd: '\0', countOnly: true })).count;
  } catch (error) {
    throw toUserError(error);
  } finally {
    await store?.close();
  }
}

function connect({ endpoints, tls }: StoreAddress): Promise<KeyValueStore> {
  return connectStore({
    endpoints,
    ...(tls === undefined ? {} : { tls }),
    clock: systemClock,
    random: Math.random,
    logger: silentLogger(),
    requestTimeoutMs: 15_000,
  });
}
