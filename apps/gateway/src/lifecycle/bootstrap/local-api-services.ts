import { type APIService, defaultApiServices, resources } from '#api';
import { type DeepReadonly, jsonEquals } from '#machinery';
import { type Logger } from '#telemetry';
import { type ResourceTable } from '../../core/resources/resource-table';
import { type Bootstrap } from './bootstrap';

const managedLabel = 'kube-aggregator.kubernetes.io/automanaged';

/** Creates the APIServices of the built-in group versions, and resets changed ones, as upstream does at each start. */
export async function ensureLocalApiServices(bootstrap: Bootstrap, table: ResourceTable): Promise<void> {
  const wanted = defaultApiServices(table.definitions);
  const names = new Set(wanted.map(({ metadata }) => metadata?.name));
  const { cache } = table.require(resources.apiServices);
  const obsolete = [...cache.range(cache.prefix)]
    .map(({ object }) => object as DeepReadonly<APIService>)
    .filter((service) => isManaged(service) && !names.has(service.metadata?.name));
  await Promise.all([
    bootstrap.ensureAll(resources.apiServices, wanted, reconcile),
    ...obsolete.map(({ metadata }) => bootstrap.remove(resources.apiServices, '', metadata?.name ?? '')),
  ]);
}

/** Creates and removes the APIServices of custom resources when their CRDs change. @returns ends it */
export function keepLocalApiServices(bootstrap: Bootstrap, table: ResourceTable, logger: Logger): () => void {
  let running: Promise<void> = Promise.resolve();
  const ensure = (): void => {
    running = running
      .then(() => ensureLocalApiServices(bootstrap, table))
      .catch((error: unknown) => logger.warn({ err: error }, 'cannot write the APIServices of custom resources'));
  };
  return table.onChange(ensure);
}

function reconcile(existing: DeepReadonly<APIService>, { spec }: APIService): APIService | undefined {
  if (!isManaged(existing) || jsonEquals(existing.spec, spec)) return undefined;
  return { ...(structuredClone(existing) as APIService), ...(spec && { spec }) };
}

function isManaged({ metadata }: DeepReadonly<APIService>): boolean {
  return ['onstart', 'true'].includes(metadata?.labels?.[managedLabel] ?? '');
}
