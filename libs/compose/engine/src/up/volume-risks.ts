// Kubernetes deletes the data of an image's VOLUME with its container, unless a claim is mounted there.
import { isReplicated, type Project, type ServicePlan } from '#compose';
import { nameRisk, type Risk } from '#plans';
import { unmountedPaths } from '../state/container-data';
import { containersOf, readImageFacts } from '../state/image-facts';
import { asJob, type LiveObject } from '../state/project-objects';

interface VolumeFacts {
  readonly project: Project;
  /** By service: all `VOLUME`s of its image. */
  readonly declared: ReadonlyMap<string, readonly string[]>;
  /** On servers, a service must not even start without a place for its data. */
  readonly isProduction: boolean;
}

/**
 * The data that a service loses when it gets new containers.
 * @param live its deployed workload
 */
export function findImageVolumeRisks(
  { name, container }: Pick<ServicePlan, 'name' | 'container'>,
  live: LiveObject | undefined,
  facts: VolumeFacts,
): Risk[] {
  const volumes = facts.declared.get(name);
  if (isReplicated(facts.project.services[name] ?? {})) {
    const paths = unmountedPaths(volumes, container, { isEngine: false }).join(', ');
    if (paths === '' || (live === undefined && !facts.isProduction)) return [];
    return [
      {
        name: nameRisk('container-data', name),
        harm: `${name} has replicas, so the data in its image's VOLUME ${paths} is deleted with each container`,
        safeWay:
          'Mount a named volume there. If the data need not last, mount { type: volume, target: PATH, x-nestor: { ephemeral: true } }',
      },
    ];
  }
  // On this machine, `protectContainerData` knows the running image.
  if (live === undefined || live.kind === 'Job' || !facts.isProduction || hasRecordedVolumes(live)) return [];
  const running = containersOf(asJob(live).spec?.template).find((one) => one.name === container.name);
  const paths = running === undefined ? '' : unmountedPaths(volumes, running, { isEngine: false }).join(', ');
  if (paths === '') return [];
  return [
    {
      name: nameRisk('container-data', name),
      harm: `${name} has the data of its image's VOLUME ${paths} in its container, and this deploy would delete it; the new container gets an empty volume`,
      safeWay: 'First save the data, with nestor compose exec or nestor compose cp',
    },
  ];
}

/** Each `VOLUME` of an image that a node has read has got a claim. */
function hasRecordedVolumes(live: LiveObject): boolean {
  const facts = Object.values(readImageFacts(live) ?? {});
  return facts.length > 0 && facts.every(({ isAssumed }) => isAssumed !== true);
}

/** @param unread by image: why it could not be read */
export function describeUnreadImages(unread: ReadonlyMap<string, string>): Risk[] {
  return [...unread].map(([image, cause]) => ({
    name: nameRisk('unread-image', image.replace(/(:[^/]+)?(@.*)?$/, '')),
    harm: `the image ${image} cannot be read (${cause}), so a new VOLUME in it would get no volume, and its data would be deleted with each container`,
    safeWay: 'List each VOLUME of the image under volumes before you accept this',
  }));
}
