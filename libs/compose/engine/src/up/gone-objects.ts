import { objectId, type Project } from '#compose';
import { findWorkload, isDeclared, selectRemovable } from '../control/removal';
import { hasPods, type LiveObject, type ProjectObjects, serviceOf } from '../state/project-objects';
import { type FilesContent } from './files-content';
import { memberNames } from './up-flags';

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
