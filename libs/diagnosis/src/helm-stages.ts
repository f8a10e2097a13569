// When `helm install` creates and deletes the objects of a release, after Helm's pkg/action/install.go and hooks.go. It installs the
// folder `crds`, runs the pre-install hooks, creates the ordinary objects, and runs the post-install hooks.
import { type PlannedObject } from './snapshot';

export type HookEvent = 'pre-install' | 'post-install';

/** Why an object does not exist when it is needed. */
export type Absence = 'later' | 'deleted' | 'not-installed';

function annotationOf({ manifest }: PlannedObject, name: string): string {
  return String(manifest.metadata?.annotations?.[`helm.sh/${name}`] ?? '');
}

function listIn(object: PlannedObject, annotation: string): string[] {
  return annotationOf(object, annotation)
    .split(',')
    .map((entry) => entry.trim().toLowerCase())
    .filter(Boolean);
}

/** Empty for an ordinary object. */
export function hookEventsOf(object: PlannedObject): string[] {
  return listIn(object, 'hook');
}

/** Helm takes anything but an integer for 0. */
export function hookWeightOf(object: PlannedObject): number {
  const text = annotationOf(object, 'hook-weight');
  return /^[+-]?\d+$/.test(text) ? Number(text) : 0;
}

/** Helm deletes such a hook after the last hook of its event. It never deletes a CRD. */
export function isDeletedAfterHooks(object: PlannedObject): boolean {
  const isDeletable = object.ref.kind === object.manifest.kind && object.ref.kind !== 'CustomResourceDefinition';
  return (
    isDeletable && hookEventsOf(object).length > 0 && listIn(object, 'hook-delete-policy').includes('hook-succeeded')
  );
}

/** Helm waits for a hook of these kinds to finish before it goes on. */
export function isAwaited({ ref }: PlannedObject): boolean {
  return ref.kind === 'Job' || ref.kind === 'Pod';
}

/** The hooks of an event run by weight, and then by name. The kind decides only between equal names, as in the order of `objects`. */
function runsBefore(objects: readonly PlannedObject[], first: PlannedObject, second: PlannedObject): boolean {
  if (hookWeightOf(first) !== hookWeightOf(second)) return hookWeightOf(first) < hookWeightOf(second);
  const firstName = first.manifest.metadata?.name ?? '';
  const secondName = second.manifest.metadata?.name ?? '';
  return firstName === secondName ? objects.indexOf(first) < objects.indexOf(second) : firstName < secondName;
}

/**
 * Why `needed` does not exist for `user`. Undefined if it does. Objects from outside of the release are taken to exist.
 * @param event at which `user` runs as a hook. Absent: `user` can wait until the installation has ended
 */
export function absenceOf(
  objects: readonly PlannedObject[],
  needed: PlannedObject,
  user: PlannedObject,
  event?: HookEvent,
): Absence | undefined {
  if (needed.release !== user.release || needed.isInCrdsFolder) return undefined;
  const events = hookEventsOf(needed);
  if (events.length === 0) return event === 'pre-install' ? 'later' : undefined;
  const isPre = events.includes('pre-install');
  const isPost = events.includes('post-install');
  if (!isPre && !isPost) return 'not-installed';
  if (event === undefined) return isDeletedAfterHooks(needed) ? 'deleted' : undefined;
  if (events.includes(event) && runsBefore(objects, needed, user)) return undefined;
  if (event === 'pre-install' || !isPre) return 'later';
  if (!isDeletedAfterHooks(needed)) return undefined;
  return isPost ? 'later' : 'deleted';
}
