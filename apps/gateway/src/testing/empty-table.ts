import { createMemoryStore } from '#store';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { CacheFeed } from '../core/cache/cache-feed';
import { ResourceTable } from '../core/resources/resource-table';

/** The built-in resources with caches that no store feeds. Tests put objects into them. */
export function emptyTable(): ResourceTable {
  const store = createMemoryStore({ clock: new FakeClock(), logger: silentLogger() });
  return new ResourceTable(new CacheFeed(store, new FakeClock(), silentLogger()));
}
