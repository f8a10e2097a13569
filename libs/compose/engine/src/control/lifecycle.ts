// The commands that act on the services as they are in the cluster. As in Docker, they apply no changes of the files.
import { dependenciesOf, labelValue, type Project, type Service, type ServicePlan } from '#compose';
import { ignoring, UserError } from '#machinery';
import { NotConfirmedError, type Plan, type PlanFlags, runPlan } from '#plans';
import { isPodTerminal } from '#pods';
import { isAbandoned } from '../state/abandoned-jobs';
import { findDataAtRisk } from '../state/container-data';
import { recordNodePaths } from '../state/node-paths';
import { Observer } from '../state/observer';
import { splitByService } from '../state/pod-members';
import { hasPods, isScheduled, isWorkload, type LiveObject, serviceOf } from '../state/project-objects';
import { listHistory } from '../state/records';
import { listReleaseObjects } from '../state/release-objects';
import { checkServiceNames } from '../state/replicas';
import { describeClaimDeletions } from '../state/retained-data';
import { dependsOnAnnotation, renewPods } from '../state/revisions';
import { describeProject, planDialog, type Session } from '../state/session';
import { describeTarget } from '../state/target';
import { findDeletionRisks } from './directory-risks';
import { hookedServiceOf, isHookPod, isHookUnderWay, isRunPod, removeHookPods } from './hooks';
import {
  checkWholePods,
  findWorkload,
  formatServices,
  inStopOrder,
  removeWithAnonymousVolumes,
  selectAnonymousVolumes,
  selectRemovable,
  servicesIn,
} from './removal';
import { findQueue, nameClaims, submitRemoval } from './removal-release';
import { ServiceStarter } from './start-services';
import {
  canRoll,
  hasExited,
  isStopped,
  isWithdrawn,
  listPods,
  overlaps,
  signalRequest,
  startWorkload,
  type StopOptions,
  stopWorkload,
} from './workload-control';

const plainOrder = { condition: 'service_started', required: true, restart: false } as const;

type Named = readonly string[];
type Dependency = ServicePlan['dependencies'][number];

interface Selection extends Session {
  readonly owned: readonly LiveObject[];
  /** The labels of the services that the command is meant for. */
  readonly services: readonly string[];
}

interface WaitOptions {
  readonly wait?: boolean;
  /** Seconds. */
  readonly waitTimeout?: number;
}

interface RestartOptions extends StopOptions, PlanFlags {
  readonly deps: boolean;
}

export interface RemoveOptions extends PlanFlags {
  /** Docker's name for `yes`. */
  readonly force?: boolean;
  readonly stop?: boolean;
  readonly volumes?: boolean;
}

export async function stop(session: Session, named: Named, options: StopOptions): Promise<void> {
  const selection = await select(session, named);
  checkWholePods(selection.owned, named);
  await suspendSchedules(selection, true);
  await removeHookPods(selection, selectHooks(selection).filter(isHookUnderWay));
  await stopServices(selection, options);
}

export async function start(session: Session, named: Named, options: WaitOptions): Promise<void> {
  const selection = await select(session, named);
  const services = new Set(selection.services);
  for (const service of services) for (const { name } of findDependencies(selection, service)) services.add(name);
  if (!selection.owned.some(hasPods))
    throw new UserError(`${describeProject(selection)} has no container to start; nestor compose up creates them`);
  const blocked = findBlocked(selection, [...services]);
  for (const service of [...named.map(labelValue), ...selectHooks(selection).map(hookedServiceOf)])
    if (findWorkload(service, selection.owned) === undefined)
      blocked.set(service, `${service} has no container to start`);
  const startable = [...services].filter((one) => !blocked.has(one));
  checkHooksEnded({ ...selection, services: startable });
  await startServices(await withoutWithdrawnJobs({ ...selection, services: startable }, named), options, (one) => [
    one,
  ]);
  await suspendSchedules(selection, false);
  const [problem] = blocked.values();
  if (problem !== undefined) throw new UserError(`${problem}; nestor compose up creates it`);
}

function selectHooks({ owned, services }: Selection): LiveObject[] {
  return owned.filter((one) => isHookPod(one) && services.includes(hookedServiceOf(one)));
}

/** @throws UserError if a service would start or restart during its `pre_start` */
function checkHooksEnded(selection: Selection): void {
  const [service] = selectHooks(selection).filter(isHookUnderWay).map(hookedServiceOf);
  if (service !== undefined)
    throw new UserError(
      `pre_start of ${service} is still running; wait until it has ended, or end it with nestor compose stop ${service}`,
    );
}

/** Suspends or resumes the CronJobs of the selected services. A Job that is already running continues. */
async function suspendSchedules({ objects, reporter, owned, services }: Selection, suspend: boolean): Promise<void> {
  for (const one of owned.filter((object) => isScheduled(object) && services.includes(serviceOf(object) ?? ''))) {
    await objects.patch(one, { spec: { suspend } });
    reporter.say(`Schedule of ${serviceOf(one)} ${suspend ? 'stopped' : 'started'}`);
  }
}

export function restart(session: Session, named: Named, options: RestartOptions): Promise<void> {
  return runPlan(planDialog(session), options, {
    collect: () => collectRestart(session, named, options),
    plan: ({ workloads, rolling }): Plan => {
      const describe = (workload: LiveObject): string => {
        const how = `restarts, and ${rolling.includes(workload) ? 'keeps serving' : 'is unavailable'} meanwhile`;
        return `${serviceOf(workload)} ${workload.kind === 'Job' ? 'runs again' : how}`;
      };
      const renewed = workloads.filter(
        (one) => session.objects.directory === undefined || rolling.includes(one) || one.kind === 'DaemonSet',
      );
      const lost =
        renewed.length === workloads.length ? 'the containers' : `the containers of ${formatServices(renewed)}`;
      const files =
        renewed.length === 0 ? 'The containers keep their files.' : `Other files that ${lost} have written are lost.`;
      const lines = [...workloads.map(describe), `Volumes keep their data. ${files}`];
      return { kind: 'compose-restart', lines };
    },
    apply: async (_, { all, rolling }) => {
      if (rolling.length > 0) return restartInOrder(all, rolling, options);
      await stopServices(all, options);
      await startServices({ ...all, owned: await all.objects.owned() }, {}, (one) => (one.restart ? [one] : []));
    },
    isQuiet: true,
  });
}

async function collectRestart(session: Session, named: Named, options: RestartOptions) {
  const selection = await select(session, named);
  const services = new Set(selection.services);
  for (const service of options.deps ? services : [])
    for (const other of selection.project?.selected.map(labelValue) ?? [])
      if (findDependencies(selection, other).some((one) => one.restart && one.name === service)) services.add(other);
  const all = await withoutWithdrawnJobs({ ...selection, services: [...services] }, named);
  checkHooksEnded(all);
  const workloads = selectWorkloads(all).filter((one) => servicesIn(one).length > 0);
  // On a developer's cluster, replicas restart together, as in Docker.
  const isProduction = session.cluster.local?.isServer !== false;
  const rolling = workloads.filter((one) => canRoll(one) && !isStopped(one) && (isProduction || overlaps(one)));
  return { all, workloads, rolling };
}

/** Restarts each service after its dependencies, so that it finds their new addresses. The `rolling` workloads never stop. */
async function restartInOrder(selection: Selection, rolling: LiveObject[], options: StopOptions): Promise<void> {
  const { objects, reporter } = selection;
  await checkContainerData(selection, selectWorkloads(selection));
  if (options.timeout !== undefined)
    reporter.note(undefined, `--timeout does not apply to ${formatServices(rolling)}, whose requests must finish`);
  const restartOne = async (workload: LiveObject): Promise<boolean> => {
    if (rolling.includes(workload))
      await objects.patch(workload, { spec: { template: { metadata: { annotations: renewPods(workload) } } } });
    // A port forwarder of a rolling service keeps running.
    if (rolling.map(serviceOf).includes(serviceOf(workload))) return true;
    await stopWorkload(objects, workload, options);
    return startWorkload(objects, (await objects.find(workload.kind, workload.metadata?.name)) ?? workload);
  };
  // Without the files the conditions are unknown, and a migration must not run before its database is healthy.
  const awaited = (one: Dependency): Dependency[] => [
    selection.project ? one : { ...one, condition: 'service_healthy' },
  ];
  await startServices(selection, { wait: true }, awaited, restartOne);
}

export async function kill(session: Session, named: Named, options: { signal: string }): Promise<void> {
  const selection = await select(session, named);
  const { objects, cluster, services, owned } = selection;
  const pods = await listRunningPods(selection);
  if (pods.length === 0) return selection.reporter.say('No container to kill');
  if (options.signal === 'SIGKILL') {
    checkWholePods(owned, named);
    return stopServices(selection, { isKilled: true });
  }
  if (cluster.local === undefined && (await describeTarget(cluster, objects.namespace)).hasKubelets === true)
    throw new UserError(
      `this cluster has kubelets, which cannot send ${options.signal}; send it with: nestor compose exec SERVICE kill -s ${options.signal.replace(/^SIG/, '')} 1`,
    );
  for (const pod of pods) {
    const members = splitByService(pod).filter((member) => services.includes(serviceOf(member) ?? ''));
    await objects.patch(pod, { metadata: { annotations: signalRequest(options.signal, members) } });
    for (const member of members) selection.reporter.say(`Service ${serviceOf(member)} gets ${options.signal}`);
  }
}

export async function rm(session: Session, named: Named, options: RemoveOptions): Promise<void> {
  const flags = { ...options, yes: options.yes || options.force };
  await runPlan(planDialog(session), flags, {
    collect: () => collectRemoval(session, named, options),
    plan: ({ services, workloads, claims, deletes }): Plan => {
      if (services.length === 0) return { kind: 'rm', lines: ['No stopped containers'] };
      const reliesOn = [...workloads, ...claims].map(({ metadata }) => metadata?.uid);
      const lines = [`Going to remove ${services.join(', ')}`];
      const risks = findDeletionRisks(session, [...workloads, ...claims]);
      return { kind: 'rm', lines, risks, deletes, reliesOn, question: 'Are you sure?', asksScripts: true };
    },
    apply: async (_, { selection, services, workloads, claims, deletes }) => {
      if (services.length === 0) return;
      const { objects, owned } = selection;
      if (options.stop === true) await stopServices(selection, {});
      // On servers, a release could start the service again between the steps.
      if ((await findQueue(session)) !== undefined) {
        const removal = {
          named: services,
          removesOrphans: false,
          onlyStopped: true,
          claims: nameClaims(claims, deletes),
        };
        await submitRemoval(session, ['rm', ...services].join(' '), removal);
        return;
      }
      await recordNodePaths(session, owned);
      if (options.volumes === true) await removeWithAnonymousVolumes(objects, owned, services);
      await objects.remove(workloads);
      await objects.remove(selectRemovable({ objects, named: services, removesOrphans: false }, owned, isRunPod));
      for (const service of services) selection.reporter.say(`Service ${service} removed`);
    },
  }).catch((error: unknown) => {
    // As in Docker, the answer no is not a failure.
    if (!(error instanceof NotConfirmedError)) throw error;
  });
}

async function collectRemoval(session: Session, named: Named, options: RemoveOptions) {
  const selection = await select(session, named);
  const { objects, owned } = selection;
  checkWholePods(owned, named);
  const staying = options.stop === true ? [] : (await listRunningPods(selection)).map(serviceOf);
  const workloads = selectWorkloads(selection).filter((workload) => !staying.includes(serviceOf(workload)));
  const services = workloads.flatMap(servicesIn);
  const claims = options.volumes === true ? selectAnonymousVolumes(objects, owned, services).claims : [];
  return { selection, services, workloads, claims, deletes: await describeClaimDeletions(session, claims) };
}

/** Without names, selects the services of the files, or else all that were started. */
async function select(session: Session, named: Named): Promise<Selection> {
  const { objects, project } = session;
  const owned = await objects.owned();
  const started = owned
    .filter((one) => hasPods(one) && (objects.files === undefined || objects.isFromTheseFiles(one)))
    .flatMap(servicesIn);
  await checkServiceNames(
    session,
    named.filter((one) => !started.includes(labelValue(one))),
  );
  const services = (named.length > 0 ? named : (project?.selected ?? started)).map(labelValue);
  return { ...session, owned, services };
}

/** Leaves out the withdrawn Jobs, so their dependents do not wait for them either. @throws UserError if one of them is named */
async function withoutWithdrawnJobs(selection: Selection, named: Named): Promise<Selection> {
  const jobs = selectWorkloads(selection).filter(({ kind }) => kind === 'Job');
  const mayHaveReleases = jobs.length > 0 && selection.cluster.local?.isServer !== false;
  const [releases = [], records = []] = mayHaveReleases
    ? await Promise.all([ignoring(listReleaseObjects(selection.objects), 'Forbidden'), listHistory(selection.objects)])
    : [];
  const withdrawn = jobs.filter((job) => isWithdrawn(job) || isAbandoned(job, releases, records)).flatMap(servicesIn);
  for (const name of withdrawn) {
    const reason = `${name} belongs to a release that has failed or was rolled back`;
    if (named.map(labelValue).includes(name))
      throw new UserError(`${reason}; nestor compose up ${name} runs the version of your files`);
    selection.reporter.say(`Service ${reason}, and does not run again`);
  }
  return { ...selection, services: selection.services.filter((one) => !withdrawn.includes(one)) };
}

/** The workloads of the services, with their port forwarders. */
function selectWorkloads({ owned, services }: Selection): LiveObject[] {
  return owned.filter(
    (one) => isWorkload(one) && [serviceOf(one) ?? '', ...servicesIn(one)].some((name) => services.includes(name)),
  );
}

async function listRunningPods(selection: Selection) {
  const pods = await Promise.all(selectWorkloads(selection).map((workload) => listPods(selection.objects, workload)));
  return pods.flat().filter((pod) => serviceOf(pod) !== undefined && !hasExited(pod));
}

/** With labels as names. Without the files, only the order is known. */
function findDependencies({ project, owned }: Selection, service: string): ServicePlan['dependencies'] {
  const declared = project && declaredDependencies(project)[service];
  return declared ?? owned.filter((object) => serviceOf(object) === service).flatMap(recordedDependencies);
}

/** With labels as keys and names. */
export function declaredDependencies({ services }: Project): Record<string, ServicePlan['dependencies']> {
  const list = (service: Service) =>
    Object.entries(dependenciesOf(service)).map(([name, one]) => ({ ...plainOrder, ...one, name: labelValue(name) }));
  return Object.fromEntries(Object.entries(services).map(([name, service]) => [labelValue(name), list(service)]));
}

export function recordedDependencies({ metadata }: LiveObject): ServicePlan['dependencies'] {
  const names = metadata?.annotations?.[dependsOnAnnotation]?.split(',') ?? [];
  return names.map((name) => ({ ...plainOrder, name: labelValue(name) }));
}

/** The services that would wait for the health or completion of a removed service, and their dependents, each with the reason. */
function findBlocked(selection: Selection, services: readonly string[]): Map<string, string> {
  const present = selection.owned.filter(isWorkload).flatMap(servicesIn);
  // On a shared cluster, a Job has completed in the release that deployed its dependents. A restore from a backup leaves it out.
  const awaited =
    selection.cluster.local?.isServer === false
      ? ['service_healthy', 'service_completed_successfully']
      : ['service_healthy'];
  const blocked = new Map<string, string>();
  for (const service of services)
    for (const { name, condition, required } of findDependencies(selection, service))
      if (required && awaited.includes(condition) && !present.includes(name))
        blocked.set(service, `${service} is missing dependency ${name}`);
  for (const [service, problem] of blocked)
    for (const other of services)
      if (findDependencies(selection, other).some(({ name }) => name === service)) blocked.set(other, problem);
  return blocked;
}

/** Stops dependents first. Rejects with `UserError`, before anything stops, if the data of a `VOLUME` would be lost. */
export async function stopServices(selection: Selection, options: StopOptions): Promise<void> {
  const { objects } = selection;
  const workloads = selectWorkloads(selection);
  await checkContainerData(selection, workloads);
  for (const group of inStopOrder(workloads)) {
    await Promise.all(group.map((workload) => stopWorkload(objects, workload, options)));
    for (const service of group.flatMap(servicesIn))
      selection.reporter.say(`Service ${service} ${options.isKilled ? 'killed' : 'stopped'}`);
  }
}

async function checkContainerData(session: Session, workloads: readonly LiveObject[]): Promise<void> {
  for (const [service, paths] of await findDataAtRisk(session)) {
    if (workloads.flatMap(servicesIn).includes(service))
      throw new UserError(
        `${service} has the data of ${paths.join(', ')} in its container, and stopping would delete it; ` +
          'save what you need with nestor compose exec; then down and up give it a new volume',
      );
  }
}

async function startServices(
  selection: Selection,
  { wait, waitTimeout = 600 }: WaitOptions,
  selectAwaited: (dependency: Dependency) => Dependency[],
  startOne = (workload: LiveObject) => startWorkload(selection.objects, workload),
): Promise<void> {
  const { objects } = selection;
  const workloads = selectWorkloads(selection);
  const services = workloads
    .filter((workload) => servicesIn(workload).length > 0)
    .map((workload) => {
      const name = serviceOf(workload) ?? '';
      const own = workloads.filter((one) => serviceOf(one) === name);
      const startOwn = async () => ((await Promise.all(own.map(startOne))).includes(true) ? 'started' : 'unchanged');
      return {
        name,
        workload,
        dependencies: findDependencies(selection, name).flatMap(selectAwaited),
        start: startOwn,
      };
    });
  const observer = new Observer(selection, waitTimeout * 1000);
  await new ServiceStarter(services, objects, observer, {
    note: selection.reporter.note,
    goal: wait ? 'healthy' : 'started',
  }).run();
  // A hook that has failed no longer explains the state of its service.
  await removeHookPods(selection, selectHooks(selection).filter(isPodTerminal));
}

/** The services whose completion another service waits for, such as migrations. */
export function listAwaited(dependencies: Readonly<Record<string, ServicePlan['dependencies']>>): string[] {
  return Object.values(dependencies)
    .flat()
    .filter(({ condition }) => condition === 'service_completed_successfully')
    .map(({ name }) => name);
}
