import { randomUUID } from 'node:crypto';
import { type PodTemplateSpec } from '#api';
import { digestOf, type ServicePlan } from '#compose';
import { workloadAnnotations } from '#compose/releases';
import { annotatePins, pinAnnotation, type Pins, readPins } from '#images/pins';
import { compareText, type DeepReadonly } from '#machinery';
import { type LiveObject, serviceOf } from './project-objects';
import { type LiveWorkload, revisionAnnotation } from './service-state';

type Workload = ServicePlan['workload'];

/** On a workload: the ID of the image that was built for it. */
const imageIdAnnotation = 'compose.nestor.dev/image-id';
/** On a workload: the same for the services that use its network, as JSON pairs of name and ID. */
const guestImageIdsAnnotation = 'compose.nestor.dev/guest-image-ids';
/** On a workload: the workloads that must outlive it, with commas between them. */
export const dependsOnAnnotation = 'compose.nestor.dev/depends-on';

/** On the workloads of all versions that keep a project's directories in claims and its variables in Secrets. */
export const formatAnnotation = 'compose.nestor.dev/format';

/** On a workload of a shared cluster: `watch` has changed files in its containers, so they no longer run their release. */
export const syncedAnnotation = 'compose.nestor.dev/synced-files';

export function hasSyncedFiles(workload: LiveObject | undefined): boolean {
  return workload?.metadata?.annotations?.[syncedAnnotation] !== undefined;
}

/** On a workload: the rollout that has last started it. A rollout that goes on after a crash starts no Job twice. */
const stampAnnotation = workloadAnnotations.startedBy;

export function hasStamp(workload: LiveObject | undefined, stamp: string | undefined): boolean {
  return stamp !== undefined && workload?.metadata?.annotations?.[stampAnnotation] === stamp;
}

/** Returns a copy of the workload, annotated with the rollout that starts it. */
export function withStamp<T extends LiveObject>(workload: T, stamp: string | undefined): T {
  const copy = structuredClone(workload);
  if (stamp === undefined) return copy;
  return {
    ...copy,
    metadata: { ...copy.metadata, annotations: { ...copy.metadata?.annotations, [stampAnnotation]: stamp } },
  };
}

export function isFromOlderVersion({ metadata }: LiveObject): boolean {
  return metadata?.annotations?.[formatAnnotation] === undefined;
}

/** Gives each workload its revision. It also changes with a new image. */
export function withRevisions(services: readonly ServicePlan[], imageIds: ReadonlyMap<string, string>): ServicePlan[] {
  return services.map((service) => {
    const { name, workload, dependencies, guests = [] } = service;
    const guestIds = [...imageIds]
      .filter(([other]) => guests.some((guest) => guest.name === other))
      .sort(([a], [b]) => compareText(a, b));
    // The empty list keeps the revisions that older versions have computed.
    const revision = digestOf([workload.spec?.template, imageIds.get(name), [], ...guestIds]);
    const annotations = {
      ...workload.metadata.annotations,
      ...(imageIds.has(name) && { [imageIdAnnotation]: imageIds.get(name) ?? '' }),
      ...(guestIds.length > 0 && { [guestImageIdsAnnotation]: JSON.stringify(guestIds) }),
      ...(dependencies.length > 0 && {
        [dependsOnAnnotation]: dependencies.map((dependency) => dependency.name).join(','),
      }),
    };
    return {
      ...service,
      workload: withRevision({ ...workload, metadata: { ...workload.metadata, annotations } }, revision),
    };
  });
}

/** The services of a workload whose images were built, each with the image's ID. */
export function imageIdsOf(workload: LiveObject): [string, string][] {
  const { [imageIdAnnotation]: id, [guestImageIdsAnnotation]: guests = '[]' } = workload.metadata?.annotations ?? {};
  const guestIds = JSON.parse(guests) as [string, string][];
  return id === undefined ? guestIds : [[serviceOf(workload) ?? '', id], ...guestIds];
}

/** The revision without the random suffix that makes each replacement unique. */
export function plannedRevision({ spec }: LiveWorkload): string | undefined {
  return spec?.template.metadata?.annotations?.[revisionAnnotation]?.split('.')[0];
}

/** Annotations for the pod template. They start a rollout that keeps the current versions of uploaded images. */
export function renewPods(workload: LiveWorkload): Record<string, string> {
  const revision = `${plannedRevision(workload)}.${randomUUID()}`;
  return { [revisionAnnotation]: revision, ...pinImages(workload.spec?.template) };
}

/** The annotation for the versions that `source` has. Without it, a changed template gets the latest uploads. */
export function pinImages(source: DeepReadonly<PodTemplateSpec> | undefined): Record<string, string> {
  return annotatePins(readPins(source));
}

/** Whether the workload pins one of these images to another version. */
export function contradictsPins({ spec }: LiveWorkload, pins: Pins): boolean {
  return [...readPins(spec?.template)].some(([image, id]) => (pins.get(image) ?? id) !== id);
}

/** A copy of a workload whose pods have this value of the annotation for versions, or none. */
export function withPinAnnotation(workload: LiveWorkload, value: string | undefined): LiveWorkload {
  const changed = structuredClone(workload) as Workload;
  const annotations = changed.spec?.template.metadata?.annotations ?? {};
  if (value === undefined) delete annotations[pinAnnotation];
  else annotations[pinAnnotation] = value;
  return changed;
}

function withRevision(workload: Workload, revision: string): Workload {
  const changed = structuredClone(workload);
  const metadata = changed.spec?.template.metadata ?? {};
  metadata.annotations = { ...metadata.annotations, [revisionAnnotation]: revision };
  return changed;
}
