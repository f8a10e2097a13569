import { objectId } from '#compose';
import { selectRemovable } from '../control/removal';
import { type LiveObject, type ProjectObjects } from '../state/project-objects';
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
