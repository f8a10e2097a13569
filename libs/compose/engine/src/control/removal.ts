// Decides what `up` and `down` remove. Several sets of files may share a project, such as compose.yaml and compose.test.yaml.
import { type NetworkPolicy, type PodTemplateSpec, type Volume } from '#api';
import { anonymousClaimName, claimNameOf, labelValue, oneOffLabel, type Project, type Service } from '#compose';
import { type DeepReadonly, labelSelectorMatcher, UserError } from '#machinery';
import { splitByService } from '../state/pod-members';
import {
  asJob,
  hasPods,
  isClaim,
  isWorkload,
  type LiveObject,
  type ProjectObjects,
  serviceOf,
  shownName,
  volumesByClaim,
} from '../state/project-objects';
import { dependsOnAnnotation } from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';
import { hookedServiceOf, isHookPod } from './hooks';

/** The part of a `Project` that tells which services the files have. */
interface ServiceNames extends Pick<Project, 'selected'> {
  readonly services: Readonly<Record<string, unknown>>;
}

export interface Scope {
  readonly objects: ProjectObjects;
  /** Undefined if no file was read. */
  readonly project?: ServiceNames;
  readonly removesOrphans: boolean;
  /** If it is not empty, no other services are removed. */
  readonly named?: readonly string[];
}

/** Whether the object belongs to a service of the files, also to one of an inactive profile. */
export function isDeclared(object: LiveObject, project?: ServiceNames): boolean {
  return belongsTo(object, Object.keys(project?.services ?? {}));
}

/**
 * The objects of the selected services, and those that these files no longer have. Never claims.
 * @param isPlanned objects that stay in any case
 */
export function selectRemovable(
  { objects, project, removesOrphans, named = [] }: Scope,
  existing: readonly LiveObject[],
  isPlanned: (object: LiveObject) => boolean = () => false,
): LiveObject[] {
  const isInScope = (object: LiveObject): boolean => {
    if (named.length > 0) return belongsTo(object, named);
    if (isDeclared(object, project)) return belongsTo(object, project?.selected ?? []);
    return removesOrphans || objects.isFromTheseFiles(object);
  };
  const staying = existing.filter((object) => hasPods(object) && !isInScope(object));
  return existing.filter((object) => {
    if (isClaim(object) || isPlanned(object)) return false;
    const oneOff = object.metadata?.labels?.[oneOffLabel];
    if (oneOff !== undefined)
      return named.length > 0
        ? named.map(labelValue).includes(oneOff)
        : removesOrphans || objects.isFromTheseFiles(object);
    if (staying.some((workload) => serviceOf(workload) === serviceOf(object) || uses(workload, object))) return false;
    // Networks, configs and secrets belong to no service, and go with their last user.
    return serviceOf(object) === undefined || isInScope(object);
  });
}

/** The claims that `down --volumes` is meant for. As in Docker, only volumes that the selected services or their hooks mount, and no external ones. */
export function selectClaims(objects: ProjectObjects, project: Project, existing: readonly LiveObject[]): LiveObject[] {
  const volumes = volumesByClaim(existing);
  const mounts = project.selected.flatMap((name) => listMounts(project.services[name]));
  return existing.filter(isClaim).filter((claim) => {
    const name = claim.metadata?.name ?? '';
    const volume = volumes.get(name) ?? '';
    if (name !== anonymousClaimName(volume))
      return mounts.some(({ type, source = '' }) => {
        const declared = type === 'volume' ? project.volumes[source] : undefined;
        return declared?.name === volume && !declared.external && claimNameOf(project, source, volumes) === name;
      });
    const [service = ''] = volume.split(':');
    if (!project.selected.includes(service)) return false;
    const workloads = existing.filter((object) => hasPods(object) && belongsTo(object, [service]));
    // After a plain `down` no workload is left, but the next `up` of these files would mount the claim again.
    return workloads.length === 0 ? objects.isFromTheseFiles(claim) : workloads.some((one) => uses(one, claim));
  });
}

function listMounts(service: Service = {}) {
  return [service, ...(service.pre_start ?? [])].flatMap(({ volumes = [] }) => volumes);
}

/** Deletes the anonymous volumes of the services, and the workloads that mount them. Rejects with `UserError` if others mount one. */
export async function removeWithAnonymousVolumes(
  objects: ProjectObjects,
  existing: readonly LiveObject[],
  services: readonly string[],
): Promise<void> {
  const { claims, users } = selectAnonymousVolumes(objects, existing, services);
  await objects.remove(users);
  await objects.remove(claims);
}

/** The claims of the services' anonymous volumes, and the workloads that mount them. @throws UserError if others mount one */
export function selectAnonymousVolumes(
  objects: ProjectObjects,
  existing: readonly LiveObject[],
  services: readonly string[],
): { claims: LiveObject[]; users: LiveObject[] } {
  const labels = services.map(labelValue);
  const volumes = volumesByClaim(existing);
  const own = existing.filter((one) => hasPods(one) && servicesIn(one).some((name) => labels.includes(name)));
  const claims = existing.filter(isClaim).filter((claim) => {
    const volume = volumes.get(claim.metadata?.name ?? '') ?? '';
    if (claim.metadata?.name !== anonymousClaimName(volume) || !labels.includes(labelValue(volume.split(':')[0] ?? '')))
      return false;
    return objects.isFromTheseFiles(claim) || own.some((workload) => uses(workload, claim));
  });
  const users = existing.filter((object) => claims.some((claim) => uses(object, claim)));
  const isOwnHook = (user: LiveObject): boolean => isHookPod(user) && labels.includes(hookedServiceOf(user));
  const other = users.find((user) => !own.includes(user) && !isOwnHook(user));
  if (other !== undefined)
    throw new UserError(`${shownName(other)} also uses an anonymous volume of ${services.join(', ')}; remove it first`);
  return { claims, users };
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

/** The labels of the services whose containers a workload runs. A port forwarder has none. */
export function servicesIn(workload: LiveWorkload): string[] {
  return splitByService(asJob(workload).spec?.template ?? {}).flatMap((member) => serviceOf(member) ?? []);
}

/** Groups of workloads, each before those that it depends on. Updates of single services may leave a cycle, which is one group. */
export function inStopOrder(workloads: readonly LiveObject[]): (readonly LiveObject[])[] {
  if (workloads.length === 0) return [];
  const needed = workloads
    .flatMap(({ metadata }) => metadata?.annotations?.[dependsOnAnnotation]?.split(',') ?? [])
    .map(labelValue);
  const free = workloads.filter((workload) => !needed.includes(serviceOf(workload) ?? ''));
  return free.length === 0 ? [workloads] : [free, ...inStopOrder(workloads.filter((one) => !free.includes(one)))];
}

/** Whether a pod or workload refers to a claim, ConfigMap or Secret, or is selected by a NetworkPolicy. */
export function uses(user: LiveObject, object: LiveObject): boolean {
  const { metadata, spec }: DeepReadonly<PodTemplateSpec> = asJob(user).spec?.template ?? user;
  if (object.kind === 'NetworkPolicy')
    return labelSelectorMatcher((object as DeepReadonly<NetworkPolicy>).spec?.podSelector).matches(
      metadata?.labels ?? {},
    );
  const variables = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].flatMap(({ env = [] }) => env);
  const secrets = variables.map(({ valueFrom }) => valueFrom?.secretKeyRef?.name);
  if (object.kind === 'Secret' && secrets.includes(object.metadata?.name)) return true;
  return (spec?.volumes ?? []).some((volume) => namesByKind(volume)[object.kind] === object.metadata?.name);
}

/** The object that a volume refers to. */
export function namesByKind(volume: DeepReadonly<Volume>): Record<string, string | undefined> {
  const { persistentVolumeClaim: claim, configMap, secret } = volume;
  return { PersistentVolumeClaim: claim?.claimName, ConfigMap: configMap?.name, Secret: secret?.secretName };
}

/** `db, web` */
export function formatServices(workloads: readonly LiveObject[]): string {
  return [...new Set(workloads.map(serviceOf))].join(', ');
}

function belongsTo(object: LiveObject, services: readonly string[]): boolean {
  return services.some((name) => labelValue(name) === serviceOf(object));
}

/** The Deployment, DaemonSet, Job or CronJob that runs the Compose service. */
export function findWorkload(service: string, existing: readonly LiveObject[]): LiveObject | undefined {
  return existing.find((one) => hasPods(one) && servicesIn(one).includes(labelValue(service)));
}
