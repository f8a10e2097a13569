// What the flags of `up` change in a project and its plan.
import { isManualJob, labelValue, objectId, type Plan, type Project, suggestion, type ServicePlan } from '#compose';
import { UserError } from '#machinery';
import { isClaim, serviceOf } from '../state/project-objects';

export interface UpOptions {
  readonly detach?: boolean;
  readonly wait?: boolean;
  /** Seconds. */
  readonly waitTimeout: number;
  /** Undefined: only missing images. */
  readonly build?: boolean;
  readonly forceRecreate?: boolean;
  readonly removeOrphans?: boolean;
  /** False: only the named services. */
  readonly deps?: boolean;
  readonly scale?: ReadonlyMap<string, number>;
  readonly pull?: 'always' | 'missing' | 'never';
  readonly renewAnonVolumes?: boolean;
  /** A new copy starts without the data of its original. */
  readonly emptyVolumes?: boolean;
  readonly abortOnContainerExit?: boolean;
  readonly exitCodeFrom?: string;
  /** False with `--no-rollback`: a failed release is not rolled back automatically. */
  readonly rollback?: boolean;
  /** False with `--no-snapshot`: skips the VolumeSnapshots that a release takes before it runs a Job. */
  readonly snapshot?: boolean;
  /** Ends the releases and Jobs that are under way, instead of waiting for them. */
  readonly replace?: boolean;
  /** The names of the risks that the user accepts. */
  readonly accept?: readonly string[];
  /** Asks no question, and so accepts no further risk. */
  readonly yes?: boolean;
}

export interface UpRequest extends UpOptions {
  /** The services that the user has named. Empty: all. */
  readonly named: readonly string[];
  /** For `run`: a service that gets its image, volumes and dependencies, but whose replicas stay as they are. */
  readonly oneOff?: string;
  /** For a restart by `watch`: new pods get the versions of uploaded images that their predecessors had. */
  readonly keepsImages?: boolean;
  /** For `run` on a cluster with releases: what is deployed stays as its release has made it. */
  readonly leavesDeployed?: boolean;
  readonly dryRun?: boolean;
}

/** The flags that a rollout needs. A command's options also have paths and handlers, which must not get into a release. */
export function pickFlags(request: UpRequest): UpRequest {
  const { named, waitTimeout, detach, wait, build, forceRecreate, renewAnonVolumes, removeOrphans } = request;
  const { abortOnContainerExit, rollback, snapshot, replace, oneOff, keepsImages, leavesDeployed } = request;
  return {
    ...{ named, waitTimeout, detach, wait, build, forceRecreate, renewAnonVolumes, removeOrphans },
    ...{ abortOnContainerExit, rollback, snapshot, replace, oneOff, keepsImages, leavesDeployed },
  };
}

export function isRecreated(service: string, { forceRecreate, renewAnonVolumes, named }: UpRequest): boolean {
  return (forceRecreate === true || renewAnonVolumes === true) && (named.length === 0 || named.includes(service));
}

type Named = Pick<ServicePlan, 'name'>;

/** The service, and the services that share its pod. */
export function memberNames({ name, guests = [] }: Named & { readonly guests?: readonly Named[] }): string[] {
  return [name, ...guests.map((guest) => guest.name)];
}

/** The services, each followed by the services that share its pod. */
export function withGuests<Service extends { readonly guests?: readonly unknown[] }>(
  services: readonly Service[],
): (Service | NonNullable<Service['guests']>[number])[] {
  return services.flatMap((service) => [service, ...(service.guests ?? [])]);
}

/** `run` must release neither the working tree nor an upload that a rollback has withdrawn. */
export function keepsDeployedImages({ oneOff, keepsImages }: UpRequest): boolean {
  return oneOff !== undefined || keepsImages === true;
}

/** @throws UserError if an argument or a flag names a service that is not started */
export function checkFlags(project: Project, named: readonly string[], { scale, exitCodeFrom, deps }: UpOptions): void {
  const started = deps === false && named.length > 0 ? named : project.selected;
  const job = named.find((name) => isManualJob(project.services[name]));
  if (job !== undefined)
    throw new UserError(`${job} is a job without a schedule; start it with nestor compose run ${job}`);
  for (const name of [...(scale?.keys() ?? []), exitCodeFrom])
    if (name !== undefined && !started.includes(name))
      throw new UserError(`no such service among those to start: ${name}${suggestion(name, started)}`);
  for (const [name, replicas] of scale ?? [])
    if (replicas > 1 && project.services[name]?.container_name)
      throw new UserError(`${name} cannot have ${replicas} replicas with one container_name; remove that key`);
}

/**
 * Applies `--scale` and `--pull`.
 * @param pullsFirst whether `up` pulls the service's image by itself. Its pods then keep their policy, so the flag alone replaces none.
 */
export function withFlags(
  project: Project,
  { scale, pull }: UpOptions,
  pullsFirst: (name: string) => boolean,
): Project {
  const entries = Object.entries(project.services).map(([name, service]) => {
    const replicas = scale?.get(name);
    const isScaled = replicas !== undefined && replicas !== (service.scale ?? service.deploy?.replicas ?? 1);
    const setsPolicy = pull !== undefined && !service.build && (!pullsFirst(name) || service.pull_policy === 'always');
    return [
      name,
      { ...service, ...(isScaled && { scale: replicas }), ...(setsPolicy && { pull_policy: pull }) },
    ] as const;
  });
  return { ...project, services: Object.fromEntries(entries) };
}

/** For `--no-deps`. All claims stay, because volumes that must be on one node are created together. */
export function withoutDependencies(plan: Plan, named: readonly string[]): Plan {
  const services = plan.services.filter((service) => memberNames(service).some((name) => named.includes(name)));
  const idsOf = (some: Plan['services']) => new Set(some.flatMap(({ objects }) => objects.map(objectId)));
  const [needed, all] = [idsOf(services), idsOf(plan.services)];
  const objects = plan.objects.filter((one) => isClaim(one) || needed.has(objectId(one)) || !all.has(objectId(one)));
  return { ...plan, services, objects };
}

/** For `run`, which must not change how the replicas of its service are reached. Its pod gets Secrets of its own. */
export function withoutNetworkObjects(plan: Plan, service: string): Plan {
  const isKept = (one: Plan['objects'][number]) =>
    serviceOf(one) !== labelValue(service) || !['Service', 'NetworkPolicy', 'Secret'].includes(one.kind);
  return { ...plan, objects: plan.objects.filter(isKept) };
}
