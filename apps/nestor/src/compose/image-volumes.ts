import { posix } from 'node:path';
import { type Container, resources } from '#api';
import { type DataDirectory } from '#cluster';
import { isReplicated, labelValue, type Project, roleLabel, type ServicePlan, type Warn } from '#compose';
import { type DeepReadonly, errorMessage, groupBy, UserError } from '#machinery';
import { type ImageRuntime, inspectImage, isEngine, runtimeOf } from '../image/cluster-images';
import { type VolumeCopier } from './copy-volumes';
import { splitByService } from './pod-members';
import { type ProjectObjects, serviceOf } from './project-objects';

const pullPolicies = { always: 'Always', missing: 'IfNotPresent', never: 'Never' };

/** What the images add to the files, by service. The paths are `VOLUME`s on which the files mount nothing. */
export interface ImageVolumes {
  /** These get claims. */
  readonly claimed: Map<string, readonly string[]>;
  /** A running container has these without a claim, so replacing it would delete their data. */
  readonly inContainer: Map<string, readonly string[]>;
  readonly imageIds: Map<string, string>;
  readonly healthChecks: Map<string, object | undefined>;
}

export interface ImageVolumesRequest {
  readonly project: Project;
  readonly objects: ProjectObjects;
  readonly copier: VolumeCopier;
  readonly warn: Warn;
  /** Overrides `pull_policy`. */
  readonly pull?: keyof typeof pullPolicies;
}

/** Kubernetes deletes the data in a `VOLUME` with its container, and Docker Compose keeps it. Pulls missing images to find the paths. */
export async function findImageVolumes(
  services: readonly Pick<ServicePlan, 'name' | 'container' | 'pullPod' | 'build'>[],
  directory: DataDirectory,
  { project, objects, copier, warn, pull }: ImageVolumesRequest,
): Promise<ImageVolumes> {
  const runtime = await runtimeOf(directory);
  const read = (image = '') => inspectImage(directory, runtime, image);
  const containerData = await findContainerData(objects, directory);
  const found: ImageVolumes = {
    claimed: new Map(),
    inContainer: new Map(),
    imageIds: new Map(),
    healthChecks: new Map(),
  };
  const searches = services.map(async ({ name, container, pullPod, build }) => {
    const imagePullPolicy = pull === undefined ? container.imagePullPolicy : pullPolicies[pull];
    const containers = pullPod.spec?.containers.map((one) => ({ ...one, imagePullPolicy })) ?? [];
    const pod = { ...pullPod, spec: { ...pullPod.spec, containers } };
    const present = imagePullPolicy === 'Always' && build === undefined ? undefined : await read(container.image);
    const image = present ?? (await copier.run(name, pod).then(() => read(container.image)));
    if (image === undefined)
      return warn(
        undefined,
        `the image of ${name} is on another machine; list its VOLUMEs under volumes to keep their data`,
      );
    const paths = unmountedPaths(image.volumes, container, runtime);
    const service = project.services[name] ?? {};
    const inContainer = service.deploy?.mode === 'global' ? [] : (containerData.get(labelValue(name)) ?? []);
    found.imageIds.set(name, image.id);
    // A new probe would replace the container that has the data.
    if (inContainer.length === 0) found.healthChecks.set(name, image.healthcheck);
    if (inContainer.length > 0) found.inContainer.set(name, inContainer);
    else if (paths.length === 0) return;
    else if (!isReplicated(service)) found.claimed.set(name, paths);
    else warn(undefined, `${name} has replicas, so the data in VOLUME ${paths.join(', ')} ends with each container`);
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

/** The `VOLUME`s whose data is in the only running container of a service, by the label of the service. */
export async function findContainerData(
  objects: ProjectObjects,
  directory: DataDirectory,
): Promise<Map<string, string[]>> {
  const pods = (await objects.list(resources.pods))
    .filter(({ metadata }) => metadata?.deletionTimestamp === undefined && !metadata?.labels?.[roleLabel])
    .filter(({ status }) => status?.phase !== 'Failed' && status?.phase !== 'Succeeded')
    .flatMap(splitByService);
  const runtime = await runtimeOf(directory);
  const found = new Map<string, string[]>();
  for (const [service, [pod, ...replicas]] of groupBy(pods, (one) => serviceOf(one) ?? '')) {
    const [status] = pod?.status?.containerStatuses ?? [];
    if (status?.state?.running === undefined || replicas.length > 0) continue;
    const paths = unmountedPaths(
      (await inspectImage(directory, runtime, status.imageID))?.volumes,
      pod?.spec?.containers[0],
      runtime,
    );
    if (paths.length > 0) found.set(service, paths);
  }
  return found;
}

/** Without an engine, a `VOLUME` below a mount has its data in that mount, where a claim would hide it. */
function unmountedPaths(
  volumes: readonly string[] | undefined,
  container: DeepReadonly<Container> | undefined,
  runtime: ImageRuntime,
): string[] {
  const mounts = (container?.volumeMounts ?? []).map(({ mountPath }) => mountPath);
  const isMounted = (path: string): boolean =>
    mounts.some((mount) => path === mount || (!isEngine(runtime) && path.startsWith(`${mount}/`)));
  const paths = new Set(volumes?.map((path) => posix.resolve('/', path)));
  return [...paths].filter((path) => path !== '/' && !isMounted(path)).sort();
}
