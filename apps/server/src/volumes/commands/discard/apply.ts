import { resources } from '#api';
import { type ObjectClient } from '#client';
import { ignoring, UserError } from '#machinery';
import { replicatedVolumes } from '#volumes/replicated';
import { findPersistentVolume } from '../../objects/bound-volumes';
import { askNode, findVolume, readReadiness, waitUntil } from '../../objects/claims';
import { type DiscardPlan } from './plan';

const WAIT_MS = 60_000;

/**
 * Resolves when the ready machines have deleted the data. The others do that when they return.
 * @throws UserError
 */
export async function applyDiscard(client: ObjectClient, { data, tombstone }: DiscardPlan): Promise<void> {
  const key = { namespace: '', name: data.volume };
  const persistent = await findPersistentVolume(client, data.volume);
  if (persistent?.status?.phase === 'Bound') throw new UserError(`a claim has bound ${data.volume} meanwhile`);
  if (persistent !== undefined) {
    const preconditions = { resourceVersion: persistent.metadata?.resourceVersion };
    await ignoring(client.delete(resources.persistentVolumes, key, { preconditions }), 'NotFound');
    await waitUntil(
      WAIT_MS,
      async () =>
        (await findPersistentVolume(client, key.name)) && `the PersistentVolume ${key.name} is still being deleted`,
    );
  }
  if (data.kind === 'local') {
    await askNode(client, data.nodes[0]!, 'discard', data.volume);
    return;
  }
  if (tombstone === undefined)
    await ignoring(client.patch(replicatedVolumes, key, 'merge', { spec: { isDeleted: true } }), 'NotFound');
  else await client.create(replicatedVolumes, tombstone);
  await waitUntil(WAIT_MS, async () => {
    const [volume, isReady] = await Promise.all([findVolume(client, data.volume), readReadiness(client)]);
    const node = Object.keys(volume?.status.copies ?? {}).find(isReady);
    return node && `${node} has not deleted its copy yet; the request stays`;
  });
}
