import {
  appArmor,
  containerCheck,
  defaultCapabilities,
  exceptInUserNamespace,
  exceptOnWindows,
  hostNamespaces,
  hostPathVolumes,
  hostPorts,
  noCapabilities,
  type PodCheck,
  type PodView,
  probeHosts,
  requiredCheck,
  restrictedVolumes,
  seccompAnnotations,
  seLinuxCheck,
  sysctlCheck,
  valueCheck,
  type Violation,
} from './pod-checks';

export const levels = ['privileged', 'baseline', 'restricted'] as const;
export type Level = (typeof levels)[number];

/** A level of the Pod Security Standards, as a minor version of Kubernetes defines it. */
export interface Standard {
  readonly level: Level;
  /** The minor version; Infinity for `latest`. */
  readonly version: number;
}

export function formatStandard({ level, version }: Standard): string {
  return `${level}:${version === Infinity ? 'latest' : `v1.${version}`}`;
}

/** One control of the standards. */
interface Control {
  readonly level: 'baseline' | 'restricted';
  readonly id: string;
  /** ID of the baseline control that this stricter one replaces. */
  readonly replaces?: string;
  /** The checks with the minor version that introduced each, latest first. */
  readonly versions: readonly (readonly [since: number, check: PodCheck])[];
}

const safeSysctls = [
  'kernel.shm_rmid_forced',
  'net.ipv4.ip_local_port_range',
  'net.ipv4.ip_unprivileged_port_start',
  'net.ipv4.ping_group_range',
  'net.ipv4.tcp_syncookies',
];
const keepaliveSysctls = ['fin_timeout', 'keepalive_intvl', 'keepalive_probes', 'keepalive_time'].map(
  (name) => `net.ipv4.tcp_${name}`,
);
const sysctls27 = [...safeSysctls, 'net.ipv4.ip_local_reserved_ports'];
const sysctls29 = [...sysctls27, ...keepaliveSysctls];
const sysctls32 = [...sysctls29, 'net.ipv4.tcp_rmem', 'net.ipv4.tcp_wmem'];

const seLinuxTypes = ['', 'container_t', 'container_init_t', 'container_kvm_t'];

const confined = ['RuntimeDefault', 'Localhost'];
const unconfined = (values: readonly string[]): string =>
  `securityContext.seccompProfile.type to ${values.map((value) => `"${value}"`).join(', ')}`;

const noEscalation = containerCheck(
  'allowPrivilegeEscalation != false',
  'set securityContext.allowPrivilegeEscalation=false',
  ({ allowPrivilegeEscalation }) => allowPrivilegeEscalation !== false,
);

const seccomp = requiredCheck(
  'seccompProfile',
  { required: 'securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"', forbidden: unconfined },
  ({ seccompProfile }) => (seccompProfile === undefined ? undefined : confined.includes(seccompProfile.type)),
  ({ seccompProfile }) => seccompProfile?.type,
);

const maskedProc = containerCheck(
  'procMount',
  'not set securityContext.procMount to "Unmasked"',
  ({ procMount = 'Default' }) => procMount !== 'Default',
);

const nonRoot = requiredCheck(
  'runAsNonRoot != true',
  { required: 'securityContext.runAsNonRoot=true', forbidden: () => 'securityContext.runAsNonRoot=false' },
  ({ runAsNonRoot }) => runAsNonRoot,
);

const nonRootUser = valueCheck(
  'runAsUser=0',
  () => 'set runAsUser=0',
  ({ runAsUser }) => (runAsUser === 0 ? '0' : undefined),
);

/** All controls in upstream's order, in which violations are reported. */
const controls: readonly Control[] = [
  { level: 'baseline', id: 'appArmorProfile', versions: [[0, appArmor]] },
  { level: 'baseline', id: 'capabilities', versions: [[0, defaultCapabilities]] },
  { level: 'baseline', id: 'hostNamespaces', versions: [[0, hostNamespaces]] },
  { level: 'baseline', id: 'hostPathVolumes', versions: [[0, hostPathVolumes]] },
  { level: 'baseline', id: 'hostPorts', versions: [[0, hostPorts]] },
  { level: 'baseline', id: 'hostProbesAndHostLifecycle', versions: [[34, probeHosts]] },
  {
    level: 'baseline',
    id: 'privileged',
    versions: [
      [
        0,
        containerCheck(
          'privileged',
          'not set securityContext.privileged=true',
          ({ privileged }) => privileged === true,
        ),
      ],
    ],
  },
  {
    level: 'baseline',
    id: 'procMount',
    versions: [
      [35, exceptInUserNamespace(maskedProc)],
      [0, maskedProc],
    ],
  },
  {
    level: 'baseline',
    id: 'seLinuxOptions',
    versions: [
      [31, seLinuxCheck(new Set([...seLinuxTypes, 'container_engine_t']))],
      [0, seLinuxCheck(new Set(seLinuxTypes))],
    ],
  },
  {
    level: 'baseline',
    id: 'seccompProfile',
    versions: [
      [
        19,
        valueCheck(
          'seccompProfile',
          (values) => `set ${unconfined(values)}`,
          ({ seccompProfile }) =>
            seccompProfile === undefined || confined.includes(seccompProfile.type) ? undefined : seccompProfile.type,
        ),
      ],
      [0, seccompAnnotations],
    ],
  },
  {
    level: 'baseline',
    id: 'sysctls',
    versions: [
      [32, sysctlCheck(new Set(sysctls32))],
      [29, sysctlCheck(new Set(sysctls29))],
      [27, sysctlCheck(new Set(sysctls27))],
      [0, sysctlCheck(new Set(safeSysctls))],
    ],
  },
  {
    level: 'baseline',
    id: 'windowsHostProcess',
    versions: [
      [
        0,
        valueCheck(
          'hostProcess',
          () => 'set securityContext.windowsOptions.hostProcess=true',
          ({ windowsOptions }) => (windowsOptions?.hostProcess === true ? 'true' : undefined),
        ),
      ],
    ],
  },
  {
    level: 'restricted',
    id: 'allowPrivilegeEscalation',
    versions: [
      [25, exceptOnWindows(noEscalation)],
      [8, noEscalation],
    ],
  },
  {
    level: 'restricted',
    id: 'restrictedCapabilities',
    replaces: 'capabilities',
    versions: [
      [25, exceptOnWindows(noCapabilities)],
      [22, noCapabilities],
    ],
  },
  { level: 'restricted', id: 'restrictedProcMount', replaces: 'procMount', versions: [[35, maskedProc]] },
  { level: 'restricted', id: 'restrictedVolumes', replaces: 'hostPathVolumes', versions: [[0, restrictedVolumes]] },
  {
    level: 'restricted',
    id: 'runAsNonRoot',
    versions: [
      [35, exceptInUserNamespace(nonRoot)],
      [0, nonRoot],
    ],
  },
  {
    level: 'restricted',
    id: 'runAsUser',
    versions: [
      [35, exceptInUserNamespace(nonRootUser)],
      [23, nonRootUser],
    ],
  },
  {
    level: 'restricted',
    id: 'restrictedSeccompProfile',
    replaces: 'seccompProfile',
    versions: [
      [25, exceptOnWindows(seccomp)],
      [19, seccomp],
    ],
  },
];

/** The violated controls of a standard. */
export function violationsOf(pod: PodView, { level, version }: Standard): Violation[] {
  if (level === 'privileged') return [];
  const current = controls
    .filter((control) => level === 'restricted' || control.level === 'baseline')
    .map((control) => ({ ...control, check: control.versions.find(([since]) => version >= since)?.[1] }))
    .filter(({ check }) => check !== undefined);
  const replaced = new Set(current.map(({ replaces }) => replaces));
  return current
    .filter(({ id }) => !replaced.has(id))
    .map(({ check }) => check?.(pod))
    .filter((violation) => violation !== undefined);
}
