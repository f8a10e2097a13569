import { type Pod, resources } from '#api';
import { ApiError, type DeepReadonly, objectKey } from '#machinery';
import { type ObjectClient } from './object-client';

export async function cordon(client: ObjectClient, name: string, unschedulable: boolean): Promise<void> {
  await client.patch(resources.nodes, { namespace: '', name }, 'merge', { spec: { unschedulable } });
}

/** Evicts this pod, and never a successor with its name. @returns the API's refusal, which has the code 429 for a disruption budget */
export async function evict(
  client: ObjectClient,
  pod: DeepReadonly<Pod>,
  isDryRun = false,
): Promise<ApiError | undefined> {
  const deleteOptions = { preconditions: { uid: pod.metadata?.uid }, dryRun: isDryRun ? ['All'] : [] };
  const body = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: objectKey(pod), deleteOptions };
  try {
    await client.createSubresource(resources.pods, objectKey(pod), 'eviction', body);
    return undefined;
  } catch (error) {
    if (error instanceof ApiError) return error;
    throw error;
  }
}
