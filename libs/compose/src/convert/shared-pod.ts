import { type Container, type PodSpec, type Volume } from '#api';
import { jsonEquals } from '#machinery';
import { digestOf, labelValue, membersAnnotation, type PodMember, unhealthyAfterAnnotation } from '../labels';
import { containersOf, dependenciesOf, replicasOf } from '../project';
import { mayLackNestor, type ServiceContext } from './context';
import { MAX_FAILURE_THRESHOLD } from './health';
import { userIdsOf } from './security';
import { type ServicePlan } from './service-plan';
import { isAwaitedToComplete, type Workload } from './workload';

/** A service of a shared pod, with the plan that it would have alone. */
export interface Member {
  readonly context: ServiceContext;
  readonly plan: ServicePlan;
}

/** Settings of a whole pod. Those of the network's owner apply to all its containers. */
const podKeys = ['pid', 'ipc', 'group_add'] as const;
const networkKeys = ['hostname', 'extra_hosts', 'dns_search', 'dns_opt'] as const;

/**
 * Puts the services with `network_mode: service:…` into the pod of the service that owns the network.
 * @param guests in an order in which they can start
 * @throws ComposeError
 */
export function sharePod(owner: Member, guests: readonly Member[]): ServicePlan {
  const members = [owner, ...guests];
  checkOwner(owner, guests);
  for (const guest of guests) checkGuest(guest.context, owner.context);
  for (const member of members) checkMember(member.context);
  const names = members.map(({ plan }) => plan.name);
  const guestObjects = guests.flatMap(({ plan }) => plan.objects);
  return {
    ...owner.plan,
    workload: workloadOf(owner, members),
    // As in Docker, others reach a guest only by the owner's names.
    objects: [
      ...owner.plan.objects,
      ...guestObjects.filter(({ kind }) => !['Service', 'NetworkPolicy'].includes(kind)),
    ],
    dependencies: members.flatMap(({ plan }) => plan.dependencies).filter(({ name }) => !names.includes(name)),
    guests: guests.map(({ plan }) => plan),
  };
}

function checkOwner({ context, plan }: Member, guests: readonly Member[]): void {
  if (plan.workload.kind === 'Job')
    throw context.error('restart', 'other services use its network, so it must keep running; set restart: always');
  for (const key of podKeys) {
    const other = guests.find((guest) => !jsonEquals(guest.context.service[key], context.service[key]));
    const givesRights = key === 'group_add' ? context.service.group_add?.length : context.service[key] === 'host';
    if (givesRights && other !== undefined)
      context.refuseOnServers(
        key,
        `it would also apply to ${other.plan.name}, which uses this network; remove it, or set it there too`,
      );
  }
}

function checkGuest(context: ServiceContext, { name: owner, service: ofOwner }: ServiceContext): void {
  const { service } = context;
  if (service.ports?.length) throw context.error('ports', `the network is that of ${owner}; publish the ports there`);
  if (isAwaitedToComplete(context))
    throw context.error('network_mode', `it shares the pod of ${owner}, so no service can wait for its completion`);
  if (service.sysctls !== undefined && !jsonEquals(service.sysctls, ofOwner.sysctls))
    throw context.error('sysctls', `they apply to the pod of ${owner}; set them there`);
  for (const key of [...podKeys, ...networkKeys])
    if (service[key] !== undefined && !jsonEquals(service[key], ofOwner[key]))
      context.note(key, `it has no effect in the pod of ${owner}; set it there`);
  for (const key of ['placement', 'update_config', 'labels', 'mode'] as const)
    if (service.deploy?.[key] !== undefined)
      context.note(`deploy.${key}`, `it has no effect in the pod of ${owner}; set it there`);
}

function checkMember(context: ServiceContext): void {
  const { service } = context;
  if (replicasOf(service) !== 1)
    throw context.error('deploy.replicas', 'services that share a network must have one replica');
  if (containersOf(service).some(({ user = '' }) => userIdsOf(user) === undefined))
    throw context.error('user', 'services that share a network need numbers here, such as 1000:1000');
  if (service.init) context.note('init', 'it has no effect on services that share a network');
}

function templateOf({ plan }: Member) {
  const { metadata = {}, spec = { containers: [] } } = plan.workload.spec?.template ?? {};
  return { labels: metadata.labels, annotations: metadata.annotations ?? {}, spec };
}

function workloadOf(owner: Member, members: readonly Member[]): Workload {
  const templates = members.map(templateOf);
  const own = templateOf(owner);
  const spec: PodSpec = {
    ...own.spec,
    ...podContainersOf(members),
    shareProcessNamespace: undefined,
    terminationGracePeriodSeconds: Math.max(...templates.map((one) => one.spec.terminationGracePeriodSeconds ?? 0)),
    affinity: {
      ...own.spec.affinity,
      podAffinity: templates.map((one) => one.spec.affinity?.podAffinity).find(Boolean),
    },
  };
  const merged = (key: 'labels' | 'annotations'): Record<string, string> =>
    Object.fromEntries(templates.toReversed().flatMap((one) => Object.entries(one[key] ?? {})));
  const { [unhealthyAfterAnnotation]: _, ...annotations } = merged('annotations');
  annotations[membersAnnotation] = JSON.stringify(members.map(describe));
  // The annotations of the members have the same keys, and each must replace the pod when it changes.
  annotations['compose.nestor.dev/member-digest'] = digestOf(templates.map((one) => one.annotations));
  const template = { metadata: { labels: merged('labels'), annotations }, spec };
  return { ...owner.plan.workload, spec: { ...owner.plan.workload.spec, template } };
}

function describe(member: Member): PodMember {
  return {
    service: labelValue(member.plan.name),
    container: member.context.objectName,
    hooks: hooksOf(member).map(({ name }) => name),
    unhealthyAfter: templateOf(member).annotations[unhealthyAfterAnnotation],
  };
}

function hooksOf(member: Member): Container[] {
  const hooks = templateOf(member).spec.initContainers ?? [];
  return hooks.map((hook, index) => ({ ...hook, name: `${member.context.objectName}-hook-${index + 1}` }));
}

/** A service that others depend on is a sidecar, which starts before them and stops after them. */
function podContainersOf(members: readonly Member[]): Pick<PodSpec, 'initContainers' | 'containers' | 'volumes'> {
  const volumes: Volume[] = [];
  const initContainers: Container[] = [];
  const containers: Container[] = [];
  for (const member of members) {
    const withMounts = addVolumes(volumes, templateOf(member).spec.volumes ?? []);
    initContainers.push(...hooksOf(member).map(withMounts));
    for (const container of templateOf(member).spec.containers.map(withMounts)) {
      if (isSidecar(member, members)) initContainers.push(sidecarOf(container, healthAwaitersOf(member, members)));
      else containers.push({ ...container, restartPolicy: restartPolicyOf(member, members) });
    }
  }
  // The kubelet opens no host ports for sidecars, and all containers have the same network.
  const ports = members.flatMap((member) => templateOf(member).spec.containers[0]?.ports ?? []);
  const withPorts = containers.map((container, index) => ({ ...container, ports: index === 0 ? ports : [] }));
  return { volumes, initContainers, containers: withPorts };
}

/** Adds the volumes of a member under free names. Returns a function that gives a container these names. */
function addVolumes(all: Volume[], own: readonly Volume[]): (container: Container) => Container {
  const names = new Map<string, string>();
  for (const volume of own) {
    // A pod cannot have one claim twice.
    const { persistentVolumeClaim: claim } = volume;
    const known = claim && all.find((other) => jsonEquals(other.persistentVolumeClaim, claim));
    const isTaken = all.some(({ name }) => name === volume.name);
    const name = known?.name ?? (isTaken ? `${volume.name}-${all.length}` : volume.name);
    if (known === undefined) all.push({ ...volume, name });
    names.set(volume.name, name);
  }
  return (container) => ({
    ...container,
    volumeMounts: container.volumeMounts?.map((mount) => ({ ...mount, name: names.get(mount.name) ?? mount.name })),
  });
}

function keepsRunning({ plan }: Member): boolean {
  return plan.workload.kind !== 'Job';
}

/** A pod ends with its last ordinary container, so a service with only dependents that may end is no sidecar. */
function isSidecar(member: Member, members: readonly Member[]): boolean {
  const dependents = members.filter(({ context }) => member.plan.name in dependenciesOf(context.service));
  return keepsRunning(member) && dependents.some(keepsRunning);
}

function healthAwaitersOf({ plan }: Member, members: readonly Member[]): Member[] {
  return members.filter(({ context }) => context.service.depends_on?.[plan.name]?.condition === 'service_healthy');
}

/** The next container starts when the startup probe has succeeded. */
function sidecarOf(container: Container, healthAwaiters: readonly Member[]): Container {
  const { startupProbe, readinessProbe } = container;
  const probe = startupProbe ?? (readinessProbe && { ...readinessProbe, failureThreshold: MAX_FAILURE_THRESHOLD });
  return {
    ...container,
    ports: [],
    restartPolicy: 'Always',
    startupProbe: healthAwaiters.length > 0 ? probe : undefined,
  };
}

/** For an ordinary container. Reports the order and the limit that such a container cannot have. */
function restartPolicyOf(member: Member, members: readonly Member[]): string | undefined {
  for (const { context } of healthAwaitersOf(member, members))
    context.note('depends_on', `it does not wait for the health of ${member.plan.name}; give both restart: always`);
  if (keepsRunning(member)) return undefined;
  if (mayLackNestor(member.context.target))
    member.context.note('restart', 'a container that may end in a shared pod needs Kubernetes 1.35');
  const { backoffLimit } = member.plan.workload.spec as { backoffLimit?: number };
  if (!backoffLimit) return 'Never';
  if (templateOf(member).spec.restartPolicy === 'Never')
    member.context.note('restart', 'in a shared pod, the service restarts after any number of failures');
  return 'OnFailure';
}
