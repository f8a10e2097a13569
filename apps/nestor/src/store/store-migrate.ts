import { findStore, readTls, type StoreAddress, type StoreConnectionOptions, toUserError } from '#cluster';
import { systemClock, UserError } from '#machinery';
import { connectStore, type KeyValueStore, migrateStore } from '#store';
import { silentLogger } from '#telemetry';

export interface MigrateCommandOptions extends StoreConnectionOptions {
  readonly to: readonly string[];
  readonly toCaFile?: string;
  readonly toCertFile?: string;
  readonly toKeyFile?: string;
  readonly overwrite: boolean;
}

/** Copies all keys to another store or an etcd cluster. Nothing may write to the source meanwhile. */
export async function migrate(options: MigrateCommandOptions): Promise<void> {
  const source = await findStore(options);
  const endpoints = options.to.flatMap(endpointsOf);
  const { toCaFile: caFile, toCertFile: certFile, toKeyFile: keyFile } = options;
  const files = {
    ...(caFile === undefined ? {} : { caFile }),
    ...(certFile === undefined ? {} : { certFile }),
    ...(keyFile === undefined ? {} : { keyFile }),
  };
  const target: StoreAddress = { endpoints, ...(await readTls(files, endpoints, '--to-')) };
  if (endpoints.some((endpoint) => source.endpoints.includes(endpoint))) {
    throw new UserError('--to names the source store; give another one');
  }
  const stores: KeyValueStore[] = [];
  const say = (line: string): void => console.error(line);
  try {
    const from = await connect(source);
    stores.push(from);
    const to = await connect(target);
    stores.push(to);
    const { keys, leased, fromRevision, toRevision } = await migrateStore({
      ...{ from, to, clock: systemClock, say },
      mayHaveKeys: options.overwrite,
    });
    console.log(`Moved ${keys} keys: the source is at revision ${fromRevision}, the target at ${toRevision}.`);
    if (leased > 0) console.log(`${leased} of them had a lease. In the target they have none, and do not expire.`);
    console.log(`Start the gateways with STORE_ENDPOINTS=${endpoints.join(',')}`);
  } catch (error) {
    throw toUserError(error);
  } finally {
    for (const store of stores) await store.close();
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

/** Accepts `etcd://` as an alias of `http://`. Servers with TLS need `https://`. */
function endpointsOf(url: string): string {
  return url.replace(/^etcd:/, 'http:');
}
