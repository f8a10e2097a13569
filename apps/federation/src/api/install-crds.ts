import { type CustomResourceDefinition, customResources, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, ignoring, pollUntil } from '#machinery';

const pollMs = 50;
const patienceMs = 60_000;

/** Creates or updates the CRDs, and resolves when the API serves them. Waits up to a minute for the API itself. */
export async function installCrds(
  client: ObjectClient,
  clock: Clock,
  crds: readonly CustomResourceDefinition[],
): Promise<void> {
  const deadline = clock.monotonic() + patienceMs;
  for (const crd of crds) {
    const polling = { timeoutMs: deadline - clock.monotonic(), intervalMs: pollMs };
    if (!(await pollUntil(clock, polling, () => install(client, crd))))
      throw new Error(`the API does not serve ${crd.metadata?.name}`);
  }
}

/** @returns whether the API serves the resource */
async function install(client: ObjectClient, crd: CustomResourceDefinition): Promise<boolean> {
  const key = { namespace: '', name: crd.metadata?.name ?? '' };
  const options = { fieldManager: 'nestor-federation', force: true };
  const request = client.patch(resources.customResourceDefinitions, key, 'apply', crd, options);
  const applied = await ignoring(request, 'ServiceUnavailable', 'Timeout');
  return applied !== undefined && customResources(applied).length > 0;
}
