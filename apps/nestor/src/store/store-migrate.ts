import {
  copyStore,
  countStoreKeys,
  findStore,
  readTls,
  type StoreAddress,
  type StoreConnectionOptions,
} from '#cluster';
import { countOf, UserError } from '#machinery';
import { type Plan, type PlanFlags, type Refusal, refuse, runPlan } from '#plans';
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
  await runPlan(terminalDialog, options, {
    collect: () => countStoreKeys(target),
    plan: (targetKeys): Plan | Refusal => {
      const lines = [`This copies all keys of ${source.endpoints.join(',')} to ${endpoints.join(',')}.`];
      const plan = { kind: 'migrate-store', lines, keeps: ['the source'] };
      if (targetKeys === 0) return plan;
      if (!options.overwrite)
        return refuse('target-has-keys', `the target has ${targetKeys} keys already; to replace them, add --overwrite`);
      const what = `of the target's ${countOf(targetKeys, 'key')}, each one that the source has too`;
      return { ...plan, deletes: [{ what }], question: 'Overwrite these keys?' };
    },
    apply: (_, targetKeys) => copyAndReport(source, target, targetKeys > 0),
    isQuiet: true,
  });
}

async function copyAndReport(source: StoreAddress, target: StoreAddress, mayHaveKeys: boolean): Promise<void> {
  const { keys, leased, fromRevision, toRevision } = await copyStore(source, target, {
    mayHaveKeys,
    say: console.error,
  });
  console.log(`Moved ${keys} keys: the source is at revision ${fromRevision}, the target at ${toRevision}.`);
  if (leased > 0) console.log(`${leased} of them had a lease. In the target they have none, and do not expire.`);
  console.log(`Start the gateways with STORE_ENDPOINTS=${target.endpoints.join(',')}`);
}

/** Accepts `etcd://` as an alias of `http://`. Servers with TLS need `https://`. */
function endpointsOf(url: string): string {
  return url.replace(/^etcd:/, 'http:');
}
