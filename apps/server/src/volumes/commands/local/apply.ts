import { randomUUID } from 'node:crypto';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import {
  formatTime,
  ignoring,
  objectKey,
  parseKey,
  scaleTimeout,
  systemClock,
  terminalText,
  UserError,
} from '#machinery';
import { localSnapshots, type NodeSnapshotRequest, readNodeRequests, type SnapshotResult } from '#volumes';
import { waitUntil } from '../../objects/claims';
import { listUsers, type LocalClaimFacts } from './collect';
import { type LocalRollbackPlan } from './plan';

/** For a step that copies nothing. */
const STEP_MS = 60_000;

/**
 * The node first copies the snapshot while the pods run, and then keeps new pods from mounting the volumes. So the replacements of the deleted
 * pods start only after the swap. If this command is killed, the node calls the rollback off.
 * @throws UserError
 */
export async function applyLocalRollback(
  client: ObjectClient,
  { node, claim, users }: LocalClaimFacts,
  { group, snapshot, kept }: LocalRollbackPlan,
): Promise<void> {
  const volumes = group.map(({ volume }) => volume);
  const usesGroup = ({ claims }: (typeof users)[number]): boolean => group.some((one) => claims.includes(one.claim));
  const gracePeriods = users.filter(usesGroup).map(({ pod }) => pod.spec?.terminationGracePeriodSeconds ?? 30);
  const endMs = Math.min(localSnapshots.limitMs, Math.max(0, ...gracePeriods) * 1000 + STEP_MS);
  const ask = (request: Pick<NodeSnapshotRequest, 'action' | 'name' | 'holdMs'>): Promise<void> =>
    askAboutSnapshot(client, node, claim, { ...request, volumes });
  const { namespace } = parseKey(claim);
  await ask({ action: 'stage', name: snapshot, holdMs: scaleTimeout(endMs + STEP_MS) });
  try {
    // A pod may have started during the copy.
    const pods = (await listUsers(client, namespace)).filter(usesGroup).map(({ pod }) => pod);
    for (const pod of pods) {
      const preconditions = { uid: pod.metadata?.uid };
      await ignoring(client.delete(resources.pods, objectKey(pod), { preconditions }), 'NotFound', 'Conflict');
    }
    const uids = pods.map(({ metadata }) => metadata?.uid);
    await waitUntil(endMs, async () => {
      const left = (await listUsers(client, namespace)).find(({ pod }) => uids.includes(pod.metadata?.uid));
      return (
        left && `the pod ${objectKey(left.pod).name} has not ended, so the data of ${claim} is unchanged; try again`
      );
    });
  } catch (error) {
    await ask({ action: 'unstage', name: snapshot });
    throw error;
  }
  await ask({ action: 'swap', name: kept });
}

/** @throws UserError */
export function deleteLocalSnapshot(client: ObjectClient, facts: LocalClaimFacts, name: string): Promise<void> {
  return askAboutSnapshot(client, facts.node, facts.claim, { action: 'delete', name, volumes: [facts.volume] });
}

/** Resolves when the node agent has done it. Fails with a UserError. */
async function askAboutSnapshot(
  client: ObjectClient,
  node: string,
  claim: string,
  step: Omit<NodeSnapshotRequest, 'id' | 'expiresAt'>,
): Promise<void> {
  const key = { namespace: '', name: node };
  const annotation = `${localSnapshots.nodeRequest}${step.volumes[0]}`;
  const limitMs = ['stage', 'delete'].includes(step.action) ? localSnapshots.limitMs : STEP_MS;
  const request = { ...step, id: randomUUID(), expiresAt: formatTime(systemClock.now() + scaleTimeout(limitMs)) };
  await waitUntil(STEP_MS, async () => {
    const current = await client.get(resources.nodes, key);
    const present = readNodeRequests(current).get(annotation);
    if (present !== undefined && present.result === undefined)
      return `${node} is busy with another snapshot of ${claim}; try again later`;
    const { resourceVersion } = current.metadata ?? {};
    const metadata = { resourceVersion, annotations: { [annotation]: JSON.stringify(request) } };
    const written = await ignoring(client.patch(resources.nodes, key, 'merge', { metadata }), 'Conflict');
    return written ? undefined : `the Node ${node} keeps changing; try again`;
  });
  const see = `see nestor volume snapshots ${claim}, and the log of its node agent`;
  let result: SnapshotResult | undefined;
  await waitUntil(limitMs, async () => {
    const present = readNodeRequests(await client.get(resources.nodes, key)).get(annotation);
    if (present?.id !== request.id) throw new UserError(`the request to ${node} has expired or was replaced; ${see}`);
    result = present.result;
    return result === undefined ? `${node} has not responded; ${see}` : undefined;
  });
  await client.patch(resources.nodes, key, 'merge', { metadata: { annotations: { [annotation]: null } } });
  if (result?.error !== undefined) throw new UserError(`${node} cannot change ${claim}: ${terminalText(result.error)}`);
}
