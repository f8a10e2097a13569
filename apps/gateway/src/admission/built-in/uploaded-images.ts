import { type Deployment, type Pod, type PodTemplateSpec, resources } from '#api';
import {
  formatPins,
  imageNamesOf,
  objectNameOf,
  pinAnnotation,
  type Pins,
  readPins,
  shortId,
  type UploadedImage,
  uploadedImages,
} from '#images/pins';
import { conflict, type DeepReadonly, jsonEquals } from '#machinery';
import { type ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';
import { cachedObjects, findUploadedImages, listImageUses } from '../../extensions/uploads/image-users';
import { type Reader } from '../../storage/registry/reader';
import { type AdmissionPlugin, type AdmissionRequest, refusal } from '../admission';

type Template = DeepReadonly<PodTemplateSpec>;
/** The current versions of those images that were uploaded. */
type Resolve = (images: readonly string[]) => Promise<Pins>;

const kindsWithHistory = new Set(['Deployment', 'StatefulSet', 'DaemonSet']);

/** Pins pods and rollouts to versions of uploaded images, and protects the UploadedImages (ADR 57). */
export function uploadedImageAdmission(table: ResourceTable, reader: Reader): AdmissionPlugin {
  return {
    name: 'UploadedImage',
    mutate(request) {
      const { resource, subresource, namespace, operation } = request;
      const served = findUploadedImages(table);
      if (served === undefined || resource.isCustom || subresource !== '') return undefined;
      const resolve: Resolve = async (images) => {
        // Not from the cache: a rollout follows its upload at once, perhaps through another gateway.
        const found = await Promise.all(images.map((image) => reader.find(served, namespace, objectNameOf(image))));
        const specs = found.flatMap((stored) => (stored?.object as UploadedImage | undefined)?.spec ?? []);
        return new Map(specs.map(({ image, versions }) => [image, versions[0]?.id ?? '']));
      };
      if (operation === 'CREATE') warnOfHelmRollback(table, served, request);
      if (kindsWithHistory.has(resource.definition.kind)) return pinRollout(request, resolve);
      const isNewPod = operation === 'CREATE' && resource.definition.kind === 'Pod';
      // This spares most pods a read of the store. If the cache is behind, the node looks the image up.
      if (!isNewPod || served.cache.range(served.keyPrefix(namespace), undefined, 1).length === 0) return undefined;
      return pinPod(request.object as Pod, resolve);
    },
    validate(request) {
      const { resource, operation, user } = request;
      if (resource.definition.group !== uploadedImages.group) return;
      const [object, old] = [request.object, request.old] as (UploadedImage | undefined)[];
      if (operation === 'DELETE') return checkUnused(table, request);
      if (!user.groups.includes('system:masters') && !jsonEquals(object?.spec, old?.spec))
        throw refusal(request, 'only an upload changes the spec; use nestor image load');
    },
  };
}

async function pinPod(pod: Pod, resolve: Resolve): Promise<void> {
  const pins = readPins(pod);
  const added = await resolve(imageNamesOf(pod.spec).filter((image) => !pins.has(image)));
  if (added.size > 0) pod.metadata = annotate(pod, formatPins(new Map([...pins, ...added]))).metadata;
}

/** Each new revision gets the current versions. A revision that returns, by `kubectl rollout undo` or from a backup, keeps its own. */
async function pinRollout(request: AdmissionRequest, resolve: Resolve): Promise<void> {
  const workload = request.object as Deployment;
  const old: DeepReadonly<Deployment> | undefined = request.old;
  const [template, oldTemplate] = [workload.spec?.template, old?.spec?.template];
  if (workload.spec === undefined || template === undefined) return;
  const [given, before] = [template, oldTemplate].map((one) => one?.metadata?.annotations?.[pinAnnotation]);
  if (given !== undefined && given !== before) return;
  let value = before;
  if (oldTemplate === undefined || !jsonEquals(annotate(template, ''), annotate(oldTemplate, ''))) {
    const pins = await resolve(imageNamesOf(template.spec));
    // The generation makes each revision's annotation unique, which is how a returning revision is recognized.
    value =
      pins.size === 0 ? undefined : `${formatPins(pins)} generation=${Number(old?.metadata?.generation ?? 0) + 1}`;
    for (const [image, oldId] of readPins(oldTemplate)) {
      const id = pins.get(image) ?? oldId;
      if (id !== oldId)
        request.warn(`this rollout changes ${image} from ${shortId(oldId)} to its latest upload, ${shortId(id)}`);
    }
  }
  if (value !== given) workload.spec = { ...workload.spec, template: annotate(template, value) };
}

/** Helm's manifests have no pins. Only its record of the release shows a rollback: the workloads may not change at all. */
function warnOfHelmRollback(table: ResourceTable, images: ServedResource, request: AdmissionRequest): void {
  const { owner, status, name } = request.object?.metadata?.labels ?? {};
  if (owner !== 'helm' || status !== 'pending-rollback') return;
  const used = [resources.deployments, resources.replicaSets, resources.statefulSets, resources.daemonSets]
    .flatMap((kind) => cachedObjects<Deployment>(table.require(kind), request.namespace))
    .filter(({ metadata }) => metadata?.annotations?.['meta.helm.sh/release-name'] === name)
    .flatMap(({ spec }) => imageNamesOf(spec?.template.spec));
  const advice = 'use kubectl rollout undo --to-revision, or a new tag for each release';
  for (const { spec } of cachedObjects<UploadedImage>(images, request.namespace))
    if (spec.versions.length > 1 && used.includes(spec.image))
      request.warn(`helm rollback does not bring back an earlier upload of ${spec.image}; ${advice}`);
}

/** A shallow copy with this value of the annotation, or without it. */
function annotate(template: Template, value: string | undefined): PodTemplateSpec {
  const { annotations: { [pinAnnotation]: _, ...others } = {}, ...metadata } = template.metadata ?? {};
  const annotations = value === undefined ? others : { ...others, [pinAnnotation]: value };
  return {
    ...template,
    metadata: Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations },
  } as PodTemplateSpec;
}

function checkUnused(table: ResourceTable, { resource, namespace, name, old }: AdmissionRequest): void {
  const namespaces = table.require(resources.namespaces);
  if (namespaces.cache.get(namespaces.key('', namespace))?.object.metadata?.deletionTimestamp !== undefined) return;
  const use = listImageUses(table, namespace).find(({ image }) => image === (old as UploadedImage).spec?.image);
  if (use !== undefined) throw conflict(resource.groupResource, name, `${use.user} uses ${use.image}`);
}
