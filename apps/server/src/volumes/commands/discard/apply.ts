import { resources } from '#api';
import { type ObjectClient } from '#client';
import { hasReason, ignoring } from '#machinery';
import { replicatedVolumes } from '#volumes/replicated';
import { findPersistentVolume } from '../../objects/bound-volumes';
import { askNode, changedMeanwhile, findVolume, patchAsPlanned, readReadiness, waitUntil } from '../../objects/claims';
import { parseAdoption } from '../../unclaimed/read-claim-facts';
import { type DiscardPlan } from './plan';

const WAIT_MS = 60_000;

/**
 * Resolves when the ready machines have deleted the data. The others do that when they return.
 * @throws UserError
 */
export async function applyDiscard(client: ObjectClient, { data, object, tombstone }: DiscardPlan): Promise<void> {
  const key = { namespace: '', name: data.volume };
  const persistent = await findPersistentVolume(client, data.volume);
  const isTaken =
    persistent?.status?.phase === 'Bound' || parseAdoption(persistent?.metadata?.annotations) !== undefined;
  if (isTaken) throw changedMeanwhile(`a claim has taken ${data.volume}`);
  if (persistent !== undefined) {
    const preconditions = { resourceVersion: persistent.metadata?.resourceVersion };
    await ignoring(client.delete(resources.persistentVolumes, key, { preconditions }), 'NotFound').catch(
      (error: unknown) => {
        throw hasReason(error, 'Conflict') ? changedMeanwhile(`the PersistentVolume ${key.name} has changed`) : error;
      },
    );
    await waitUntil(
      WAIT_MS,
      async () =>
        (await findPersistentVolume(client, key.name)) && `the PersistentVolume ${key.name} is still being deleted`,
    );
  }
  // An adoption creates a PersistentVolume, and then writes to the Node or the ReplicatedVolume. So this check sees the adoption,
  // or else the conditional write after it fails.
  const isUnclaimed = async (): Promise<boolean> => (await findPersistentVolume(client, key.name)) === undefined;
  if (data.kind === 'local') {
    await askNode(client, data.nodes[0]!, 'discard', data.volume, async () => {
      if (!(await isUnclaimed())) throw changedMeanwhile(`a claim has taken ${data.volume}`);
    });
    return;
  }
  // Without a retention, the controller deletes the volume together with its PersistentVolume.
  if (object !== undefined && (await findVolume(client, key.name)) !== undefined)
    await patchAsPlanned(client, object, isUnclaimed, () => ({ isDeleted: true }));
  if (tombstone !== undefined && !(await ignoring(client.create(replicatedVolumes, tombstone), 'AlreadyExists')))
    throw changedMeanwhile(`another command has adopted or discarded ${data.volume}`);
  await waitUntil(WAIT_MS, async () => {
    const [volume, isReady] = await Promise.all([findVolume(client, data.volume), readReadiness(client)]);
    const node = Object.keys(volume?.status.copies ?? {}).find(isReady);
    return node && `${node} has not deleted its copy yet; the request stays`;
  });
}
