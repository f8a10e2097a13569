import { type Resource } from '#api';
import { metricsIn, type Registry } from '#telemetry';

/**
 * Upstream's metric `<kind>_controller_stale_sync_skips_total` (KEP-5647).
 * @returns a function to call when a pass is skipped because the cache of a resource does not show the controller's own writes yet
 */
export function staleSyncSkips(
  registry: Registry,
  kind: string,
): (resource: Pick<Resource<unknown>, 'group' | 'plural'>) => void {
  const name = `${kind.toLowerCase()}_controller_stale_sync_skips_total`;
  const help = `${kind} syncs skipped due to a stale cache`;
  const skips = metricsIn(registry).counter(name, help, ['group', 'resource']);
  return ({ group, plural }) => skips.inc({ group, resource: plural });
}
