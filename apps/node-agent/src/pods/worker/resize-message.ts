import { type ContainerSpec, type PodObject } from '../../pod-model/pod-containers';

/** The kubelet's event message: JSON with fields in the order of its Go structs. */
export function resizeMessage(
  prefix: string,
  { spec, metadata }: PodObject,
  generation = metadata?.generation,
  error?: string,
): string {
  const sorted = (list: Readonly<Record<string, string>> | undefined): object | undefined =>
    list && Object.fromEntries(Object.entries(list).sort(([a], [b]) => (a < b ? -1 : 1)));
  const summaries = (containers: readonly ContainerSpec[] | undefined): object[] | undefined =>
    containers?.map(({ name, resources }) => ({
      name,
      resources: { limits: sorted(resources?.limits), requests: sorted(resources?.requests) },
    }));
  const initContainers = spec?.initContainers?.length === 0 ? undefined : spec?.initContainers;
  const summary = { initContainers: summaries(initContainers), containers: summaries(spec?.containers) };
  return `${prefix}: ${JSON.stringify({ ...summary, generation: generation ?? 0, error })}`;
}
