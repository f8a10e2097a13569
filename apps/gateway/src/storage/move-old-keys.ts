import { type KeyValueStore } from '#store';
import { type ResourceTable } from '../core/resources/resource-table';
import { guard } from './object-storage';

const NOT_ASCII = /[^\0-\x7f]/;

/**
 * Moves objects with Latin-1 letters in their names to keys in UTF-8. Older versions encoded such names in Latin-1.
 * Only roles, bindings and Events can have such names. Events are not moved, because they expire.
 */
export async function moveOldKeys(store: KeyValueStore, table: ResourceTable): Promise<void> {
  for (const resource of table.all) {
    if (resource.strategy.isTransient === true) continue;
    const objects = [...resource.cache.range(resource.cache.prefix)].filter(({ key }) => NOT_ASCII.test(key));
    for (const { key, object, value, revision } of objects) {
      const { namespace = '', name = '' } = object.metadata ?? {};
      const next = resource.key(namespace, name);
      if (next === key) continue;
      await guard(
        store.txn({
          compare: [
            { key, target: 'mod', result: 'equal', operand: revision },
            { key: next, target: 'mod', result: 'equal', operand: 0 },
          ],
          success: [
            { type: 'put', request: { key: next, value } },
            { type: 'delete', request: { key } },
          ],
        }),
      );
    }
  }
}
