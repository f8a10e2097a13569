import { anonymousClaimName, objectId, type Plan, type Project } from '#compose';
import { nameRisk, type Risk } from '#plans';
import { findWorkload, isDeclared, selectRemovable } from '../control/removal';
import { containersOf } from '../state/image-facts';
import {
  asJob,
  hasPods,
  type LiveObject,
  type ProjectObjects,
  serviceOf,
  volumesByClaim,
} from '../state/project-objects';
import { type FilesContent } from './files-content';
import { memberNames, withGuests } from './up-flags';

type Wanted = Pick<FilesContent, 'services' | 'scheduled' | 'manualJobs' | 'objects' | 'dependencies' | 'flags'> & {
  readonly declared: Iterable<string>;
};

/** What the files no longer have. `run` removes nothing. */
export function findGone(objects: ProjectObjects, wanted: Wanted, existing: readonly LiveObject[]): LiveObject[] {
  const { services, scheduled = [], manualJobs = [], dependencies, flags } = wanted;
  if (flags.oneOff !== undefined) return [];
  const planned = [...wanted.objects, ...services.map(({ workload }) => workload)].map(objectId);
  const kept = new Set([...planned, ...wanted.declared]);
  // The objects of a manual job that has no workload are those of `run`.
  const retired = flags.named.length > 0 ? [] : manualJobs.filter((name) => findWorkload(name, existing));
  const project = {
    services: dependencies,
    selected: [...[...services, ...scheduled].flatMap(memberNames), ...retired],
  };
  const scope = { objects, project, removesOrphans: flags.removeOrphans === true };
  return selectRemovable(scope, existing, (object) => object.kind === 'Pod' || kept.has(objectId(object)));
}

/** The objects of the services that other files have deployed, and that stay. */
export function selectOrphans(
  project: Project,
  existing: readonly LiveObject[],
  gone: readonly LiveObject[],
): LiveObject[] {
  const services = existing
    .filter((one) => hasPods(one) && !isDeclared(one, project) && !gone.includes(one))
    .map(serviceOf);
  return existing.filter((one) => services.includes(serviceOf(one)) && !gone.includes(one));
}

/** A database starts empty if it gets another name and has an anonymous volume, or if its volume is renamed or no longer mounted. That looks like lost data. */
export function findLeftVolumeRisks(plan: Plan, existing: readonly LiveObject[], gone: readonly LiveObject[]): Risk[] {
  const workloads = plan.services.map(({ workload }) => workload);
  const written = workloads.map(serviceOf);
  const ending = existing.filter((one) => hasPods(one) && (gone.includes(one) || written.includes(serviceOf(one))));
  const [before, after] = [ending.flatMap(listClaimMounts), workloads.flatMap(listClaimMounts)];
  const volumes = volumesByClaim(existing);
  const created = [...volumesByClaim(plan.objects).keys()].filter((claim) => !volumes.has(claim));
  const containers = withGuests(plan.services).map(({ container }) => container);
  return [...volumes].flatMap(([claim, volume]) => {
    if (after.some((one) => one.claim === claim)) return [];
    const isAnonymous = claim === anonymousClaimName(volume);
    const mounts = before.filter((one) => one.claim === claim);
    const isUsedElsewhere = existing.some(
      (one) => hasPods(one) && !ending.includes(one) && listClaimMounts(one).some((mount) => mount.claim === claim),
    );
    const startsEmpty = ({ service, path }: ClaimMount): boolean => {
      if (isAnonymous)
        return containers.some(({ volumeMounts }) => volumeMounts?.some(({ mountPath }) => mountPath === path));
      const successors = after.filter(
        (one) => one.path === path && (one.service === service || !written.includes(service)),
      );
      if (successors.length > 0) return successors.some((one) => created.includes(one.claim));
      // A service that is only removed starts nothing empty.
      return written.includes(service) && !isUsedElsewhere;
    };
    if (!mounts.some(startsEmpty)) return [];
    return {
      name: nameRisk('unmount', claim),
      harm: `the ${isAnonymous ? 'anonymous ' : ''}volume ${volume} is no longer mounted; its data stays in the claim ${claim}, and is not copied`,
      safeWay: `To go on using it, declare a volume with external: true and name: ${claim}, and mount that`,
    };
  });
}

interface ClaimMount {
  readonly service: string | undefined;
  readonly claim: string;
  readonly path: string;
}

function listClaimMounts(workload: LiveObject): ClaimMount[] {
  const { template } = asJob(workload).spec ?? {};
  const mounts = containersOf(template).flatMap(({ volumeMounts = [] }) => volumeMounts);
  return mounts.flatMap(({ name, mountPath: path }) => {
    const claim = template?.spec?.volumes?.find((one) => one.name === name)?.persistentVolumeClaim?.claimName;
    return claim === undefined ? [] : { service: serviceOf(workload), claim, path };
  });
}
