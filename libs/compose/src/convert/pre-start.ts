// `pre_start`. Each hook is planned as an init container. `up` moves those that run once for the service to a pod of their own.
import { type Container } from '#api';
import { containerUserPrefix } from '#pods';
import { type PreStartHook, serviceShape } from '../load/keys';
import { networkOwnerOf } from '../project';
import { containerOf, pidsLimitAnnotationOf } from './container';
import { ServiceContext } from './context';
import { type PodMounts } from './pod-mounts';
import { userIdsOf } from './security';
import { storageOf } from './volumes';

export interface PreStart {
  readonly containers: Container[];
  /** For the pod. */
  readonly annotations: Record<string, string>;
}

/** Adds the volumes that only hooks mount to `pod`. @throws ComposeError */
export function preStartOf(context: ServiceContext, pod: PodMounts): PreStart {
  const hooks = context.service.pre_start ?? [];
  const annotations: Record<string, string> = {};
  checkOrder(context, hooks);
  const containers = hooks.map((hook, index): Container => {
    const name = `${hook.per_replica ? 'replica-start' : 'pre-start'}-${index + 1}`;
    const own = contextOf(context, hook);
    if (hook.user && userIdsOf(hook.user) === undefined) {
      own.requireNestor('user', 'resolves the names of users', 'give numbers');
      annotations[`${containerUserPrefix}${name}`] = hook.user;
    }
    Object.assign(annotations, pidsLimitAnnotationOf(own, name));
    const { securityContext, ...container } = containerOf(own);
    // The pod of the hooks has this profile as its default.
    const isDefault = runsInOwnPod(context, hook) && securityContext?.seccompProfile?.type === 'RuntimeDefault';
    return {
      ...container,
      name,
      securityContext: isDefault ? { ...securityContext, seccompProfile: undefined } : securityContext,
      volumeMounts: pod.adopt(storageOf(own).pod),
    };
  });
  return { containers, annotations };
}

/** A hook is the service's container with the hook's keys merged in, as those of a later file. */
function contextOf({ parent, project, name, service }: ServiceContext, hook: PreStartHook): ServiceContext {
  const { post_start: _start, pre_stop: _stop, stdin_open: _input, tty: _terminal, ...inherited } = service;
  // Kubernetes refuses `no-new-privileges` for a privileged container.
  const base = hook.privileged ? { ...inherited, security_opt: undefined } : inherited;
  const merged = { ...serviceShape.merge?.(base, hook), healthcheck: { disable: true } };
  const services = { ...project.services, [name]: merged };
  return new ServiceContext({ ...parent, project: { ...project, services } }, name, hook);
}

/** Whether an init container is a hook that runs once for its whole service. */
export function isPreStartHook({ name, restartPolicy }: Pick<Container, 'name' | 'restartPolicy'>): boolean {
  return /^pre-start-\d+$/.test(name) && restartPolicy === undefined;
}

function runsInOwnPod(context: ServiceContext, hook: PreStartHook): boolean {
  return hook.per_replica !== true && !startsEachPod(context);
}

/** Without `up`, in a scheduled run and in a shared pod, all hooks stay init containers. */
function startsEachPod({ project, name, service, target }: ServiceContext): boolean {
  const owner = networkOwnerOf(project.services, name);
  const sharesPod = project.selected.some((one) => one !== name && networkOwnerOf(project.services, one) === owner);
  return !target.isManaged || service.triggers !== undefined || sharesPod;
}

function checkOrder(context: ServiceContext, hooks: readonly PreStartHook[]): void {
  const once = hooks.findLastIndex((hook) => hook.per_replica !== true);
  if (hooks.slice(0, Math.max(once, 0)).some((hook) => hook.per_replica))
    throw context.error('pre_start', 'hooks that run once start before all replicas; put those with per_replica last');
  if (once >= 0 && !context.target.isManaged)
    context.note('pre_start', 'without nestor compose up, the hooks run before each pod starts');
}
