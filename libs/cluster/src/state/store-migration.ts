import { countOf, systemClock } from '#machinery';
import { type Plan, type Refusal, refuse } from '#plans';
import { connectStore, type KeyValueStore, migrateStore } from '#store';
import { silentLogger } from '#telemetry';
import { type StoreAddress, toUserError } from './store-connection';

interface StoreCopyFacts {
  readonly source: StoreAddress;
  readonly target: StoreAddress;
  /** How many keys the target has already. */
  readonly targetKeys: number;
  readonly overwrite: boolean;
}

export function planStoreCopy({ source, target, targetKeys, overwrite }: StoreCopyFacts): Plan | Refusal {
  const lines = [`This copies all keys of ${source.endpoints.join(',')} to ${target.endpoints.join(',')}.`];
  const plan = { kind: 'migrate-store', lines, keeps: ['the source'] };
  if (targetKeys === 0) return plan;
  const keys = countOf(targetKeys, 'key');
  if (!overwrite) return refuse('target-has-keys', `the target has ${keys} already; to replace them, add --overwrite`);
  const deletes = [{ what: `of the target's ${keys}, each one that the source has too` }];
  return { ...plan, deletes, question: 'Overwrite these keys?' };
}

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
