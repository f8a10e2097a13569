import { type Container, type Pod } from '#api';
import { appArmorPrefix } from '#kinds';
import { type DeepReadonly } from '#machinery';

export type PodView = Pick<DeepReadonly<Pod>, 'metadata' | 'spec'>;
type SecurityContext = DeepReadonly<NonNullable<Container['securityContext']>>;
type PodSecurityContext = DeepReadonly<NonNullable<NonNullable<Pod['spec']>['securityContext']>>;

/** A violated control. Messages about one pod contain reason and detail, summaries of several pods only the reason. */
export interface Violation {
  readonly reason: string;
  readonly detail: string;
}

export type PodCheck = (pod: PodView) => Violation | undefined;

export function containersOf({ spec }: PodView): readonly DeepReadonly<Container>[] {
  // Ephemeral containers have the same fields, except for the target.
  const ephemeral = (spec?.ephemeralContainers ?? []) as readonly DeepReadonly<Container>[];
  return [...(spec?.initContainers ?? []), ...(spec?.containers ?? []), ...ephemeral];
}

export function quoted(values: Iterable<string>): string {
  return [...values].map((value) => `"${value}"`).join(', ');
}

/** `container "a"` or `containers "a", "b"`. */
export function naming(noun: string, names: readonly string[]): string {
  return `${plural(noun, names.length)} ${quoted(names)}`;
}

export function plural(noun: string, count: number): string {
  return count === 1 ? noun : `${noun}s`;
}

function sorted(values: Iterable<string>): string[] {
  return [...new Set(values)].sort();
}

/** The subjects of a message about forbidden values: the pod, its containers, or both. */
function offenders(isPod: boolean, containers: readonly string[]): string[] {
  return [...(isPod ? ['pod'] : []), ...(containers.length > 0 ? [naming('container', containers)] : [])];
}

/** Names of the containers whose security context fails a test. */
function failing(pod: PodView, test: (context: SecurityContext) => boolean): string[] {
  return containersOf(pod)
    .filter(({ securityContext }) => test(securityContext ?? {}))
    .map(({ name }) => name);
}

function podContext({ spec }: PodView): PodSecurityContext {
  return spec?.securityContext ?? {};
}

function isWindows({ spec }: PodView): boolean {
  return spec?.os?.name === 'windows';
}

/** Exempts Windows pods, for which the checked fields have no meaning. */
export function exceptOnWindows(check: PodCheck): PodCheck {
  return (pod) => (isWindows(pod) ? undefined : check(pod));
}

/** Exempts pods in a user namespace, whose root user has no rights on the node (KEP-127). */
export function exceptInUserNamespace(check: PodCheck): PodCheck {
  return (pod) => (pod.spec?.hostUsers === false ? undefined : check(pod));
}

/** Checks a field of each container's security context. `rule` completes the message `container "a" must …`. */
export function containerCheck(
  reason: string,
  rule: string,
  isForbidden: (context: SecurityContext) => boolean,
): PodCheck {
  return (pod) => {
    const names = failing(pod, isForbidden);
    return names.length === 0 ? undefined : { reason, detail: `${naming('container', names)} must ${rule}` };
  };
}

/**
 * Checks a field that the pod and its containers may omit, but not set to certain values.
 * @param rule completes the message `pod must not …`
 * @param valueOf returns the value if it is forbidden
 */
export function valueCheck(
  reason: string,
  rule: (values: readonly string[]) => string,
  valueOf: (context: SecurityContext | PodSecurityContext) => string | undefined,
): PodCheck {
  return (pod) => {
    const own = valueOf(podContext(pod));
    const containers = failing(pod, (context) => valueOf(context) !== undefined);
    const values = [own, ...containersOf(pod).map(({ securityContext = {} }) => valueOf(securityContext))];
    const who = offenders(own !== undefined, containers);
    if (who.length === 0) return undefined;
    return { reason, detail: `${who.join(' and ')} must not ${rule(sorted(values.filter(isText)))}` };
  };
}

function isText(value: string | undefined): value is string {
  return value !== undefined;
}

/**
 * Checks a field that each container must set or inherit from the pod.
 * @param judge returns whether the value is allowed, or undefined if the field is not set
 * @param valueOf returns the value for the message
 */
export function requiredCheck(
  reason: string,
  texts: { readonly required: string; readonly forbidden: (values: readonly string[]) => string },
  judge: (context: SecurityContext | PodSecurityContext) => boolean | undefined,
  valueOf: (context: SecurityContext | PodSecurityContext) => string | undefined = () => undefined,
): PodCheck {
  return (pod) => {
    const own = podContext(pod);
    const bad = failing(pod, (context) => judge(context) === false);
    const who = offenders(judge(own) === false, bad);
    if (who.length > 0) {
      const contexts = [own, ...containersOf(pod).map(({ securityContext = {} }) => securityContext)];
      const values = contexts.filter((context) => judge(context) === false).map(valueOf);
      return { reason, detail: `${who.join(' and ')} must not set ${texts.forbidden(sorted(values.filter(isText)))}` };
    }
    const missing = judge(own) === true ? [] : failing(pod, (context) => judge(context) === undefined);
    if (missing.length === 0) return undefined;
    return { reason, detail: `pod or ${naming('container', missing)} must set ${texts.required}` };
  };
}

export function hostNamespaces({ spec }: PodView): Violation | undefined {
  const used = (['hostNetwork', 'hostPID', 'hostIPC'] as const).filter((name) => spec?.[name] === true);
  if (used.length === 0) return undefined;
  return { reason: 'host namespaces', detail: used.map((name) => `${name}=true`).join(', ') };
}

export function hostPorts(pod: PodView): Violation | undefined {
  const users = containersOf(pod).filter(({ ports = [] }) => ports.some(({ hostPort = 0 }) => hostPort !== 0));
  if (users.length === 0) return undefined;
  const ports = sorted(
    users
      .flatMap(({ ports: own = [] }) => own.map(({ hostPort = 0 }) => String(hostPort)))
      .filter((port) => port !== '0'),
  );
  const who = naming(
    'container',
    users.map(({ name }) => name),
  );
  const verb = users.length === 1 ? 'uses' : 'use';
  return { reason: 'hostPort', detail: `${who} ${verb} ${plural('hostPort', ports.length)} ${ports.join(', ')}` };
}

/** Probes that connect to another host could scan the node's network (KEP-4940). */
export function probeHosts(pod: PodView): Violation | undefined {
  const hostsOf = (container: DeepReadonly<Container>): string[] => {
    const { livenessProbe, readinessProbe, startupProbe, lifecycle } = container;
    return [livenessProbe, readinessProbe, startupProbe, lifecycle?.postStart, lifecycle?.preStop]
      .flatMap((handler) => [handler?.httpGet?.host, handler?.tcpSocket?.host])
      .filter((host) => host !== undefined && host !== '') as string[];
  };
  const users = containersOf(pod).filter((container) => hostsOf(container).length > 0);
  if (users.length === 0) return undefined;
  const hosts = sorted(users.flatMap(hostsOf));
  const who = naming(
    'container',
    users.map(({ name }) => name),
  );
  const reason = 'probe or lifecycle host';
  return {
    reason,
    detail: `${who} ${users.length === 1 ? 'uses' : 'use'} ${plural(reason, hosts.length)} ${quoted(hosts)}`,
  };
}

export function hostPathVolumes({ spec }: PodView): Violation | undefined {
  const names = (spec?.volumes ?? []).filter(({ hostPath }) => hostPath !== undefined).map(({ name }) => name);
  return names.length === 0 ? undefined : { reason: 'hostPath volumes', detail: naming('volume', names) };
}

const unrestrictedVolumeTypes = new Set([
  'configMap',
  'csi',
  'downwardAPI',
  'emptyDir',
  'ephemeral',
  'image',
  'persistentVolumeClaim',
  'projected',
  'secret',
]);

export function restrictedVolumes({ spec }: PodView): Violation | undefined {
  const typeOf = (volume: object): string | undefined =>
    Object.keys(volume).find((name) => name !== 'name' && !unrestrictedVolumeTypes.has(name));
  const volumes = (spec?.volumes ?? []).filter((volume) => typeOf(volume) !== undefined);
  if (volumes.length === 0) return undefined;
  const types = sorted(volumes.map(typeOf).filter(isText));
  const who = naming(
    'volume',
    volumes.map(({ name }) => name),
  );
  const verb = volumes.length === 1 ? 'uses' : 'use';
  const detail = `${who} ${verb} restricted volume ${plural('type', types.length)} ${quoted(types)}`;
  return { reason: 'restricted volume types', detail };
}

export function sysctlCheck(allowed: ReadonlySet<string>): PodCheck {
  return (pod) => {
    const names = (podContext(pod).sysctls ?? []).map(({ name }) => name).filter((name) => !allowed.has(name));
    return names.length === 0 ? undefined : { reason: 'forbidden sysctls', detail: names.join(', ') };
  };
}

/** Allows certain SELinux types. User and role may not be set at all. */
export function seLinuxCheck(types: ReadonlySet<string>): PodCheck {
  return (pod) => {
    const isBad = ({ seLinuxOptions }: SecurityContext | PodSecurityContext): boolean =>
      !types.has(seLinuxOptions?.type ?? '') || Boolean(seLinuxOptions?.user) || Boolean(seLinuxOptions?.role);
    const who = offenders(isBad(podContext(pod)), failing(pod, isBad));
    if (who.length === 0) return undefined;
    const all = [podContext(pod), ...containersOf(pod).map(({ securityContext = {} }) => securityContext)];
    const options = all.map(({ seLinuxOptions = {} }) => seLinuxOptions);
    const bad = sorted(options.map(({ type = '' }) => type).filter((type) => !types.has(type)));
    const parts = [
      ...(bad.length > 0 ? [`${plural('type', bad.length)} ${quoted(bad)}`] : []),
      ...(options.some(({ user }) => Boolean(user)) ? ['user may not be set'] : []),
      ...(options.some(({ role }) => Boolean(role)) ? ['role may not be set'] : []),
    ];
    const detail = `${who.join(' and ')} set forbidden securityContext.seLinuxOptions: ${parts.join('; ')}`;
    return { reason: 'seLinuxOptions', detail };
  };
}

/** AppArmor profiles are set by fields, and by annotations of older clients. */
export function appArmor(pod: PodView): Violation | undefined {
  const isBad = ({ appArmorProfile }: SecurityContext | PodSecurityContext): boolean =>
    appArmorProfile !== undefined && !['RuntimeDefault', 'Localhost'].includes(appArmorProfile.type);
  const annotations = Object.entries(pod.metadata?.annotations ?? {})
    .filter(([name, value]) => name.startsWith(appArmorPrefix) && !/^(|runtime\/default|localhost\/.*)$/.test(value))
    .map(([name, value]) => `${name}="${value}"`);
  const contexts = [podContext(pod), ...containersOf(pod).map(({ securityContext = {} }) => securityContext)];
  const types = contexts.filter(isBad).map(({ appArmorProfile }) => appArmorProfile?.type ?? '');
  const who = [
    ...offenders(isBad(podContext(pod)), failing(pod, isBad)),
    ...(annotations.length > 0 ? [plural('annotation', annotations.length)] : []),
  ];
  if (who.length === 0) return undefined;
  const values = sorted([...types, ...annotations]);
  const detail = `${who.join(' and ')} must not set AppArmor profile type to ${quoted(values)}`;
  return { reason: `forbidden AppArmor ${plural('profile', values.length)}`, detail };
}

/** Checks the annotations that set seccomp profiles before Kubernetes 1.19. */
export function seccompAnnotations(pod: PodView): Violation | undefined {
  const { annotations = {} } = pod.metadata ?? {};
  const names = [
    'seccomp.security.alpha.kubernetes.io/pod',
    ...containersOf(pod).map(({ name }) => `container.seccomp.security.alpha.kubernetes.io/${name}`),
  ];
  const forbidden = names
    .filter(
      (name) => !/^(runtime\/default|docker\/default|localhost\/.*)$/.test(annotations[name] ?? 'runtime/default'),
    )
    .map((name) => `${name}="${annotations[name]}"`);
  if (forbidden.length === 0) return undefined;
  const detail = `forbidden ${plural('annotation', forbidden.length)} ${sorted(forbidden).join(', ')}`;
  return { reason: 'seccompProfile', detail };
}

/** The default capabilities of container runtimes, without `NET_RAW`. */
const baselineCapabilities = new Set([
  'AUDIT_WRITE',
  'CHOWN',
  'DAC_OVERRIDE',
  'FOWNER',
  'FSETID',
  'KILL',
  'MKNOD',
  'NET_BIND_SERVICE',
  'SETFCAP',
  'SETGID',
  'SETPCAP',
  'SETUID',
  'SYS_CHROOT',
]);

function addedCapabilities(pod: PodView, allowed: ReadonlySet<string>): string | undefined {
  const added = ({ capabilities }: SecurityContext): string[] =>
    (capabilities?.add ?? []).filter((name) => !allowed.has(name));
  const names = failing(pod, (context) => added(context).length > 0);
  if (names.length === 0) return undefined;
  const all = sorted(containersOf(pod).flatMap(({ securityContext = {} }) => added(securityContext)));
  return `${naming('container', names)} must not include ${quoted(all)} in securityContext.capabilities.add`;
}

export function defaultCapabilities(pod: PodView): Violation | undefined {
  const detail = addedCapabilities(pod, baselineCapabilities);
  return detail === undefined ? undefined : { reason: 'non-default capabilities', detail };
}

export function noCapabilities(pod: PodView): Violation | undefined {
  const keeping = failing(pod, ({ capabilities }) => capabilities?.drop?.includes('ALL') !== true);
  const parts = [
    ...(keeping.length > 0
      ? [`${naming('container', keeping)} must set securityContext.capabilities.drop=["ALL"]`]
      : []),
    addedCapabilities(pod, new Set(['NET_BIND_SERVICE'])),
  ].filter(isText);
  return parts.length === 0 ? undefined : { reason: 'unrestricted capabilities', detail: parts.join('; ') };
}
