import { type PodSpec, type PodTemplateSpec } from '#api';
import { type KubernetesObject } from '#machinery';
import { readFakeAnnotations } from '#runtime';

/** A pod, or a workload with a pod template. */
interface WithPod extends KubernetesObject {
  readonly spec?: Partial<PodSpec> & {
    readonly template?: PodTemplateSpec;
    readonly jobTemplate?: { readonly spec?: { readonly template?: PodTemplateSpec } };
  };
}

const WORKLOAD_VERSIONS: readonly unknown[] = ['v1', 'apps/v1', 'batch/v1'];

/** Throws an `Error` if the object has a `nestor.dev/fake-…` annotation that would have no effect on simulated pods. */
export function checkAnnotations(object: WithPod): void {
  const { apiVersion, kind, metadata, spec } = object;
  const pod = kind === 'Pod' ? { metadata, spec } : (spec?.template ?? spec?.jobTemplate?.spec?.template);
  if (pod == null || !WORKLOAD_VERSIONS.includes(apiVersion)) return;
  const { settings, problems } = readFakeAnnotations(pod.metadata?.annotations ?? {});
  const names = [pod.spec?.initContainers, pod.spec?.containers].flat().map((container) => container?.name);
  const strays = settings.filter(({ container }) => container !== undefined && !names.includes(container));
  const outside = readFakeAnnotations(metadata?.annotations ?? {});
  const isMisplaced = settings.length === 0 && outside.settings.length > 0;
  const messages = [
    ...problems,
    ...strays.map(({ container }) => `an annotation names the container ${container}, which the pod does not have`),
    ...(isMisplaced ? ['nestor.dev/fake-… annotations belong in the metadata of the pod template'] : []),
  ];
  if (messages.length > 0) throw new Error(`cannot apply ${kind} ${metadata?.name}: ${messages.join('; ')}`);
}
