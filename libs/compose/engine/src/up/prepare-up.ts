import { type Deployment, type Ingress, resources, type Service } from '#api';
import { objectId, type Plan, type Project, type Warn } from '#compose';
import { pollUntil, UserError } from '#machinery';
import { declaredDependencies } from '../control/lifecycle';
import {
  formatServices,
  isDeclared,
  removeWithAnonymousVolumes,
  type Scope,
  selectRemovable,
  uses,
} from '../control/removal';
import { ServiceStarter, type StartOptions } from '../control/start-services';
import { whileHoldingVersions } from '../state/held-versions';
import { findNodePaths, recordNodePaths } from '../state/node-paths';
import { Observer } from '../state/observer';
import {
  isClaim,
  isWorkload,
  type LiveObject,
  type ProjectObjects,
  serviceOf,
  shownName,
  volumesByClaim,
} from '../state/project-objects';
import { listReplicas, type Replica } from '../state/replica-list';
import { reportRetainedData } from '../state/retained-data';
import { imageIdsOf } from '../state/revisions';
import { type Session } from '../state/session';
import { describeLimits, describeTarget } from '../state/target';
import { chooseImages } from './choose-images';
import { Convergence } from './convergence';
import { reportKeptVolumes, VolumeCopier } from './copy-volumes';
import { findImageVolumes, type ImageVolumes } from './image-volumes';
import { Planner } from './planner';
import { saltOf } from './private-values';
import { requireOwnWrites, withRelease } from './record-release';
import { isRecreated, memberNames, type UpRequest, withFlags, withGuests } from './up-flags';

const ADDRESS_WAIT = { timeoutMs: 5000, intervalMs: 200 };

export interface UpSummary {
  readonly project: string;
  readonly namespace: string;
  readonly replicas: readonly Replica[];
  readonly domains: readonly string[];
}

/** Creates and updates the objects of a project, removes those that are gone, and waits for the services. */
export function up(session: Session, project: Project, request: UpRequest): Promise<UpSummary> {
  const change = () => converge(session, project, request);
  if (session.cluster.local !== undefined) return change();
  const command = ['up', ...request.named].join(' ');
  const dependencies = declaredDependencies(project);
  return withRelease(session, { command, dependencies, isForced: request.forceRecreate }, change);
}

async function converge(session: Session, project: Project, request: UpRequest): Promise<UpSummary> {
  const { plan, pins, observer, removeUnused } = await startProject(session, project, request);
  const workloads = plan.services.map(({ workload }) => workload);
  if (session.cluster.local === undefined) await requireOwnWrites(session.objects, workloads, pins);
  await removeUnused();
  await checkLoadBalancers(session, plan, observer);
  const replicas = await listReplicas(session);
  observer.endWaiting();
  const ingresses = plan.objects.filter(({ kind }) => kind === 'Ingress') as Ingress[];
  const domains = ingresses.flatMap(({ spec }) => spec?.tls?.[0]?.hosts ?? []);
  return { project: project.name, namespace: session.objects.namespace, replicas, domains };
}

/** `up` until the services have started. Workloads that are gone are removed; `removeUnused` removes the other objects that are gone. */
export async function startProject(session: Session, given: Project, request: UpRequest) {
  const { cluster, objects } = session;
  const { warn } = session.reporter;
  const { oneOff } = request;
  const project = withFlags(given, request, cluster.local !== undefined);
  const [existing, machine, limits] = await Promise.all([
    objects.owned(),
    describeTarget(cluster, objects.namespace),
    describeLimits(objects),
  ]);
  const { paths: nodePaths } = await findNodePaths(objects, existing);
  const target = { ...machine, ...limits, nodePaths, claims: volumesByClaim(existing) };
  const findGone = (plan: Plan): LiveObject[] => {
    const started = { ...project, selected: plan.services.flatMap(memberNames) };
    const scope = { objects, project: started, removesOrphans: request.removeOrphans === true };
    return oneOff === undefined ? goneObjects(scope, plan, existing, warn) : [];
  };
  const planner = new Planner({ project, target, warn, objects, existing, request, quotas: limits.quotas, findGone });
  const draft = await planner.plan({ imageIds: new Map(existing.flatMap(imageIdsOf)), pins: new Map() });
  const chosen = await chooseImages(session, draft, existing, request);
  const { pins } = chosen;

  const observer = new Observer(session, request.waitTimeout * 1000);
  const copier = new VolumeCopier(objects, observer, warn, pins);
  const images = target.isSimulated ? undefined : await cluster.local?.openImages();
  if (!target.isSimulated && images === undefined)
    warn(undefined, "on this cluster, an image's VOLUME keeps its data only if it is listed under volumes");
  const volumes =
    images &&
    (await findImageVolumes(withGuests(draft.services), images, {
      project,
      objects,
      copier,
      warn,
      pull: request.pull,
    }));
  if (oneOff !== undefined) for (const paths of [volumes?.claimed, volumes?.inContainer]) paths?.delete(oneOff);
  const plan = await planner.plan(chosen, {
    imageVolumes: volumes?.claimed,
    imageHealthChecks: volumes?.healthChecks,
  });
  planner.reportVisibleValues(plan);
  const { services } = plan;
  const isForced = (name: string): boolean => isRecreated(name, request);
  const convergence = new Convergence(objects, {
    services,
    existing,
    imageIds: volumes?.imageIds,
    pins,
    flags: request,
  });
  if (volumes !== undefined) protectContainerData(services, volumes, convergence, request, warn);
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
  await recordNodePaths(session, existing);
  if (request.renewAnonVolumes === true) await removeWithAnonymousVolumes(objects, existing, selected.filter(isForced));
  else reportKeptVolumes(services, existing, warn);

  const remove = async (gone: readonly LiveObject[]): Promise<void> => {
    await objects.remove(gone);
    for (const object of gone) observer.say(`Removed ${shownName(object)}`);
  };
  const gone = await withoutRevisionData(objects, plan, findGone(plan));
  // Workloads go first, because they hold ports. Policies go last, so that no pod is unprotected.
  await remove(gone.filter(isWorkload));
  // Old Secrets also go now, so that failed updates do not collect them.
  await objects.delete(gone.filter(saltOf));
  const newClaims: string[] = [];
  for (const object of plan.objects)
    if ((await objects.apply(object)) === 'created' && isClaim(object)) newClaims.push(object.metadata.name);
  await reportRetainedData(session, newClaims);
  const startable = services.map((service) => ({
    ...service,
    start: service.name === oneOff ? undefined : () => convergence.apply(service),
  }));
  const hasToWait =
    withGuests(services).some((one) => one.volumeCopy) || services.some((one) => one.dependencies.length > 0);
  await whileHoldingVersions(session, hasToWait ? pins : new Map(), existing, async () => {
    await copier.copyAll(withGuests(services));
    await new ServiceStarter(startable, objects, observer, { warn, goal: goalOf(request) }).run();
  });
  const unused = gone.filter((object) => !isWorkload(object) && !saltOf(object));
  return { plan, services, pins, observer, removeUnused: () => remove(unused) };
}

function goalOf({ abortOnContainerExit, wait, detach, oneOff }: UpRequest): StartOptions['goal'] {
  if (abortOnContainerExit === true || oneOff !== undefined) return 'started';
  return wait === true || detach !== true ? 'healthy' : 'running';
}

/** Leaves out the variables and copied files that a pod still has, or that `rollout undo` would need. */
async function withoutRevisionData(objects: ProjectObjects, plan: Plan, gone: LiveObject[]): Promise<LiveObject[]> {
  const staying = plan.services.map(({ workload }) => serviceOf(workload));
  const data = gone.filter((one) => ['Secret', 'ConfigMap'].includes(one.kind) && staying.includes(serviceOf(one)));
  if (data.length === 0) return gone;
  const users = [
    ...(await objects.list(resources.pods)),
    ...(await objects.list(resources.replicaSets)),
    ...(await objects.list(resources.controllerRevisions)).map((revision) => revision.data),
    ...(await objects.owned()).filter(isWorkload),
  ] as LiveObject[];
  return gone.filter((one) => !data.includes(one) || !users.some((user) => uses(user, one)));
}

/** An event may be about the ports that the Service had before, so the address gets a moment to appear. */
async function checkLoadBalancers({ objects, reporter }: Session, plan: Plan, observer: Observer): Promise<void> {
  for (const planned of (plan.objects as Service[]).filter(({ spec }) => spec?.type === 'LoadBalancer')) {
    const key = { namespace: objects.namespace, name: planned.metadata?.name ?? '' };
    const read = () => objects.client.get(resources.services, key);
    if (await pollUntil(objects.clock, ADDRESS_WAIT, async () => (await read()).status?.loadBalancer?.ingress?.[0]))
      continue;
    const [{ metadata }, { warnings }] = await Promise.all([read(), observer.observe()]);
    const event = warnings.findLast(
      (one) => one.involvedObject.uid === metadata?.uid && one.reason === 'SyncLoadBalancerFailed',
    );
    const problem = `the ports of ${serviceOf(planned)} are not published`;
    observer.endWaiting();
    if (event) throw new UserError(`${problem}: ${reporter.escape(event.message ?? '')}; choose other ports`);
    reporter.warn(undefined, `${problem} yet, because service/${key.name} has no address`);
  }
}

/** Older versions gave a `VOLUME` no claim. Files of a running database cannot be copied safely, so its container must stay. */
function protectContainerData(
  services: Plan['services'],
  { inContainer }: ImageVolumes,
  convergence: Convergence,
  request: UpRequest,
  warn: Warn,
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
      warn(undefined, `${problem}, where a crash deletes it; ${remedy}`);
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
