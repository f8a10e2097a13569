import { resources } from '#api';
import { ComposeError, labelValue, loadProject, locateFiles, type Project, projectNameOf } from '#compose';
import { ignoring, UserError } from '#machinery';
import { type ClusterOptions, withCluster } from './cluster';
import { removeNamespaceIfEmpty } from './namespace';
import { namespaceOf, projectOptionsOf, warningPrinter, withProjectErrors } from './options';
import { isClaim, isWorkload, type LiveObject, ProjectObjects, serviceOf, shownName } from './project-objects';
import {
  formatServices,
  inStopOrder,
  isDeclared,
  type Scope,
  selectClaims,
  selectRemovable,
  servicesIn,
  uses,
} from './removal';
import { checkServiceNames } from './replicas';
import { describeTarget } from './target';

export interface DownOptions extends ClusterOptions {
  readonly volumes?: boolean;
  readonly removeOrphans?: boolean;
  /** Seconds. */
  readonly timeout?: number;
}

/** Removes the services of the files, each before those that it depends on. Volumes go only with `--volumes`. */
export async function down(options: DownOptions, named: readonly string[] = []): Promise<void> {
  const { name, files, project } = await withProjectErrors(() => readProject(options));
  await withCluster(options, async (cluster) => {
    const { client, directory } = cluster;
    const objects = new ProjectObjects(client, name, namespaceOf(name, options), files);
    const scope = { objects, project, named, removesOrphans: options.removeOrphans === true || files === undefined };
    const owned = await objects.owned();
    await checkServiceNames(objects, named, options);
    checkWholePods(owned, named);
    if (owned.length === 0) console.log(`Project ${name} has nothing in the namespace ${objects.namespace}`);
    const removable = selectRemovable(scope, owned);
    const hasImages = directory !== undefined && !(await describeTarget(cluster, objects.namespace)).isSimulated;
    const inContainers = hasImages
      ? await (await import('./image-volumes.js')).findContainerData(objects, directory)
      : [];
    for (const group of inStopOrder(removable.filter(isWorkload))) await stop(objects, group, options.timeout);
    await objects.remove(removable.filter((object) => !isWorkload(object)));
    for (const [service, paths] of inContainers) {
      if (removable.some((object) => serviceOf(object) === service))
        console.log(
          `Deleted the data of ${service} in ${paths.join(', ')}, which was in its container and in no volume`,
        );
    }
    const staying = owned.filter((object) => isWorkload(object) && !removable.includes(object));
    if (named.length === 0) reportKeptServices(staying, project);
    await removeOrKeepClaims(scope, owned, staying, options);
    if (await removeNamespaceIfEmpty(objects)) console.log(`Namespace ${objects.namespace} removed`);
  });
}

/** Without `files`, the whole project is meant: as in Docker, a name without a file selects everything that has this name. */
export function readProject(options: DownOptions): { name: string; files?: readonly string[]; project?: Project } {
  const source = projectOptionsOf(options, () => undefined);
  if (options.projectName && options.file === undefined) return { name: projectNameOf(source) };
  let files: readonly string[] | undefined;
  try {
    files = locateFiles(source);
    const project = loadProject(source, [], { readsEnvFiles: false });
    return { name: project.name, files, project };
  } catch (error) {
    // A mistake in a file must not keep its services running. But only the file can tell which volumes are meant.
    if (!(error instanceof ComposeError) || ((files ?? options.file) && options.volumes === true)) throw error;
    const name = projectNameOf(source);
    warningPrinter()(error.position, error.message);
    return { name, files: files ?? options.file };
  }
}

function reportKeptServices(workloads: readonly LiveObject[], project?: Project): void {
  const inactive = formatServices(workloads.filter((workload) => isDeclared(workload, project)));
  const orphans = formatServices(workloads.filter((workload) => !isDeclared(workload, project)));
  if (inactive) console.log(`Kept the services ${inactive} of inactive profiles; --profile '*' removes them`);
  if (orphans) console.log(`Kept the services ${orphans} of other files; --remove-orphans removes them`);
}

/** @throws UserError if a named service shares its pod with one that is not named */
export function checkWholePods(owned: readonly LiveObject[], named: readonly string[]): void {
  const isNamed = (service: string): boolean => named.map(labelValue).includes(service);
  const split = owned
    .filter(isWorkload)
    .map(servicesIn)
    .find((members) => members.some(isNamed) && !members.every(isNamed));
  if (split !== undefined)
    throw new UserError(`${split.join(', ')} share a pod, and end only together; name all of them`);
}

async function stop(
  objects: ProjectObjects,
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
  for (const service of services) console.log(`Service ${service} removed`);
}

async function removeOrKeepClaims(
  { objects, project, named = [] }: Scope,
  owned: readonly LiveObject[],
  staying: readonly LiveObject[],
  { volumes: deletesVolumes = false }: DownOptions,
): Promise<void> {
  const { client, namespace } = objects;
  const reportKept = (kept: readonly LiveObject[], reason: string): void => {
    if (kept.length > 0)
      console.log(`Kept the volumes ${kept.map(({ metadata }) => metadata?.name).join(', ')}${reason}`);
  };
  const claims = owned.filter(isClaim);
  const isMeant = (claim: LiveObject): boolean =>
    named.length === 0 || owned.some((one) => isWorkload(one) && !staying.includes(one) && uses(one, claim));
  const selected =
    project === undefined
      ? claims.filter(isMeant)
      : selectClaims(objects, named.length === 0 ? project : { ...project, selected: named }, owned);
  if (named.length === 0)
    reportKept(
      claims.filter((claim) => !selected.includes(claim)),
      `, which are external or not mounted by these services; kubectl -n ${namespace} delete pvc NAME deletes one`,
    );
  if (!deletesVolumes) return reportKept(selected, '; down --volumes deletes them');
  const pods = (await client.list(resources.pods, { namespace })).items.map((pod) => ({ ...pod, kind: 'Pod' }));
  for (const claim of selected) {
    const user = [...staying, ...pods].find((one) => uses(one, claim));
    if (user === undefined) await objects.remove([claim]);
    const name = claim.metadata?.name;
    console.log(user ? `Kept the volume ${name}, which ${shownName(user)} still uses` : `Volume ${name} removed`);
  }
}
