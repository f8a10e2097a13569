import { resources } from '#api';
import { ComposeError, labelValue, loadProject, locateFiles, type Project, projectNameOf } from '#compose';
import { ignoring } from '#machinery';
import { type ClusterOptions, withCluster } from './cluster';
import { removeNamespaceIfEmpty } from './namespace';
import { namespaceOf, projectOptionsOf, warningPrinter, withProjectErrors } from './options';
import { isClaim, isWorkload, type LiveObject, ProjectObjects, serviceOf, shownName } from './project-objects';
import { formatServices, isDeclared, type Scope, selectClaims, selectRemovable, uses } from './removal';
import { dependsOnAnnotation } from './revisions';
import { describeTarget } from './target';

export interface DownOptions extends ClusterOptions {
  readonly volumes?: boolean;
  readonly removeOrphans?: boolean;
  /** Seconds. */
  readonly timeout?: number;
}

/** Removes the services of the files, each before those that it depends on. Volumes go only with `--volumes`. */
export async function down(options: DownOptions): Promise<void> {
  const { name, files, project } = await withProjectErrors(() => readProject(options));
  await withCluster(options, async (cluster) => {
    const { client, directory } = cluster;
    const objects = new ProjectObjects(client, name, namespaceOf(name, options), files);
    const scope = { objects, project, removesOrphans: options.removeOrphans === true || files === undefined };
    const owned = await objects.owned();
    if (owned.length === 0) console.log(`Project ${name} has nothing in the namespace ${objects.namespace}`);
    const removable = selectRemovable(scope, owned);
    const hasImages = directory !== undefined && !(await describeTarget(cluster, objects.namespace)).isSimulated;
    const inContainers = hasImages
      ? await (await import('./image-volumes.js')).findContainerData(objects, directory)
      : [];
    for (let remaining = removable.filter(isWorkload); remaining.length > 0;) {
      const next = withoutDependents(remaining);
      await stop(objects, next, options.timeout);
      remaining = remaining.filter((workload) => !next.includes(workload));
    }
    await objects.remove(removable.filter((object) => !isWorkload(object)));
    for (const [service, paths] of inContainers) {
      if (removable.some((object) => serviceOf(object) === service))
        console.log(
          `Deleted the data of ${service} in ${paths.join(', ')}, which was in its container and in no volume`,
        );
    }
    const staying = owned.filter((object) => isWorkload(object) && !removable.includes(object));
    reportKeptServices(staying, project);
    await removeOrKeepClaims(scope, owned, staying, options);
    if (await removeNamespaceIfEmpty(objects)) console.log(`Namespace ${objects.namespace} removed`);
  });
}

/** Without `files`, the whole project is meant: as in Docker, a name without a file selects everything that has this name. */
function readProject(options: DownOptions): { name: string; files?: readonly string[]; project?: Project } {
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

/** The workloads that no other one depends on. All of them, if updates of single services have left a cycle. */
function withoutDependents(workloads: readonly LiveObject[]): readonly LiveObject[] {
  const needed = workloads
    .flatMap(({ metadata }) => metadata?.annotations?.[dependsOnAnnotation]?.split(',') ?? [])
    .map(labelValue);
  const free = workloads.filter((workload) => !needed.includes(serviceOf(workload) ?? ''));
  return free.length === 0 ? workloads : free;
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
  { objects, project }: Scope,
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
  const selected = project === undefined ? claims : selectClaims(objects, project, owned);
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
