import {
  type DeepReadonly,
  type JsonObject,
  type KubernetesObject,
  type ManagedFieldsEntry,
  isObject,
} from '#machinery';

const replicas: JsonObject = { 'f:spec': { 'f:replicas': {} } };
const scaleVersion = 'autoscaling/v1';

type Entries = DeepReadonly<ManagedFieldsEntry[]>;

/** Converts a workload's managedFields to the managedFields of its Scale: the managers of the replicas. */
export function ownersOfScale(entries: Entries = []): ManagedFieldsEntry[] {
  return (entries as ManagedFieldsEntry[])
    .filter((entry) => ownsReplicas(entry))
    .map((entry) => ({ ...entry, apiVersion: scaleVersion, fieldsV1: replicas }));
}

/**
 * The reverse: the workload's managedFields after its Scale was applied. Managers that lost the replicas keep their
 * other fields, and are removed if none is left. The manager that applied the Scale is recorded with the workload's
 * version.
 */
export function ownersOfWorkload(
  workload: DeepReadonly<KubernetesObject>,
  scaleEntries: Entries = [],
): ManagedFieldsEntry[] {
  const owners = new Map(scaleEntries.map((entry) => [identity(entry), entry as ManagedFieldsEntry]));
  const kept: ManagedFieldsEntry[] = [];
  for (const entry of (workload.metadata?.managedFields ?? []) as ManagedFieldsEntry[]) {
    const id = identity(entry);
    if (!ownsReplicas(entry)) kept.push(entry);
    else if (owners.has(id)) kept.push(entry);
    else {
      const rest = withoutReplicas(entry);
      if (rest !== undefined) kept.push(rest);
    }
    if (ownsReplicas(entry)) owners.delete(id);
  }
  for (const entry of owners.values()) kept.push({ ...entry, apiVersion: workload.apiVersion });
  return withoutTimes(kept);
}

/** Upstream does not record when a Scale was changed. */
export function withoutTimes(entries: readonly ManagedFieldsEntry[]): ManagedFieldsEntry[] {
  return entries.map((entry) => {
    if (entry.subresource !== 'scale') return entry;
    const { time: _, ...rest } = entry;
    return rest;
  });
}

function identity({ manager = '', operation, subresource = '' }: DeepReadonly<ManagedFieldsEntry>): string {
  return JSON.stringify([manager, operation, subresource]);
}

function specOf(entry: DeepReadonly<ManagedFieldsEntry>): JsonObject | undefined {
  const spec = entry.fieldsV1?.['f:spec'];
  return isObject(spec) ? spec : undefined;
}

function ownsReplicas(entry: DeepReadonly<ManagedFieldsEntry>): boolean {
  return specOf(entry)?.['f:replicas'] !== undefined;
}

function withoutReplicas(entry: ManagedFieldsEntry): ManagedFieldsEntry | undefined {
  const { 'f:replicas': _, ...spec } = specOf(entry) ?? {};
  const { 'f:spec': _spec, ...fields } = entry.fieldsV1 ?? {};
  const rest = Object.keys(spec).length === 0 ? fields : { ...fields, 'f:spec': spec };
  return Object.keys(rest).length === 0 ? undefined : { ...entry, fieldsV1: rest };
}
