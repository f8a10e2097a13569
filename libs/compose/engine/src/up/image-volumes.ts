import { isReplicated, labelValue, type Project, type ServicePlan } from '#compose';
import { errorMessage, UserError } from '#machinery';
import { findContainerData, unmountedPaths } from '../state/container-data';
import { type ProjectObjects } from '../state/project-objects';
import { type LocalImages } from '../state/session';
import { type VolumeCopier } from './copy-volumes';

const pullPolicies = { always: 'Always', missing: 'IfNotPresent', never: 'Never' };

/** What `up` has read from the image of each service, by service. */
export interface ImageVolumes {
  /** The image's `VOLUME` paths on which the Compose file mounts nothing. Each gets a claim. */
  readonly claimed: Map<string, readonly string[]>;
  /** The `VOLUME` paths that a running container has without a claim. Replacing the container would delete their data. */
  readonly inContainer: Map<string, readonly string[]>;
  /** All `VOLUME` paths of the image. */
  readonly declared: Map<string, readonly string[]>;
  /** By image: why it could not be read. */
  readonly unread: Map<string, string>;
  readonly exposedPorts: Map<string, readonly string[]>;
  readonly imageIds: Map<string, string>;
  readonly healthChecks: Map<string, object | undefined>;
}

interface ImageVolumesRequest {
  readonly project: Project;
  readonly objects: ProjectObjects;
  /** Pulls the missing images. A dry run has none, and learns nothing about them. */
  readonly copier?: VolumeCopier;
  /** Overrides `pull_policy`. */
  readonly pull?: keyof typeof pullPolicies;
}

/** Kubernetes deletes the data in a `VOLUME` with its container, and Docker Compose keeps it. Pulls missing images to find the paths. */
export async function findImageVolumes(
  services: readonly Pick<ServicePlan, 'name' | 'container' | 'pullPod' | 'build'>[],
  images: LocalImages,
  { project, objects, copier, pull }: ImageVolumesRequest,
): Promise<ImageVolumes> {
  // Services often share an image. After a pull, it is read again.
  const inspections = new Map<string, ReturnType<LocalImages['inspect']>>();
  const read = (image = '') => {
    const inspection = inspections.get(image) ?? images.inspect(image);
    inspections.set(image, inspection);
    return inspection;
  };
  const containerData = await findContainerData(objects, { isEngine: images.isEngine, inspect: read });
  const found: ImageVolumes = {
    claimed: new Map(),
    inContainer: new Map(),
    declared: new Map(),
    unread: new Map(),
    exposedPorts: new Map(),
    imageIds: new Map(),
    healthChecks: new Map(),
  };
  const searches = services.map(async ({ name, container, pullPod, build }) => {
    const imagePullPolicy = pull === undefined ? container.imagePullPolicy : pullPolicies[pull];
    const containers = pullPod.spec?.containers.map((one) => ({ ...one, imagePullPolicy })) ?? [];
    const pod = { ...pullPod, spec: { ...pullPod.spec, containers } };
    const pullsAgain = copier !== undefined && imagePullPolicy === 'Always' && build === undefined;
    const present = pullsAgain ? undefined : await read(container.image);
    if (present === undefined && copier === undefined) return;
    const image = present ?? (await copier?.run(name, pod).then(() => images.inspect(container.image ?? '')));
    if (image === undefined) return void found.unread.set(container.image ?? '', 'it is on another machine');
    const paths = unmountedPaths(image.volumes, container, images);
    const service = project.services[name] ?? {};
    const inContainer = service.deploy?.mode === 'global' ? [] : (containerData.get(labelValue(name)) ?? []);
    found.imageIds.set(name, image.id);
    found.declared.set(name, image.volumes);
    found.exposedPorts.set(name, image.exposedPorts ?? []);
    // A new probe would replace the container that has the data.
    if (inContainer.length === 0) found.healthChecks.set(name, image.healthcheck);
    if (inContainer.length > 0) found.inContainer.set(name, inContainer);
    else if (paths.length > 0 && !isReplicated(service)) found.claimed.set(name, paths);
  });
  const errors = (await Promise.allSettled(searches)).flatMap((one): unknown =>
    one.status === 'rejected' ? one.reason : [],
  );
  for (const error of errors) if (!(error instanceof UserError)) throw error;
  // All messages end with the same advice, which is printed once.
  const paragraphs = errors.flatMap((error) => errorMessage(error).split('\n\n'));
  if (errors.length > 0)
    throw new UserError(paragraphs.filter((one, at) => paragraphs.lastIndexOf(one) === at).join('\n\n'));
  return found;
}
