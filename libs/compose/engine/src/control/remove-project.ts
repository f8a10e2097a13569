// The steps of `down`. On servers the release controller runs them, so they need no files, and each can be repeated.
import { resources } from '#api';
import { type Removal } from '#compose/releases';
import { ignoring, UserError } from '#machinery';
import { isPodTerminal } from '#pods';
import { deleteVersionHolds } from '../state/held-versions';
import { recordNodePaths } from '../state/node-paths';
import {
  hasPods,
  isClaim,
  isScheduled,
  isWorkload,
  type LiveObject,
  type ProjectObjects,
  serviceOf,
  shownName,
} from '../state/project-objects';
import { deleteRecords, listHistory } from '../state/records';
import { type ApiSession } from '../state/session';
import { isHookPod, isRunPod, removeHookPods } from './hooks';
import { checkWholePods, inStopOrder, selectRemovable, uses } from './removal';
import { hasExited, listPods } from './workload-control';

/** The objects other than claims that a removal deletes, and the workloads that stay. */
export function divideProject(objects: ProjectObjects, removal: Omit<Removal, 'claims'>, owned: readonly LiveObject[]) {
  const { named, removesOrphans, onlyStopped } = removal;
  const project = removal.project && {
    selected: removal.project.selected,
    services: Object.fromEntries(removal.project.declared.map((name) => [name, {}])),
  };
  checkWholePods(owned, named);
  const isOneOffThatStays = (object: LiveObject): boolean => onlyStopped === true && isRunPod(object);
  const removable = selectRemovable({ objects, project, named, removesOrphans }, owned, isOneOffThatStays);
  return { removable, staying: owned.filter((object) => hasPods(object) && !removable.includes(object)) };
}

/**
 * Removes the services as they are now, each before those that it depends on, and then only the claims that the removal names.
 * @param afterStep lets a release save what has been reported
 */
export async function removeProject(
  session: ApiSession,
  removal: Removal,
  afterStep?: () => Promise<void>,
): Promise<void> {
  const { objects, reporter } = session;
  const owned = await objects.owned();
  const { removable, staying } = divideProject(objects, removal, owned);
  if (removal.onlyStopped === true) await checkStopped(objects, removable.filter(isWorkload));
  await recordNodePaths(session, owned);
  // These go first, so that no hook or run is at work without the services that it needs.
  await removeHookPods(session, removable.filter(isHookPod));
  await objects.remove(removable.filter(isScheduled));
  for (const one of removable.filter(isScheduled)) reporter.say(`Service ${serviceOf(one)} removed`);
  for (const group of inStopOrder(removable.filter(isWorkload))) {
    await removeWorkloads(session, group, removal.timeout);
    await afterStep?.();
  }
  await objects.remove(removable.filter((object) => !hasPods(object)));
  if (staying.length === 0 && removal.named.length === 0) {
    await deleteVersionHolds(objects);
    const records = await listHistory(objects);
    await deleteRecords(objects, records);
    if (records.length > 0) reporter.say(`Releases of ${objects.project} removed`);
  }
  const users = removal.claims.length === 0 ? [] : [...staying, ...(await listNamespacePods(objects))];
  for (const { uid, name, wayBack } of removal.claims) {
    const claim = owned.find((one) => isClaim(one) && one.metadata?.uid === uid);
    if (claim === undefined) continue;
    const user = users.find((one) => uses(one, claim));
    if (user !== undefined) {
      reporter.say(`Kept the volume ${name}, which ${describeUse(user, objects.namespace)}`);
      continue;
    }
    await objects.remove([claim]);
    reporter.say(`Volume ${name} removed`);
    if (wayBack !== undefined) reporter.say(`  To bring it back: ${wayBack}`);
    await afterStep?.();
  }
}

async function checkStopped(objects: ProjectObjects, workloads: readonly LiveObject[]): Promise<void> {
  for (const workload of workloads)
    if (!(await listPods(objects, workload)).every((pod) => serviceOf(pod) === undefined || hasExited(pod)))
      throw new UserError(`${serviceOf(workload)} has started again, so nothing was removed; see nestor compose ps`);
}

async function removeWorkloads(
  { objects, reporter }: ApiSession,
  workloads: readonly LiveObject[],
  gracePeriodSeconds?: number,
): Promise<void> {
  const services = new Set(workloads.map(serviceOf));
  await objects.delete(workloads);
  const pods = gracePeriodSeconds === undefined ? [] : await objects.list(resources.pods);
  for (const { metadata } of pods.filter((pod) => services.has(serviceOf(pod)))) {
    const key = { namespace: objects.namespace, name: metadata?.name ?? '' };
    // With 0, the API would not wait for the container to end.
    await ignoring(
      objects.client.delete(resources.pods, key, { gracePeriodSeconds: gracePeriodSeconds || 1 }),
      'NotFound',
    );
  }
  await objects.remove(workloads);
  for (const service of services) reporter.say(`Service ${service} removed`);
}

/** Kubernetes keeps a deleted claim for as long as a pod names it, also one that has ended. */
export function describeUse(user: LiveObject, namespace: string): string {
  if (user.kind !== 'Pod' || !isPodTerminal(user)) return `${shownName(user)} still uses`;
  return `the ended ${shownName(user)} still names; first run: kubectl -n ${namespace} delete ${shownName(user)}`;
}

/** Also the pods of other projects. */
export async function listNamespacePods({ client, namespace }: ProjectObjects): Promise<LiveObject[]> {
  return (await client.list(resources.pods, { namespace })).items.map((pod) => ({ ...pod, kind: 'Pod' }));
}
