// Finds what the cluster would refuse only after `up` has stopped the old version.
import { type Deployment, type Pod, type ResourceQuota, resources } from '#api';
import { type Manifest } from '#compose';
import { type DeepReadonly, errorMessage, hasReason, parseQuantity, UserError } from '#machinery';
import { totalUsage } from '#quota';
import { isWorkload, type LiveObject, type ProjectObjects, resourceOf } from '../state/project-objects';
import { selectPods } from '../state/service-state';

/** Upstream's refusals that do not apply to the real pod: a controller creates it later, when the old pod has freed its quota. */
const inconclusive = /exceeded quota|status unknown for quota|looking up service account|cannot create resource/;
const quotaAdvice =
  "ask for a larger quota, or lower the replicas, resources or volumes' sizes, as in volumes: { data: { x-nestor: { size: 500m } } }";

/** Rejects with `UserError` if the cluster refuses the pods of `changed`, or a quota lacks room after the ending objects have gone. */
export async function checkAdmission(
  objects: ProjectObjects,
  quotas: readonly DeepReadonly<ResourceQuota>[],
  changed: readonly Manifest[],
  findEnding: () => LiveObject[],
): Promise<void> {
  const workloads = changed.filter(isWorkload);
  const pods = await Promise.all(workloads.map((workload) => dryRunPods(objects, workload)));
  if (changed.length === 0 || quotas.length === 0) return;
  // A Job may have ended before the next service starts, so each Job only has to fit by itself.
  const ofJobs = pods.filter((_, index) => workloads[index]?.kind === 'Job');
  const lasting = [...changed, ...pods.filter((some) => !ofJobs.includes(some)).flat()];
  const ending = findEnding();
  const running = await objects.list(resources.pods);
  const endingPods = ending.filter(isWorkload).flatMap((workload) => selectPods(workload, running));
  const freed = [...ending, ...endingPods.map((pod) => ({ ...pod, kind: 'Pod' }))];
  for (const quota of quotas)
    for (const added of [lasting, ...ofJobs]) checkQuota(quota, added, freed, objects.clock.now());
}

/** Resolves with the pods of a workload, with the namespace's defaults. Rejects with `UserError` if the cluster refuses them. */
async function dryRunPods({ client }: ProjectObjects, workload: Manifest): Promise<LiveObject[]> {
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
function checkQuota(quota: DeepReadonly<ResourceQuota>, added: LiveObject[], freed: LiveObject[], nowMs: number): void {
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
