import { type PodSpec, type SecurityContext, type Sysctl } from '#api';
import { containerUserPrefix, safeSysctls, userAnnotation } from '#pods';
import { networkOwnerOf } from '../project';
import { type ServiceContext } from './context';
import { hasHookOfOtherUser, withRootAsNumber } from './lifecycle';

/** By `security_opt`, written with `=`. */
const securityOptions = new Map<string, SecurityContext>([
  ['no-new-privileges', { allowPrivilegeEscalation: false }],
  ['no-new-privileges=true', { allowPrivilegeEscalation: false }],
  ['no-new-privileges=false', {}],
  ['seccomp=unconfined', { seccompProfile: { type: 'Unconfined' } }],
  ['apparmor=unconfined', { appArmorProfile: { type: 'Unconfined' } }],
  ['seccomp=builtin', {}],
  ['apparmor=docker-default', {}],
  ['label=disable', {}],
]);
/** These options give a container more rights. Without them it fails, or is safer than it asks for. */
const relaxingOption = /^(systempaths=unconfined|writable-cgroups)/;
/** These sysctls only tune queues and buffers. */
const tuningSysctl = /^net\.(core\.(somaxconn|netdev_|[rw]mem_)|ipv4\.tcp_(max_syn_backlog|tw_reuse|max_tw_buckets))/;

/** The IDs in `user[:group]`. Undefined if it has a name, which only the image can resolve. */
export function userIdsOf(user: string): Pick<SecurityContext, 'runAsUser' | 'runAsGroup'> | undefined {
  const parts = withRootAsNumber(user).split(':');
  if (!parts.every((part) => /^\d*$/.test(part))) return undefined;
  const [runAsUser, runAsGroup] = parts.map((part) => (part === '' ? undefined : Number(part)));
  return { runAsUser, runAsGroup };
}

/** The pod's annotation for a user that is not in the container's security context. */
export function userAnnotationOf(context: ServiceContext): Record<string, string> {
  const { user = '' } = context.service;
  const isName = userIdsOf(user) === undefined;
  if (isName) context.requireNestor('user', 'resolves the names of users', 'give numbers');
  if (isName) return { [userAnnotation]: user };
  if (user === '' || !hasHookOfOtherUser(context.service)) return {};
  return { [`${containerUserPrefix}${context.objectName}`]: withRootAsNumber(user) };
}

export function containerSecurityOf(context: ServiceContext): SecurityContext {
  const { service } = context;
  const capabilities = { add: service.cap_add?.map(capabilityName), drop: service.cap_drop?.map(capabilityName) };
  const security: SecurityContext = {
    // A node lets no hook override `runAsUser`.
    ...(!hasHookOfOtherUser(service) && userIdsOf(service.user ?? '')),
    privileged: service.privileged || undefined,
    readOnlyRootFilesystem: service.read_only || undefined,
    capabilities,
    // Docker filters system calls by default, and Kubernetes does not.
    seccompProfile: service.privileged ? undefined : { type: 'RuntimeDefault' },
  };
  for (const option of service.security_opt ?? []) {
    const written = option.replace(/^([\w-]+):/, '$1=');
    const setting = securityOptions.get(written);
    if (relaxingOption.test(written)) context.note('security_opt', `${option} has no effect`);
    else if (setting === undefined)
      context.refuseOnServers(
        'security_opt',
        `${option} is not supported; remove it to run with the node's default profile`,
      );
    Object.assign(security, setting);
  }
  if (security.allowPrivilegeEscalation === false && service.privileged)
    throw context.error('security_opt', 'Kubernetes refuses no-new-privileges for a privileged container');
  return security;
}

function capabilityName(name: string): string {
  return name.toUpperCase().replace(/^CAP_/, '');
}

export function podSecurityOf(context: ServiceContext): Partial<PodSpec> {
  const hostPID = sharesWithHost(context, 'pid');
  return {
    hostPID,
    hostIPC: sharesWithHost(context, 'ipc'),
    // The sandbox's process then is PID 1 and reaps orphans.
    shareProcessNamespace: (context.service.init && !hostPID) || undefined,
    securityContext: { supplementalGroups: groupsOf(context), sysctls: sysctlsOf(context) },
  };
}

function sharesWithHost(context: ServiceContext, key: 'pid' | 'ipc'): true | undefined {
  const mode = context.service[key] ?? '';
  if (mode === 'host') return true;
  if (mode === 'none') context.note(key, 'the container has a /dev/shm of its own');
  if (['', 'private', 'shareable', 'none'].includes(mode)) return undefined;
  // The containers of a pod share their IPC namespace.
  const { services } = context.project;
  const other = /^service:(.*)/.exec(mode)?.[1] ?? '';
  if (key === 'ipc' && networkOwnerOf(services, other) === networkOwnerOf(services, context.name)) return undefined;
  throw context.error(
    key,
    `${mode} is not supported, because each service has its own namespaces; remove the key, or use host`,
  );
}

function groupsOf(context: ServiceContext): number[] {
  return (context.service.group_add ?? []).flatMap((group) => {
    const id = userIdsOf(group)?.runAsUser;
    if (id === undefined) context.note('group_add', `${group} has no effect; give the number of the group`);
    return id ?? [];
  });
}

function sysctlsOf(context: ServiceContext): Sysctl[] {
  const { service, target } = context;
  // As in Docker, every user can listen on port 80. containerd does that by itself.
  const isDefaultNeeded = target.local !== undefined && service.network_mode !== 'host';
  const sysctls = { ...(isDefaultNeeded && { 'net.ipv4.ip_unprivileged_port_start': '0' }), ...service.sysctls };
  return Object.entries(sysctls).flatMap(([name, value]) => {
    if (safeSysctls.includes(name)) return [{ name, value: value ?? '' }];
    const reason = 'nodes allow only safe sysctls';
    if (!tuningSysctl.test(name))
      throw context.error(
        'sysctls',
        `${name} is not supported, because ${reason}; remove it, or set it in a privileged container`,
      );
    context.note('sysctls', `${name} has no effect, because ${reason}`);
    return [];
  });
}
