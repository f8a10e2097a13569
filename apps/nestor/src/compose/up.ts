import { convertProject, loadProject, objectId, type Plan, type Project, type Target, type Warn } from '#compose';
import { UserError } from '#terminal';
import { type Cluster, type ClusterOptions, withCluster } from './cluster';
import { VolumeCopier } from './copy-volumes';
import { type ImageVolumes, type ImageVolumesRequest } from './image-volumes';
import { ensureNamespace } from './namespace';
import { Observer } from './observer';
import { namespaceOf, projectOptionsOf, warningPrinter, withProjectErrors } from './options';
import { isCurrent, isWorkload, type LiveObject, ProjectObjects, shownName, volumesByClaim } from './project-objects';
import { formatReplicas, listReplicas } from './ps';
import { formatServices, isDeclared, type Scope, selectRemovable } from './removal';
import { imageIdsOf, withRevisions } from './revisions';
import { ServiceStarter } from './start-services';
import { checkFreePorts, describeTarget } from './target';

export interface UpOptions extends ClusterOptions {
  readonly detach?: boolean;
  readonly wait?: boolean;
  readonly waitTimeout: number;
  /** Undefined: only missing images. */
  readonly build?: boolean;
  readonly forceRecreate?: boolean;
  readonly removeOrphans?: boolean;
}

/** Creates and updates the objects of a project, removes those that are gone, and waits for the services. */
export function up(named: readonly string[], options: UpOptions): Promise<void> {
  return withProjectErrors(async () => {
    const warn = warningPrinter();
    const project = loadProject(projectOptionsOf(options, warn), named);
    if (project.selected.length === 0) return warn(undefined, 'all services have profiles; select one with --profile');
    await withCluster(options, (cluster) => deploy(project, cluster, { ...options, named, warn }));
  });
}

type Request = UpOptions & { readonly named: readonly string[]; readonly warn: Warn };

async function deploy(project: Project, cluster: Cluster, request: Request): Promise<void> {
  const { named, warn } = request;
  const namespace = namespaceOf(project.name, request);
  const objects = new ProjectObjects(cluster.client, project.name, namespace, project.files);
  const existing = await objects.owned();
  const target = { ...(await describeTarget(cluster, namespace)), claims: volumesByClaim(existing) };
  let plan = convertProject({ project, warn, target });
  await checkPlan(plan, objects, target);
  const imageIds = await build(plan, existing, cluster, request);

  const observer = new Observer(objects, target.local !== undefined, request.waitTimeout * 1000);
  const copier = new VolumeCopier(objects, observer, warn);
  const volumes = target.isSimulated
    ? undefined
    : await inspectImages(plan, cluster, { project, objects, copier, warn });
  if (volumes?.claimed.size) {
    plan = convertProject({ project, warn, target: { ...target, imageVolumes: volumes.claimed } });
    await checkPlan(plan, objects, target);
  }
  const services = withRevisions(plan.services, imageIds);
  if (volumes !== undefined) protectContainerData(services, volumes, existing, request);

  const remove = async (gone: readonly LiveObject[]): Promise<void> => {
    await objects.remove(gone);
    for (const object of gone) observer.say(`Removed ${shownName(object)}`);
  };
  const gone = goneObjects({ objects, project, removesOrphans: request.removeOrphans === true }, plan, existing, warn);
  // Workloads go first, because they hold ports. Policies go last, so that no pod is unprotected.
  await remove(gone.filter(isWorkload));
  for (const object of plan.objects) await objects.apply(object);
  await copier.copyAll(withGuests(services));
  await new ServiceStarter(services, objects, observer, {
    warn,
    waitsForHealth: request.wait === true || request.detach !== true,
    isRecreated: (name) => isRecreated(name, request),
    isRepeated: (name) => named.includes(name),
  }).run();
  await remove(gone.filter((object) => !isWorkload(object)));
  observer.say(
    `\n${formatReplicas(await listReplicas(objects, cluster))}\n\nProject ${project.name} is in the namespace ${namespace}`,
  );
}

/** Finds what would fail, before anything that runs is changed. */
async function checkPlan(plan: Plan, objects: ProjectObjects, { local, isSimulated }: Target): Promise<void> {
  const manifests = [...plan.objects, ...plan.services.map(({ workload }) => workload)];
  if (local !== undefined && isSimulated !== true) await checkFreePorts(objects, manifests);
  await ensureNamespace(objects, plan.namespace);
  for (const { kind, name, error } of plan.externals) if ((await objects.find(kind, name)) === undefined) throw error;
  for (const manifest of manifests) await objects.check(manifest);
}

function withGuests(services: Plan['services']) {
  return services.flatMap((service) => [service, ...(service.guests ?? [])]);
}

async function build(
  plan: Plan,
  existing: readonly LiveObject[],
  { directory }: Cluster,
  { build: isForced, warn }: Request,
): Promise<ReadonlyMap<string, string>> {
  const services = withGuests(plan.services);
  const running = new Map(existing.flatMap(imageIdsOf));
  if (directory === undefined || isForced === false || services.every((service) => service.build === undefined))
    return running;
  const { buildImages } = await import('./build-images.js');
  const runningIds = new Set(running.values());
  return new Map([
    ...running,
    ...(await buildImages(services, { directory, isForced: isForced === true, runningIds, warn })),
  ]);
}

async function inspectImages(
  plan: Plan,
  { directory }: Cluster,
  request: ImageVolumesRequest,
): Promise<ImageVolumes | undefined> {
  if (directory !== undefined)
    return (await import('./image-volumes.js')).findImageVolumes(withGuests(plan.services), directory, request);
  request.warn(undefined, "on this cluster, an image's VOLUME keeps its data only if it is listed under volumes");
  return undefined;
}

function isRecreated(service: string, { forceRecreate, named }: Request): boolean {
  return forceRecreate === true && (named.length === 0 || named.includes(service));
}

/** Older versions gave a `VOLUME` no claim. Files of a running database cannot be copied safely, so its container must stay. */
function protectContainerData(
  services: Plan['services'],
  { inContainer }: ImageVolumes,
  existing: readonly LiveObject[],
  request: Request,
): void {
  for (const service of services) {
    const names = withGuests([service]).map(({ name }) => name);
    const isKept =
      existing.some((live) => isCurrent(live, service.workload)) && !names.some((name) => isRecreated(name, request));
    for (const name of names.filter((one) => inContainer.has(one))) {
      const problem = `${name} has the data of ${inContainer.get(name)?.join(', ')} in its container`;
      const remedy = 'save what you need with nestor compose exec; then down and up give it a new volume';
      if (!isKept) throw new UserError(`${problem}, and replacing the container would delete it; ${remedy}`);
      request.warn(undefined, `${problem}, where a crash deletes it; ${remedy}`);
    }
  }
}

/** What the files no longer have. Warns about the services of other files, which stay. */
function goneObjects(scope: Scope, plan: Plan, existing: readonly LiveObject[], warn: Warn): LiveObject[] {
  const planned = [...plan.objects, ...plan.services.map(({ workload }) => workload)].map(objectId);
  const kept = new Set([...planned, ...plan.declared]);
  const gone = selectRemovable(scope, existing, (object) => object.kind === 'Pod' || kept.has(objectId(object)));
  const orphans = existing.filter((one) => isWorkload(one) && !isDeclared(one, scope.project) && !gone.includes(one));
  if (orphans.length > 0)
    warn(undefined, `kept the services ${formatServices(orphans)} of other files; --remove-orphans removes them`);
  return gone;
}
