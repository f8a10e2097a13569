import { type ObjectClient, type RawCall } from '#client';
import {
  errorMessage,
  hasReason,
  ignoring,
  type KubernetesObject,
  pollUntil,
  systemClock,
  UserError,
} from '#machinery';
import { CLAIMS, isBoundClaim, NAMESPACES } from './object-rules';
import { describeObject, type Step } from './plan';

/** Marks an object until it has its owners and field managers again, so that the next run completes it after an interruption. */
const unfinishedLabel = 'backup.nestor.dev/unfinished';
/** A ResourceQuota counts a replaced claim for a moment longer. */
const QUOTA_WAIT = { timeoutMs: 10_000, intervalMs: 200 };

/**
 * Creates and replaces the objects. Goes on after one that the API refuses, unless it is a Namespace or a claim that had a volume: workloads would then
 * start with empty volumes.
 * @returns a message for each refused object
 */
export async function writeObjects(
  client: ObjectClient,
  steps: readonly Step[],
  signal?: AbortSignal,
): Promise<string[]> {
  const failures: string[] = [];
  /** The objects in the cluster, by their UIDs in the backup. */
  const restored = new Map<string | undefined, KubernetesObject | undefined>();
  for (const step of steps) {
    signal?.throwIfAborted();
    try {
      restored.set(step.saved.object.metadata?.uid, await write(client, step));
    } catch (error) {
      const isEssential = step.saved.resource === NAMESPACES || isBoundClaim(step.saved);
      if (isEssential || hasReason(error, 'ServiceUnavailable')) throw error;
      failures.push(`${describeObject(step)}: ${errorMessage(error)}`);
    }
  }
  for (const step of steps) {
    signal?.throwIfAborted();
    const { uid, ownerReferences = [], managedFields } = step.saved.object.metadata ?? {};
    if (restored.get(uid)?.metadata?.labels?.[unfinishedLabel] === undefined) continue;
    // The garbage collector would delete an object whose owner is missing, so such references are dropped.
    const owners = ownerReferences
      .map((owner) => ({ ...owner, uid: restored.get(owner.uid)?.metadata?.uid }))
      .filter((owner) => owner.uid !== undefined);
    const metadata = {
      labels: { [unfinishedLabel]: null },
      managedFields,
      ownerReferences: owners.length > 0 ? owners : undefined,
    };
    await client
      .raw({ method: 'PATCH', path: objectPath(step), contentType: 'application/merge-patch+json', body: { metadata } })
      .catch((error: unknown) => {
        // A Deployment may already have pruned its history.
        if (!hasReason(error, 'NotFound')) failures.push(`${describeObject(step)}: ${errorMessage(error)}`);
      });
  }
  return failures;
}

function objectPath({ collection, manifest }: Step): string {
  return `${collection}/${encodeURIComponent(manifest.metadata?.name ?? '')}`;
}

async function write(client: ObjectClient, step: Step): Promise<KubernetesObject | undefined> {
  const { action, manifest, saved } = step;
  if (action !== 'create' && action !== 'replace') return step.existing;
  const send = (method: RawCall['method'], path: string, body?: object): Promise<KubernetesObject> =>
    client.raw({ method, path, body }) as Promise<KubernetesObject>;
  const metadata = { ...manifest.metadata, labels: { ...manifest.metadata?.labels, [unfinishedLabel]: 'true' } };
  if (action === 'create') {
    try {
      const create = (): Promise<KubernetesObject> => send('POST', step.collection, { ...manifest, metadata });
      const claim =
        isBoundClaim(saved) && (await pollUntil(systemClock, QUOTA_WAIT, () => ignoring(create(), 'Forbidden')));
      return claim || (await create());
    } catch (error) {
      if (!hasReason(error, 'AlreadyExists')) throw error;
      // A StatefulSet creates a missing claim again at once. The restored volume is reserved for it.
      if (saved.resource === CLAIMS) return undefined;
      // A new namespace gets a default ServiceAccount, which lacks the saved one's image pull secrets.
      if (saved.resource !== 'core/serviceaccounts' || metadata.name !== 'default') throw error;
    }
  }
  for (let attempt = 1; ; attempt++) {
    const { uid, resourceVersion, finalizers, ownerReferences } = (await send('GET', objectPath(step))).metadata ?? {};
    if (action === 'replace' && step.existing !== undefined && uid !== step.existing.metadata?.uid)
      throw new UserError('it has been created anew since the plan, so it was not replaced');
    try {
      return await send('PUT', objectPath(step), {
        ...manifest,
        metadata: { ...metadata, resourceVersion, finalizers, ownerReferences },
      });
    } catch (error) {
      if (!hasReason(error, 'Conflict') || attempt === 5) throw error;
    }
  }
}
