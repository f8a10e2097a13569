// On a cluster with releases, a workload names its images by digest, and has what a node has read from them.
import { type Container, type PodTemplateSpec } from '#api';
import { workloadAnnotations } from '#compose/releases';
import { type ImageInspection, readPins, taggedName } from '#images/pins';
import { type DeepReadonly, tryParseJson } from '#machinery';
import { type LivePod } from './pod-state';
import { type LiveObject } from './project-objects';
import { type LiveWorkload, revisionAnnotation, selectPods } from './service-state';

/** On a workload: `ImageFactsByName`, as JSON. Absent until the first replacement of its pods by this version. */
export const imageFactsAnnotation = workloadAnnotations.imageFacts;

export interface ImageFacts extends ImageInspection {
  /** The version that was read, if the image is an upload. */
  readonly uploadId?: string;
  /** The image could not be read, so this is what the service's previous image declared. */
  readonly isAssumed?: boolean;
}

/** By the image's name in the Compose file. */
export type ImageFactsByName = Readonly<Record<string, ImageFacts>>;

export function readImageFacts(workload: LiveObject | undefined): ImageFactsByName | undefined {
  const text = workload?.metadata?.annotations?.[imageFactsAnnotation];
  return text === undefined ? undefined : (tryParseJson(text) as ImageFactsByName | undefined);
}

export function containersOf(template: PodTemplateSpec | undefined): Container[];
export function containersOf(template: DeepReadonly<PodTemplateSpec> | undefined): DeepReadonly<Container>[];
export function containersOf(template: DeepReadonly<PodTemplateSpec> | undefined): DeepReadonly<Container>[] {
  return [...(template?.spec?.containers ?? []), ...(template?.spec?.initContainers ?? [])];
}

/** `nginx:1.27@sha256:…` gives both parts. A name that has only a digest stays whole. */
export function splitDigest(image: string): { name: string; digest?: string } {
  const [, name, digest] = /^([^@]*:[^/@]+)@(sha256:[0-9a-f]{64})$/.exec(image) ?? [];
  return name === undefined ? { name: image } : { name, digest };
}

/** Changes the template, so that all its pods run the same bytes, also after a tag has moved. */
export function addDigests(
  template: PodTemplateSpec | undefined,
  findDigest: (container: Container) => string | undefined,
): void {
  for (const container of containersOf(template)) {
    const { image = '' } = container;
    const digest = image.includes('@') ? undefined : findDigest(container);
    if (digest !== undefined) container.image = `${/:[^/]+$/.test(image) ? image : `${image}:latest`}@${digest}`;
  }
}

/** A copy in which the images have the digests that the workload's pods run. Earlier versions deployed only tags. */
export function withRunningDigests<Workload extends LiveWorkload>(
  workload: Workload,
  pods: readonly LivePod[],
): Workload {
  const copy = structuredClone(workload);
  const revisionOf = (pod?: DeepReadonly<PodTemplateSpec>) => pod?.metadata?.annotations?.[revisionAnnotation];
  const pod = selectPods(workload, pods).find((one) => revisionOf(one) === revisionOf(workload.spec?.template));
  const statuses = [...(pod?.status?.containerStatuses ?? []), ...(pod?.status?.initContainerStatuses ?? [])];
  addDigests(copy.spec?.template as PodTemplateSpec | undefined, ({ name, image = '' }) => {
    const tagged = taggedName(image) ?? '';
    const [repository = '', digest] = statuses.find((status) => status.name === name)?.imageID.split('@') ?? [];
    const isFromItsRegistry = taggedName(repository) === tagged.replace(/:[^:]+$/, ':latest');
    return isFromItsRegistry && !readPins(pod).has(tagged) ? digest : undefined;
  });
  return copy;
}
