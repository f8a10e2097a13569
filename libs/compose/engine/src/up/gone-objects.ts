import { anonymousClaimName, objectId, type Plan, type Project, type Warn } from '#compose';
import { isDeclared, selectRemovable, uses } from '../control/removal';
import { hasPods, type LiveObject, type ProjectObjects, serviceOf, volumesByClaim } from '../state/project-objects';
import { type FilesContent } from './files-content';
import { memberNames } from './up-flags';

type Wanted = Pick<FilesContent, 'services' | 'scheduled' | 'objects' | 'dependencies' | 'flags'> & {
  readonly declared: Iterable<string>;
};

/** What the files no longer have. `run` removes nothing. */
export function findGone(objects: ProjectObjects, wanted: Wanted, existing: readonly LiveObject[]): LiveObject[] {
  const { services, dependencies, flags } = wanted;
  if (flags.oneOff !== undefined) return [];
  const planned = [...wanted.objects, ...services.map(({ workload }) => workload)].map(objectId);
  const kept = new Set([...planned, ...wanted.declared]);
  const project = { services: dependencies, selected: [...services, ...(wanted.scheduled ?? [])].flatMap(memberNames) };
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

/** An anonymous volume belongs to the name of its service. So a renamed database starts empty, which looks like lost data. */
export function reportLeftVolumes(
  plan: Plan,
  existing: readonly LiveObject[],
  gone: readonly LiveObject[],
  warn: Warn,
): void {
  const planned = volumesByClaim(plan.objects);
  for (const [claim, volume] of volumesByClaim(existing)) {
    const isOfRemoved = gone.some(
      (one) => hasPods(one) && uses(one, { kind: 'PersistentVolumeClaim', metadata: { name: claim } }),
    );
    if (isOfRemoved && claim === anonymousClaimName(volume) && !planned.has(claim))
      warn(
        undefined,
        `the data of the anonymous volume ${volume} stays in the claim ${claim}, and only a service with that name gets it again`,
      );
  }
}
