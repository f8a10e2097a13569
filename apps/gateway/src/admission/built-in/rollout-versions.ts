import { type Deployment, type PodTemplateSpec } from '#api';
import { formatPins, imageNamesOf, type ImageVersion, pinAnnotation, type Pins, readPins, shortId } from '#images/pins';
import { type DeepReadonly, jsonEquals } from '#machinery';

/** A Deployment, StatefulSet or DaemonSet. */
type Workload = DeepReadonly<Deployment>;
type Template = DeepReadonly<PodTemplateSpec>;

/** The latest upload of each name that has one. */
export type LatestUploads = ReadonlyMap<string, Pick<ImageVersion, 'id' | 'uploadedAt'>>;

/**
 * Of workloads. Lists the uploads that were the latest when the workload went to another version, and that it therefore does not get.
 * It is not in the pod template, because a revision that returns must be unchanged.
 */
export const skippedAnnotation = 'images.nestor.dev/skipped-uploads';

/** Whether a write may change the workload's versions, so that `pinRollout` needs the latest uploads. */
export function changesTemplate(workload: Workload, old: Workload | undefined): boolean {
  return !jsonEquals(workload.spec?.template, old?.spec?.template);
}

/**
 * Chooses the versions of a workload that is being written. A new revision gets the latest uploads. A revision that returns, by
 * `kubectl rollout undo` or from a backup, keeps its own, and so do the revisions after it until the next upload.
 * @param rollback the versions of the Helm revision to which the workload is returning
 */
export function pinRollout(
  workload: Deployment,
  old: Workload | undefined,
  latest: LatestUploads,
  rollback?: Pins,
): void {
  const template = workload.spec?.template;
  if (workload.spec === undefined || template === undefined) return;
  const given = template.metadata?.annotations?.[pinAnnotation];
  const before = old?.spec?.template.metadata?.annotations?.[pinAnnotation];
  const bringsOwnPins = given !== undefined && given !== before;
  const value = bringsOwnPins ? given : choosePins(template, old, latest, rollback);
  if (value !== given) workload.spec = { ...workload.spec, template: annotate(template, pinAnnotation, value) };
  // A workload from a backup brings its own list.
  if (old === undefined && rollback === undefined) return;
  const skipped = changesTemplate(workload, old)
    ? listSkippedUploads(readPins(workload.spec.template), old, latest)
    : old?.metadata?.annotations?.[skippedAnnotation];
  if (skipped !== workload.metadata?.annotations?.[skippedAnnotation])
    workload.metadata = annotate(workload, skippedAnnotation, skipped).metadata;
}

/** @returns the value of the template's annotation */
function choosePins(
  template: Template,
  old: Workload | undefined,
  latest: LatestUploads,
  rollback: Pins | undefined,
): string | undefined {
  const oldTemplate = old?.spec?.template;
  const running = readPins(oldTemplate);
  const isSameTemplate =
    oldTemplate !== undefined &&
    jsonEquals(annotate(template, pinAnnotation, ''), annotate(oldTemplate, pinAnnotation, ''));
  const images = imageNamesOf(template.spec);
  const returnsToOthers = images.some((image) => rollback?.has(image) && rollback.get(image) !== running.get(image));
  if (isSameTemplate && !returnsToOthers) return oldTemplate.metadata?.annotations?.[pinAnnotation];
  const pins = images.flatMap((image): [string, string][] => {
    const kept = skipsLatest(old, image, latest) ? running.get(image) : undefined;
    const id = rollback?.get(image) ?? kept ?? latest.get(image)?.id;
    return id === undefined ? [] : [[image, id]];
  });
  // The generation makes each revision's annotation unique, which is how a returning revision is recognized.
  return pins.length === 0 ? undefined : `${formatPins(pins)} generation=${Number(old?.metadata?.generation ?? 0) + 1}`;
}

/** @returns the value of the workload's annotation */
function listSkippedUploads(pins: Pins, old: Workload | undefined, latest: LatestUploads): string | undefined {
  const running = readPins(old?.spec?.template);
  const words = [...pins].flatMap(([image, id]) => {
    const upload = latest.get(image);
    if (upload === undefined || upload.id === id) return [];
    // Undoing a change of settings leaves no version, so an upload that waits for its rollout is not skipped.
    const leavesVersion = running.get(image) !== id;
    return leavesVersion || skipsLatest(old, image, latest) ? [identifyUpload(image, upload)] : [];
  });
  return words.length === 0 ? undefined : words.join(' ');
}

function skipsLatest(workload: Workload | undefined, image: string, latest: LatestUploads): boolean {
  const upload = latest.get(image);
  const skipped = workload?.metadata?.annotations?.[skippedAnnotation]?.split(' ') ?? [];
  return upload !== undefined && skipped.includes(identifyUpload(image, upload));
}

/** With the time, because a second upload of the same image is a request to run it. */
function identifyUpload(image: string, { id, uploadedAt }: Pick<ImageVersion, 'id' | 'uploadedAt'>): string {
  return `${image}=${shortId(id)}@${uploadedAt}`;
}

/** A shallow copy with this value of the annotation, or without it. */
export function annotate<Holder extends Pick<Template, 'metadata'>>(
  holder: Holder,
  name: string,
  value: string | undefined,
): Holder {
  const { annotations: { [name]: _, ...others } = {}, ...metadata } = holder.metadata ?? {};
  const annotations = value === undefined ? others : { ...others, [name]: value };
  return { ...holder, metadata: Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations } };
}
