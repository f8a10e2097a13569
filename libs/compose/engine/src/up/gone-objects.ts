import { anonymousClaimName, objectId, type Plan, type Project } from '#compose';
import { nameRisk, type Risk } from '#plans';
import { findWorkload, isDeclared, selectRemovable, uses } from '../control/removal';
import { hasPods, type LiveObject, type ProjectObjects, serviceOf, volumesByClaim } from '../state/project-objects';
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

/** A database that gets another name, or a named volume instead of its anonymous one, starts empty. That looks like lost data. */
export function findLeftVolumeRisks(plan: Plan, existing: readonly LiveObject[], gone: readonly LiveObject[]): Risk[] {
  const planned = volumesByClaim(plan.objects);
  const written = plan.services.map(({ workload }) => serviceOf(workload));
  const ending = existing.filter((one) => hasPods(one) && (gone.includes(one) || written.includes(serviceOf(one))));
  return [...volumesByClaim(existing)].flatMap(([claim, volume]) => {
    const wasMounted = ending.some((one) => uses(one, { kind: 'PersistentVolumeClaim', metadata: { name: claim } }));
    // A service that is only removed starts nothing empty.
    const [, path] = volume.split(':');
    const hasSuccessor = withGuests(plan.services).some(({ container }) =>
      container.volumeMounts?.some(({ mountPath }) => mountPath === path),
    );
    if (!wasMounted || claim !== anonymousClaimName(volume) || planned.has(claim) || !hasSuccessor) return [];
    return {
      name: nameRisk('unmount', claim),
      harm: `the anonymous volume ${volume} is no longer mounted; its data stays in the claim ${claim}, and is not copied`,
      safeWay: `To go on using it, declare a volume with external: true and name: ${claim}, and mount that`,
    };
  });
}
