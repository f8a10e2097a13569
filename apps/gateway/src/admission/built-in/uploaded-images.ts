import { type Deployment, type Pod, resources } from '#api';
import {
  formatPins,
  imageNamesOf,
  objectNameOf,
  pinAnnotation,
  readPins,
  type UploadedImage,
  uploadedImages,
} from '#images/pins';
import { conflict, jsonEquals } from '#machinery';
import { type ResourceTable } from '../../core/resources/resource-table';
import { findUploadedImages, listImageUses } from '../../extensions/uploads/image-users';
import { type Reader } from '../../storage/registry/reader';
import { type AdmissionPlugin, type AdmissionRequest, refusal } from '../admission';
import { HelmRevisions, isHelmRevision } from './helm-revisions';
import { annotate, changesTemplate, type LatestUploads, pinRollout } from './rollout-versions';

type Resolve = (images: readonly string[]) => Promise<LatestUploads>;

const kindsWithHistory = new Set(['Deployment', 'StatefulSet', 'DaemonSet']);

/** Pins pods and rollouts to versions of uploaded images, and protects the UploadedImages (ADR 57). */
export function uploadedImageAdmission(table: ResourceTable, reader: Reader): AdmissionPlugin {
  const helm = new HelmRevisions(table, reader);
  return {
    name: 'UploadedImage',
    mutate(request) {
      const { resource, subresource, namespace, operation } = request;
      const served = findUploadedImages(table);
      if (served === undefined || resource.isCustom || subresource !== '' || operation === 'DELETE') return undefined;
      const resolve: Resolve = async (images) => {
        // Not from the cache: a rollout follows its upload at once, perhaps through another gateway.
        const found = await Promise.all(images.map((image) => reader.find(served, namespace, objectNameOf(image))));
        const specs = found.flatMap((stored) => (stored?.object as UploadedImage | undefined)?.spec ?? []);
        return new Map(specs.flatMap(({ image, versions: [latest] }) => (latest ? [[image, latest]] : [])));
      };
      if (isHelmRevision(request)) return helm.admit(request, served);
      const hasUploads = (): boolean => served.cache.range(served.keyPrefix(namespace), undefined, 1).length > 0;
      if (kindsWithHistory.has(resource.definition.kind))
        return pinWorkload(request, resolve, hasUploads() ? helm : undefined);
      const isNewPod = operation === 'CREATE' && resource.definition.kind === 'Pod';
      // This spares most pods a read of the store. If the cache is behind, the node looks the image up.
      if (!isNewPod || !hasUploads()) return undefined;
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
  const latest = await resolve(imageNamesOf(pod.spec).filter((image) => !pins.has(image)));
  if (latest.size === 0) return;
  const added = [...latest].map(([image, { id }]) => [image, id] as const);
  pod.metadata = annotate(pod, pinAnnotation, formatPins([...pins, ...added])).metadata;
}

/** @param helm absent if the namespace has no upload to which a release could return */
async function pinWorkload(request: AdmissionRequest, resolve: Resolve, helm?: HelmRevisions): Promise<void> {
  const workload = request.object as Deployment;
  const rollback = await helm?.findRollback(request);
  const needsUploads = rollback !== undefined || changesTemplate(workload, request.old);
  const latest = await resolve(needsUploads ? imageNamesOf(workload.spec?.template?.spec) : []);
  pinRollout(workload, request.old, latest, rollback);
}

function checkUnused(table: ResourceTable, { resource, namespace, name, old }: AdmissionRequest): void {
  const namespaces = table.require(resources.namespaces);
  if (namespaces.cache.get(namespaces.key('', namespace))?.object.metadata?.deletionTimestamp !== undefined) return;
  const use = listImageUses(table, namespace).find(({ image }) => image === (old as UploadedImage).spec?.image);
  if (use !== undefined) throw conflict(resource.groupResource, name, `${use.user} uses ${use.image}`);
}
