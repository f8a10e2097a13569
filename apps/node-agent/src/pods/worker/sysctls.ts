import { goQuote } from '#machinery';
import { safeSysctls } from '#pods';
import { SettingsError, type SettingsTable } from '#process';
import { type PodObject } from '../../pod-model/pod-containers';
import { type Verdict } from '../../pod-model/pod-status';

export const sysctlSettings = {
  ALLOWED_UNSAFE_SYSCTLS: {
    kind: 'list',
    optional: true,
    absent: 'none',
    help: 'sysctls that pods may set besides the safe ones, such as net.core.somaxconn or net.ipv4.tcp_*',
  },
} as const satisfies SettingsTable;

/**
 * Returns the kubelet's admission check for sysctls.
 * @param allowed unsafe ones that pods may set, too. `*` at the end stands for any characters
 * @throws SettingsError if one of them would apply to the whole machine
 */
export function sysctlCheck(allowed: readonly string[] = []): (pod: PodObject) => Verdict | undefined {
  const shared = allowed.filter((pattern) => namespaceOf(pattern) === undefined);
  if (shared.length > 0) {
    throw new SettingsError([`ALLOWED_UNSAFE_SYSCTLS has ${shared.join(', ')}, which pods share with the machine.`]);
  }
  const names = new Set([...safeSysctls, ...allowed]);
  const prefixes = allowed.filter((pattern) => pattern.endsWith('*')).map((pattern) => pattern.slice(0, -1));
  const isAllowed = (name: string): boolean => names.has(name) || prefixes.some((prefix) => name.startsWith(prefix));
  return ({ spec }) => {
    for (const { name } of spec?.securityContext?.sysctls ?? []) {
      const dotted = withDots(name);
      const namespace = namespaceOf(dotted);
      const isOfHost = namespace === 'net' ? spec?.hostNetwork === true : spec?.hostIPC === true;
      if (isAllowed(dotted) && !isOfHost) continue;
      const problem = isAllowed(dotted) ? `not allowed with host ${namespace} enabled` : 'not allowlisted';
      return { reason: 'SysctlForbidden', message: `forbidden sysctl: ${goQuote(dotted)} ${problem}` };
    }
    return undefined;
  };
}

function namespaceOf(name: string): 'ipc' | 'net' | undefined {
  if (name.startsWith('net.')) return 'net';
  return /^(?:kernel\.sem$|kernel\.shm|kernel\.msg|fs\.mqueue\.)/.test(name) ? 'ipc' : undefined;
}

/** The name with dots as separators. With slashes, dots belong to the names of interfaces (sysctl.d(5)). */
function withDots(name: string): string {
  const [first] = /[./]/.exec(name) ?? [];
  return first === '/' ? name.replace(/[./]/g, (separator) => (separator === '/' ? '.' : '/')) : name;
}
