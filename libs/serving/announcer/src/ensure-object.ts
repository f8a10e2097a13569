import { type Resource } from '#api';
import { type ObjectClient } from '#client';
import { deepEqualSemantic } from '#controller';
import { hasReason, ignoring, type KubernetesObject } from '#machinery';

const attempts = 6;

/**
 * Creates an object, or updates the existing one if it differs from what `merge` returns. Concurrent writes of others are
 * merged.
 * @param merge gets a copy of the existing object
 */
export async function ensureObject<T extends KubernetesObject>(
  client: ObjectClient,
  resource: Resource<T>,
  wanted: T,
  merge: (is: T, wanted: T) => T,
): Promise<void> {
  const key = { namespace: wanted.metadata?.namespace ?? '', name: wanted.metadata?.name ?? '' };
  for (let attempt = 1; ; attempt++) {
    try {
      const is = (await client.get(resource, key)) as T;
      const next = merge(structuredClone(is), wanted);
      if (!deepEqualSemantic(is, next)) await client.update(resource, next as never);
      return;
    } catch (error) {
      if (attempt >= attempts || !hasReason(error, 'NotFound', 'Conflict', 'AlreadyExists')) throw error;
      if (hasReason(error, 'NotFound')) {
        if ((await ignoring(client.create(resource, wanted as never), 'AlreadyExists')) !== undefined) return;
      }
    }
  }
}
