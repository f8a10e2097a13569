import { resources } from '#api';
import { directoryLabel } from '#compose';
import { ignoring } from '#machinery';
import { findDataAtRisk } from '../state/container-data';
import { deleteVersionHolds } from '../state/held-versions';
import { removeNamespaceIfEmpty } from '../state/namespace';
import { recordNodePaths } from '../state/node-paths';
import { isClaim, isWorkload, type LiveObject, serviceOf, shownName } from '../state/project-objects';
import { deleteReleases, listReleases } from '../state/releases';
import { checkServiceNames } from '../state/replicas';
import { type Session } from '../state/session';
import {
  checkWholePods,
  formatServices,
  inStopOrder,
  isDeclared,
  selectClaims,
  selectRemovable,
  uses,
} from './removal';

export interface DownOptions {
  readonly volumes?: boolean;
  readonly removeOrphans?: boolean;
  /** Seconds. */
  readonly timeout?: number;
}

/** Removes the services of the files, each before those that it depends on. Volumes go only with `--volumes`. */
export async function down(session: Session, named: readonly string[], options: DownOptions): Promise<void> {
  const { objects, project, reporter } = session;
  const scope = {
    objects,
    project,
    named,
    removesOrphans: options.removeOrphans === true || objects.files === undefined,
  };
  const owned = await objects.owned();
  await checkServiceNames(session, named);
  checkWholePods(owned, named);
  if (owned.length === 0) reporter.say(`Project ${objects.project} has nothing in the namespace ${objects.namespace}`);
  const removable = selectRemovable(scope, owned);
  const inContainers = await findDataAtRisk(session);
  await recordNodePaths(session, owned);
  for (const group of inStopOrder(removable.filter(isWorkload))) await removeWorkloads(session, group, options.timeout);
  await objects.remove(removable.filter((object) => !isWorkload(object)));
  for (const [service, paths] of inContainers) {
    if (removable.some((object) => serviceOf(object) === service))
      reporter.say(
        `Deleted the data of ${service} in ${paths.join(', ')}, which was in its container and in no volume`,
      );
  }
  const staying = owned.filter((object) => isWorkload(object) && !removable.includes(object));
  if (named.length === 0) reportKeptServices(session, staying);
  const isWholeProject = staying.length === 0 && named.length === 0;
  if (isWholeProject) await deleteVersionHolds(objects);
  const releases = isWholeProject ? await listReleases(objects) : [];
  await deleteReleases(objects, releases);
  if (releases.length > 0) reporter.say(`Releases of ${objects.project} removed`);
  await removeOrKeepClaims(session, named, owned, staying, options);
  if (await removeNamespaceIfEmpty(objects)) reporter.say(`Namespace ${objects.namespace} removed`);
}

function reportKeptServices({ project, reporter }: Session, workloads: readonly LiveObject[]): void {
  const inactive = formatServices(workloads.filter((workload) => isDeclared(workload, project)));
  const orphans = formatServices(workloads.filter((workload) => !isDeclared(workload, project)));
  if (inactive) reporter.say(`Kept the services ${inactive} of inactive profiles; --profile '*' removes them`);
  if (orphans) reporter.say(`Kept the services ${orphans} of other files; --remove-orphans removes them`);
}

async function removeWorkloads(
  { objects, reporter }: Session,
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

async function removeOrKeepClaims(
  { objects, project, reporter }: Session,
  named: readonly string[],
  owned: readonly LiveObject[],
  staying: readonly LiveObject[],
  { volumes: deletesVolumes = false }: DownOptions,
): Promise<void> {
  const { client, namespace } = objects;
  const reportKept = (kept: readonly LiveObject[], reason: string): void => {
    if (kept.length > 0)
      reporter.say(`Kept the volumes ${kept.map(({ metadata }) => metadata?.name).join(', ')}${reason}`);
  };
  const claims = owned.filter(isClaim);
  const isMeant = (claim: LiveObject): boolean =>
    named.length === 0 || owned.some((one) => isWorkload(one) && !staying.includes(one) && uses(one, claim));
  const selected =
    project === undefined
      ? claims.filter((claim) => isMeant(claim) && !claim.metadata?.labels?.[directoryLabel])
      : selectClaims(objects, named.length === 0 ? project : { ...project, selected: named }, owned);
  if (named.length === 0)
    reportKept(
      claims.filter((claim) => !selected.includes(claim)),
      `, which are external, stand for directories, or are not mounted by these services; kubectl -n ${namespace} delete pvc NAME deletes one`,
    );
  if (!deletesVolumes) return reportKept(selected, '; down --volumes deletes them');
  const pods = (await client.list(resources.pods, { namespace })).items.map((pod) => ({ ...pod, kind: 'Pod' }));
  for (const claim of selected) {
    const user = [...staying, ...pods].find((one) => uses(one, claim));
    if (user === undefined) await objects.remove([claim]);
    const name = claim.metadata?.name;
    reporter.say(user ? `Kept the volume ${name}, which ${shownName(user)} still uses` : `Volume ${name} removed`);
  }
}
