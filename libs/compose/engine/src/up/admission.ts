// Finds what the cluster would refuse only after `up` has stopped the old version.
import { type Deployment, type Pod, type ResourceQuota, resources } from '#api';
import { type Manifest } from '#compose';
import { type DeepReadonly, errorMessage, hasReason, parseQuantity, UserError } from '#machinery';
import { totalUsage } from '#quota';
import { type LiveObject, type ProjectObjects, resourceOf } from '../state/project-objects';

/** Upstream's refusals that do not apply to the real pod: a controller creates it later, when the old pod has freed its quota. */
const inconclusive = /exceeded quota|status unknown for quota|looking up service account|cannot create resource/;
const quotaAdvice =
  "ask for a larger quota, or lower the replicas, resources or volumes' sizes, as in volumes: { data: { x-nestor: { size: 500m } } }";

/** Resolves with the pods of a workload, with the namespace's defaults. Rejects with `UserError` if the cluster refuses them. */
export async function dryRunPods({ client }: ProjectObjects, workload: Manifest): Promise<LiveObject[]> {
  const { name, namespace } = workload.metadata;
  const { template, replicas = 1 } = (workload as Deployment).spec ?? {};
  const pod: Pod = { ...template, metadata: { ...template?.metadata, namespace, generateName: `${name}-` } };
  const admitted = await client.create(resources.pods, pod, { dryRun: true }).catch((error: unknown) => {
    if (!hasReason(error, 'Forbidden')) throw error;
    if (inconclusive.test(errorMessage(error))) return pod;
    throw new UserError(
      `the cluster refuses the service ${name}: ${errorMessage(error)}\nNo service was changed. Change that setting in the Compose file.`,
    );
  });
  return Array.from({ length: replicas }, () => ({ ...admitted, kind: 'Pod' }));
}

/** A dry run compares only one object with the quota. This compares their sum. @throws UserError */
export function checkQuota(
  quota: DeepReadonly<ResourceQuota>,
  added: LiveObject[],
  freed: LiveObject[],
  nowMs: number,
): void {
  const entryOf = (one: LiveObject) =>
    [{ group: resourceOf(one).group, resource: resourceOf(one).plural }, [one]] as const;
  const [needed = {}, released = {}] = [added, freed].map((some) => totalUsage(quota, some.map(entryOf), { nowMs }));
  const amount = (text = '0'): bigint => parseQuantity(text).nanos;
  for (const [name, limit] of Object.entries(quota.spec?.hard ?? {})) {
    const used = quota.status?.used?.[name] ?? '0';
    const growth = amount(needed[name]) - amount(released[name]);
    if (growth <= 0n || amount(used) + growth <= amount(limit)) continue;
    const problem = `the quota ${quota.metadata?.name} allows ${name}=${limit}, of which ${used} is used`;
    throw new UserError(`${problem}, and the changed services need ${needed[name]}; ${quotaAdvice}`);
  }
}
