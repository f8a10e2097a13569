import {
  type ControllerRevision,
  type CronJob,
  type Deployment,
  type Pod,
  type PodTemplateSpec,
  resources,
} from '#api';
import { isFinished, type Release, releases } from '#compose/releases';
import { imageNamesOf, listPins, readPins, uploadedImages } from '#images/pins';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { type ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';

export interface ImageUse {
  /** `deployment/shop` */
  readonly user: string;
  readonly image: string;
  /** Undefined if the user gets the current version. */
  readonly id: string | undefined;
}

type Template = DeepReadonly<PodTemplateSpec> | undefined;

const inSpec = (object: unknown): Template => (object as Deployment | undefined)?.spec?.template;

/** Where each kind has its pod. ReplicaSets and ControllerRevisions are the rollout histories. */
const holders = [
  [resources.deployments, inSpec],
  [resources.statefulSets, inSpec],
  [resources.daemonSets, inSpec],
  [resources.cronJobs, (object: unknown): Template => inSpec((object as CronJob).spec?.jobTemplate)],
  [resources.jobs, inSpec],
  [resources.replicaSets, inSpec],
  [resources.replicationControllers, inSpec],
  [resources.controllerRevisions, (object: unknown): Template => inSpec((object as ControllerRevision).data)],
  [resources.pods, (object: unknown): Template => object as Pod],
] as const;

/** Undefined until the first upload has created the CRD. */
export function findUploadedImages(table: ResourceTable): ServedResource | undefined {
  return table.find(uploadedImages.group, uploadedImages.version, uploadedImages.plural);
}

export function cachedObjects<T extends KubernetesObject>(
  resource: ServedResource,
  namespace: string,
): DeepReadonly<T>[] {
  return resource.cache.range(resource.keyPrefix(namespace)).map(({ object }) => object as DeepReadonly<T>);
}

/** All uses of image names in a namespace, according to the cache. */
export function listImageUses(table: ResourceTable, namespace: string): ImageUse[] {
  const ofWorkloads = holders.flatMap(([definition, templateOf]) =>
    cachedObjects(table.require(definition), namespace).flatMap((object) => {
      const user = `${definition.singular}/${object.metadata?.name}`;
      try {
        const pins = readPins(templateOf(object));
        return imageNamesOf(templateOf(object)?.spec).map((image) => ({ user, image, id: pins.get(image) }));
      } catch (error) {
        // The data of a ControllerRevision has no schema, so it need not be a pod template.
        if (definition === resources.controllerRevisions && error instanceof TypeError) return [];
        throw error;
      }
    }),
  );
  // The releases of a Compose project or a Helm chart outlive its workloads and their rollout histories.
  const ofReleases = [resources.configMaps, resources.secrets].flatMap((definition) =>
    cachedObjects(table.require(definition), namespace).flatMap((object) =>
      listPins(object).map(([image, id]) => ({ user: `${definition.singular}/${object.metadata?.name}`, image, id })),
    ),
  );
  const served = table.find(releases.group, releases.version, releases.plural);
  // A release that waits has no workloads yet.
  const unfinished = (served === undefined ? [] : cachedObjects<Release>(served, namespace)).filter(
    (one) => !isFinished(one),
  );
  const ofUnfinished = unfinished.flatMap(({ metadata }) =>
    listPins({ metadata }).map(([image, id]) => ({ user: `release/${metadata?.name}`, image, id })),
  );
  return [...ofWorkloads, ...ofReleases, ...ofUnfinished];
}
