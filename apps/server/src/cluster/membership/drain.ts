import { resources } from '#api';
import { cordon, evict, type ObjectClient } from '#client';
import { controllerOf, keyOf, pollUntil, systemClock, UserError } from '#machinery';

const POLL_MS = 500;

/**
 * Like `kubectl drain --ignore-daemonsets --delete-emptydir-data`: cordons the node, and evicts its pods within their PodDisruptionBudgets.
 * @param afterwards runs when the pods are gone
 * @throws UserError if pods are left after the timeout. The node is schedulable again after any failure
 */
export async function drain(
  client: ObjectClient,
  name: string,
  timeoutMs: number,
  signal: AbortSignal,
  afterwards: () => Promise<void>,
): Promise<void> {
  const { items: nodes } = await client.list(resources.nodes, { fieldSelector: `metadata.name=${name}` });
  if (nodes.length === 0) return;
  await cordon(client, name, true);
  try {
    let reasons: string[] = [];
    const isEmpty = await pollUntil(systemClock, { timeoutMs, intervalMs: POLL_MS, signal }, async () => {
      const { items } = await client.list(resources.pods, { fieldSelector: `spec.nodeName=${name}` });
      const pods = items.filter((pod) => controllerOf(pod)?.kind !== 'DaemonSet');
      reasons = [];
      for (const pod of pods) {
        const refusal = pod.metadata?.deletionTimestamp === undefined ? await evict(client, pod) : undefined;
        reasons.push(`${keyOf(pod)}: ${refusal?.message ?? 'it is terminating'}`);
      }
      return pods.length === 0;
    });
    if (!isEmpty)
      throw new UserError(`${name} stays in the cluster, because pods are left on it:\n  ${reasons.join('\n  ')}`);
    await afterwards();
  } catch (error) {
    await cordon(client, name, nodes[0]?.spec?.unschedulable ?? false);
    throw error;
  }
}
