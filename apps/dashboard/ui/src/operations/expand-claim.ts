import type { CoreEvent, PersistentVolumeClaim } from '#api';
import { type KubernetesClient, patchTypes, sleep } from '../kubernetes';
import { parseQuantity } from '../quantity';

export type Expansion = { state: 'done' } | { state: 'failed'; message: string } | { state: 'pending' };

const POLL_MS = 500;
/** A replicated volume grows within a few seconds, if its machine is up. */
const LIMIT_MS = 20_000;

/**
 * Asks for a new size, and waits for the result. The API accepts any size, and only an event tells that there is no room for it.
 * @param claim `namespace/name`
 */
export async function expandClaim(
  client: Pick<KubernetesClient, 'request' | 'environment'>,
  claim: string,
  size: string,
): Promise<Expansion> {
  const { clock } = client.environment;
  const [namespace, name] = claim.split('/');
  const path = `/api/v1/namespaces/${namespace}/persistentvolumeclaims/${name}`;
  const before = await client.request<PersistentVolumeClaim>('GET', path);
  const query = { fieldSelector: `involvedObject.uid=${before.metadata?.uid},reason=VolumeResizeFailed` };
  const listFailures = async (): Promise<CoreEvent[]> =>
    (await client.request<{ items: CoreEvent[] }>('GET', `/api/v1/namespaces/${namespace}/events`, { query })).items;
  const bytes = parseQuantity(size) ?? 0;
  // Earlier failures concern another size, unless the user asks for the same one again.
  const isRepeated = parseQuantity(before.spec?.resources?.requests?.['storage'] ?? '') === bytes;
  const earlier = new Set(isRepeated ? [] : (await listFailures()).map(({ metadata }) => metadata.resourceVersion));
  const body = { spec: { resources: { requests: { storage: size } } } };
  await client.request('PATCH', path, { body, contentType: patchTypes.merge });
  const deadline = clock.now() + LIMIT_MS;
  while (clock.now() < deadline) {
    await sleep(clock, POLL_MS, new AbortController().signal);
    const { status } = await client.request<PersistentVolumeClaim>('GET', path);
    if ((parseQuantity(status?.capacity?.['storage'] ?? '') ?? 0) >= bytes) return { state: 'done' };
    const failure = (await listFailures()).findLast(({ metadata }) => !earlier.has(metadata.resourceVersion));
    if (failure !== undefined) return { state: 'failed', message: failure.message ?? '' };
  }
  return { state: 'pending' };
}
