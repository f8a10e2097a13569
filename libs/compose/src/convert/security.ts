import { type PodSpec, type SecurityContext, type Sysctl } from '#api';
import { safeSysctls, userAnnotation } from '#pods';
import { type ServiceContext } from './context';

/** By `security_opt`, written with `=`. */
const securityOptions = new Map<string, SecurityContext>([
  ['no-new-privileges', { allowPrivilegeEscalation: false }],
  ['no-new-privileges=true', { allowPrivilegeEscalation: false }],
  ['no-new-privileges=false', {}],
  ['seccomp=unconfined', { seccompProfile: { type: 'Unconfined' } }],
  ['apparmor=unconfined', { appArmorProfile: { type: 'Unconfined' } }],
]);

/** The IDs in `user[:group]`. Undefined if it has a name, which only the image can resolve. */
export function userIdsOf(user: string): Pick<SecurityContext, 'runAsUser' | 'runAsGroup'> | undefined {
  const parts = user.split(':').map((part) => (part === 'root' ? '0' : part));
  if (!parts.every((part) => /^\d*$/.test(part))) return undefined;
  const [runAsUser, runAsGroup] = parts.map((part) => (part === '' ? undefined : Number(part)));
  return { runAsUser, runAsGroup };
}

/** The pod's annotation for a user that is given by name. */
export function userAnnotationOf(context: ServiceContext): Record<string, string> {
  const { user = '' } = context.service;
  if (userIdsOf(user) !== undefined) return {};
  if (context.target.local === undefined)
    context.note('user', "only Nestor resolves names; other clusters use the image's user, so give numbers");
  return { [userAnnotation]: user };
}

export function containerSecurityOf(context: ServiceContext): SecurityContext {
  const { service } = context;
  const capabilities = { add: service.cap_add?.map(capabilityName), drop: service.cap_drop?.map(capabilityName) };
  const security: SecurityContext = {
    ...userIdsOf(service.user ?? ''),
    privileged: service.privileged || undefined,
    readOnlyRootFilesystem: service.read_only || undefined,
    capabilities,
    // Docker filters system calls by default, and Kubernetes does not.
    seccompProfile: service.privileged ? undefined : { type: 'RuntimeDefault' },
  };
  for (const option of service.security_opt ?? []) {
    const setting = securityOptions.get(option.replace(':', '='));
    if (setting === undefined) context.note('security_opt', `${option} has no effect`);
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
  if (['', 'private', 'shareable'].includes(mode)) return undefined;
  context.note(key, `${mode} has no effect, because each service is a pod with its own namespaces`);
  return undefined;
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
    context.note('sysctls', `${name} has no effect, because nodes allow only safe sysctls`);
    return [];
  });
}
