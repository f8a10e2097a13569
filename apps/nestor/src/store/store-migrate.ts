import {
  copyStore,
  countStoreKeys,
  findStore,
  planStoreCopy,
  readTls,
  type StoreAddress,
  type StoreConnectionOptions,
} from '#cluster';
import { UserError } from '#machinery';
import { type PlanFlags, runPlan } from '#plans';
import { terminalDialog } from '#terminal';

interface MigrateCommandOptions extends StoreConnectionOptions, PlanFlags {
  readonly to: readonly string[];
  readonly toCaFile?: string;
  readonly toCertFile?: string;
  readonly toKeyFile?: string;
  readonly overwrite: boolean;
}

/** `nestor store migrate`. */
export async function migrate(options: MigrateCommandOptions): Promise<void> {
  const source = await findStore(options);
  const endpoints = options.to.map(endpointsOf);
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
  const migration = await runPlan(terminalDialog, options, {
    collect: () => countStoreKeys(target),
    plan: (targetKeys) => planStoreCopy({ source, target, targetKeys, overwrite: options.overwrite }),
    apply: (_, targetKeys) => copyStore(source, target, { mayHaveKeys: targetKeys > 0, say: console.error }),
    isQuiet: true,
  });
  if (migration === undefined) return;
  const { keys, leased, fromRevision, toRevision } = migration;
  console.log(`Moved ${keys} keys: the source is at revision ${fromRevision}, the target at ${toRevision}.`);
  if (leased > 0) console.log(`${leased} of them had a lease. In the target they have none, and do not expire.`);
  console.log(`Start the gateways with STORE_ENDPOINTS=${endpoints.join(',')}`);
}

/** Accepts `etcd://` as an alias of `http://`. Servers with TLS need `https://`. */
function endpointsOf(url: string): string {
  return url.replace(/^etcd:/, 'http:');
}
