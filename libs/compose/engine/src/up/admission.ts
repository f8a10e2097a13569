// Finds what the cluster would refuse only after `up` has stopped the old version.
import { type Deployment, type Pod, type ResourceQuota, resources } from '#api';
import { type Manifest, objectId } from '#compose';
import { type DeepReadonly, errorMessage, hasReason, parseQuantity, UserError } from '#machinery';
import { isPodTerminal } from '#pods';
import { totalUsage } from '#quota';
import { type Startable } from '../control/start-services';
import { overlaps } from '../control/workload-control';
import { type LivePod } from '../state/pod-state';
import { isWorkload, type LiveObject, type ProjectObjects, resourceOf, serviceOf } from '../state/project-objects';
import { selectPods } from '../state/service-state';

/** Upstream's refusals that do not apply to the real pod: a controller creates it later, when the old pod has freed its quota. */
const inconclusive = /exceeded quota|status unknown for quota|looking up service account|cannot create resource/;
const quotaAdvice = "ask for a larger quota, or lower the replicas, resources or volumes' sizes";
const sizeExample = ', as in volumes: { data: { x-nestor: { size: 500m } } }';
const roomAdvice = 'no service was changed. Make room with nestor compose stop SERVICE, or ask for a larger quota';

export interface AdmissionFacts {
  /** The manifests that this deploy creates or updates. */
  readonly changed: readonly Manifest[];
  readonly existing: readonly LiveObject[];
  /** The workloads that are removed before anything starts. */
  readonly removed: readonly LiveObject[];
  readonly services: readonly Pick<Startable, 'name' | 'workload' | 'dependencies'>[];
  readonly pods: readonly LivePod[];
}

export class QuotaError extends UserError {}

/** Rejects with `UserError` if the cluster refuses the pods of `changed`, and with `QuotaError` if a step or the result has no room. */
export async function checkAdmission(
  objects: ProjectObjects,
  quotas: readonly DeepReadonly<ResourceQuota>[],
  { changed, existing, removed, services, pods }: AdmissionFacts,
): Promise<void> {
  const workloads = changed.filter(isWorkload);
  const newPods = new Map(
    await Promise.all(workloads.map(async (one) => [one, await dryRunPods(objects, one)] as const)),
  );
  const withPods = (ending: readonly LiveObject[]): LiveObject[] => [
    ...ending,
    ...ending.filter(isWorkload).flatMap((one) => selectPods(one, pods).map((pod) => ({ ...pod, kind: 'Pod' }))),
  ];
  const findLive = (some: readonly Manifest[]) => existing.filter((one) => some.map(objectId).includes(objectId(one)));
  /** The moment at which all but `waiting` have their new version, and `extra` is needed too. */
  const check = (waiting: readonly Manifest[], extra: readonly LiveObject[], need: string, advice: string): void => {
    const done = changed.filter((one) => !waiting.includes(one));
    // A Job may have ended before the next service starts.
    const lasting = done.flatMap((one) => (one.kind === 'Job' ? [] : (newPods.get(one) ?? [])));
    const freed = withPods([...findLive(done), ...removed]);
    for (const quota of quotas)
      checkQuota(quota, [...done, ...lasting, ...extra], freed, { need, advice, nowMs: objects.clock.now() });
  };
  check([], [], 'the changed services need', quotaAdvice);
  for (const workload of workloads) {
    const own = newPods.get(workload) ?? [];
    const dependents = listDependents(services, workload);
    const waiting = workloads.filter((one) => dependents.has(objectId(one)));
    const name = serviceOf(workload);
    if (workload.kind === 'Job') check(waiting, own, `while ${name} runs, the changed services need`, roomAdvice);
    else if (
      overlaps(workload) &&
      findLive([workload]).some((live) => selectPods(live, pods).some((pod) => !isPodTerminal(pod)))
    )
      check(
        [...waiting, workload],
        own.slice(0, 1),
        `while ${name} has an old and a new pod, the changed services need`,
        roomAdvice,
      );
  }
}

/** The `objectId`s of the workloads that wait for this one, directly or through others. */
function listDependents(services: AdmissionFacts['services'], workload: Manifest): Set<string> {
  const first = services.filter((one) => objectId(one.workload) === objectId(workload));
  const found = new Set(first);
  for (const { name } of found)
    for (const other of services) if (other.dependencies.some((one) => one.name === name)) found.add(other);
  return new Set([...found].filter((one) => !first.includes(one)).map((one) => objectId(one.workload)));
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

/** A dry run compares only one object with the quota. This compares their sum. @throws QuotaError */
function checkQuota(
  quota: DeepReadonly<ResourceQuota>,
  added: LiveObject[],
  freed: LiveObject[],
  { need, advice, nowMs }: { readonly need: string; readonly advice: string; readonly nowMs: number },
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
    const example = name.endsWith('requests.storage') ? sizeExample : '';
    throw new QuotaError(`${problem}, and ${need} ${needed[name]}; ${advice}${example}`);
  }
}
