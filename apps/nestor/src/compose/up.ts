import { type Deployment, type Ingress } from '#api';
import {
  convertProject,
  findUnreadableFiles,
  loadProject,
  objectId,
  type Plan,
  type Project,
  type Target,
  throwAll,
  type Warn,
} from '#compose';
import { UserError } from '#machinery';
import { type Cluster, withCluster } from './cluster';
import { Convergence, memberNames } from './convergence';
import { VolumeCopier } from './copy-volumes';
import { type ImageVolumes, type ImageVolumesRequest } from './image-volumes';
import { ensureNamespace } from './namespace';
import { Observer } from './observer';
import { namespaceOf, projectOptionsOf, warningPrinter, withProjectErrors } from './options';
import { isWorkload, type LiveObject, ProjectObjects, shownName, volumesByClaim } from './project-objects';
import { formatReplicas, listReplicas } from './ps';
import { formatServices, isDeclared, removeWithAnonymousVolumes, type Scope, selectRemovable } from './removal';
import { imageIdsOf, withRevisions } from './revisions';
import { ServiceStarter, type StartOptions } from './start-services';
import { checkFreePorts, describeTarget } from './target';
import { checkFlags, type UpOptions, withFlags, withoutDependencies, withoutNetworkObjects } from './up-flags';

/** Creates and updates the objects of a project, removes those that are gone, and waits for the services. */
export function up(named: readonly string[], options: UpOptions): Promise<void> {
  return withProjectErrors(async () => {
    const warn = warningPrinter();
    const project = loadProject(projectOptionsOf(options, warn), named, { findMissing: findUnreadableFiles });
    if (project.selected.length === 0) return warn(undefined, 'all services have profiles; select one with --profile');
    checkFlags(project, named, options);
    await withCluster(options, (cluster) =>
      deploy(withFlags(project, options, cluster.directory !== undefined), cluster, { ...options, named, warn }),
    );
  });
}

type Request = UpOptions & {
  readonly named: readonly string[];
  readonly warn: Warn;
  /** For `run`: a service that gets its image, volumes and dependencies, but whose replicas stay as they are. */
  readonly oneOff?: {
    readonly name: string;
    readonly run: (service: Plan['services'][number], objects: ProjectObjects, observer: Observer) => Promise<void>;
  };
};

export async function deploy(project: Project, cluster: Cluster, request: Request): Promise<void> {
  const { named, warn, oneOff } = request;
  const namespace = namespaceOf(project.name, request);
  const objects = new ProjectObjects(cluster.client, project.name, namespace, project.files);
  const existing = await objects.owned();
  const target = { ...(await describeTarget(cluster, namespace)), claims: volumesByClaim(existing) };
  const convert = (fromImages?: Partial<Target>): Plan => {
    const converted = convertProject({ project, warn, target: { ...target, ...fromImages } });
    const whole = oneOff === undefined ? converted : withoutNetworkObjects(converted, oneOff.name);
    return request.deps === false && named.length > 0 ? withoutDependencies(whole, named) : whole;
  };
  let plan = convert();
  await checkPlan(plan, objects, target);
  const imageIds = await build(plan, existing, cluster, request);

  const observer = new Observer(objects, target.local !== undefined, request.waitTimeout * 1000);
  const copier = new VolumeCopier(objects, observer, warn);
  const volumes = target.isSimulated
    ? undefined
    : await inspectImages(plan, cluster, { project, objects, copier, warn, pull: request.pull });
  if (volumes !== undefined) {
    if (oneOff !== undefined) for (const paths of [volumes.claimed, volumes.inContainer]) paths.delete(oneOff.name);
    plan = convert({ imageVolumes: volumes.claimed, imageHealthChecks: volumes.healthChecks });
    if (volumes.claimed.size > 0 || [...volumes.healthChecks.values()].some(Boolean))
      await checkPlan(plan, objects, target);
  }
  const services = withRevisions(plan.services, imageIds);
  const isForced = (name: string): boolean => isRecreated(name, request);
  const convergence = new Convergence(objects, { services, existing, imageIds: volumes?.imageIds, isForced });
  if (volumes !== undefined) protectContainerData(services, volumes, convergence, request);
  const unstable = convergence
    .withoutStableAddress()
    .filter((name) => !isForced(name))
    .join(', ');
  if (unstable !== '')
    warn(
      undefined,
      `an older version has started ${unstable}, whose addresses change with each new container; run up --force-recreate once, or restart clients such as nginx`,
    );
  const selected = services.flatMap(memberNames);
  if (request.renewAnonVolumes === true) await removeWithAnonymousVolumes(objects, existing, selected.filter(isForced));

  const remove = async (gone: readonly LiveObject[]): Promise<void> => {
    await objects.remove(gone);
    for (const object of gone) observer.say(`Removed ${shownName(object)}`);
  };
  const gone =
    oneOff !== undefined
      ? []
      : goneObjects(
          { objects, project: { ...project, selected }, removesOrphans: request.removeOrphans === true },
          plan,
          existing,
          warn,
        );
  // Workloads go first, because they hold ports. Policies go last, so that no pod is unprotected.
  await remove(gone.filter(isWorkload));
  for (const object of plan.objects) await objects.apply(object);
  await copier.copyAll(withGuests(services));
  const startable = services.map((service) => ({
    ...service,
    start: service.name === oneOff?.name ? undefined : () => convergence.apply(service),
  }));
  const start = () => new ServiceStarter(startable, objects, observer, { warn, goal: goalOf(request) }).run();
  if (request.abortOnContainerExit === true) {
    const { runUntilExit } = await import('./wait.js');
    return runUntilExit(objects, cluster, { ...request, services, start });
  }
  await start();
  for (const service of services) if (service.name === oneOff?.name) return oneOff.run(service, objects, observer);
  await remove(gone.filter((object) => !isWorkload(object)));
  observer.say(
    `\n${formatReplicas(await listReplicas(objects, cluster))}\n\nProject ${project.name} is in the namespace ${namespace}`,
  );
  for (const { spec } of plan.objects.filter(({ kind }) => kind === 'Ingress') as Ingress[])
    observer.say(`Domain: https://${spec?.rules?.[0]?.host}`);
  const flags = (['kubeconfig', 'context', 'namespace'] as const).map((flag) =>
    request[flag] ? ` --${flag} ${request[flag]}` : '',
  );
  if (request.detach !== true)
    observer.say(`The services keep running. Follow them with: nestor compose logs -f${flags.join('')}`);
}

function goalOf({ abortOnContainerExit, wait, detach, oneOff }: Request): StartOptions['goal'] {
  if (abortOnContainerExit === true || oneOff !== undefined) return 'started';
  return wait === true || detach !== true ? 'healthy' : 'running';
}

/** Finds what would fail, before anything that runs is changed. */
async function checkPlan(plan: Plan, objects: ProjectObjects, { local, isSimulated }: Target): Promise<void> {
  const manifests = [...plan.objects, ...plan.services.map(({ workload }) => workload)];
  if (local !== undefined && isSimulated !== true) await checkFreePorts(objects, manifests);
  await ensureNamespace(objects, plan.namespace);
  const found = await Promise.all(plan.externals.map(({ kind, name }) => objects.find(kind, name)));
  throwAll(plan.externals.filter((_, index) => found[index] === undefined).map(({ error }) => error));
  for (const result of await Promise.allSettled(manifests.map((manifest) => objects.check(manifest))))
    if (result.status === 'rejected') throw result.reason;
}

function withGuests(services: Plan['services']) {
  return services.flatMap((service) => [service, ...(service.guests ?? [])]);
}

async function build(
  plan: Plan,
  existing: readonly LiveObject[],
  cluster: Cluster,
  { build: isForced, warn, oneOff }: Request,
): Promise<ReadonlyMap<string, string>> {
  const all = withGuests(plan.services);
  const running = new Map(existing.flatMap(imageIdsOf));
  // A remote cluster always gets a new build. `run` must not release the working tree that way.
  const keepsImages = oneOff !== undefined && cluster.directory === undefined && isForced !== true;
  const kept = new Set(all.filter(({ name }) => keepsImages && running.has(name)).map((one) => one.build?.tags[0]));
  const services = all.filter((one) => !kept.has(one.build?.tags[0]));
  if (isForced === false || services.every((service) => service.build === undefined)) return running;
  const { buildImages } = await import('./build-images.js');
  const runningIds = new Set(running.values());
  return new Map([
    ...running,
    ...(await buildImages(services, {
      cluster,
      namespace: plan.namespace.metadata.name,
      isForced: isForced === true,
      runningIds,
      warn,
    })),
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

function isRecreated(service: string, { forceRecreate, renewAnonVolumes, named }: Request): boolean {
  return (forceRecreate === true || renewAnonVolumes === true) && (named.length === 0 || named.includes(service));
}

/** Older versions gave a `VOLUME` no claim. Files of a running database cannot be copied safely, so its container must stay. */
function protectContainerData(
  services: Plan['services'],
  { inContainer }: ImageVolumes,
  convergence: Convergence,
  request: Request,
): void {
  for (const service of services) {
    const isKept =
      !convergence.replaces(service) &&
      request.abortOnContainerExit !== true &&
      (service.workload as Deployment).spec?.replicas !== 0;
    for (const name of memberNames(service).filter((one) => inContainer.has(one))) {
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
