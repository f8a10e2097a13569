import { type ContainerSecurity, RuntimeError } from '../../container-runtime';

/** All capabilities. The index is the bit number (linux/capability.h). */
const all = [
  'CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE NET_BIND_SERVICE',
  'NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE SYS_PACCT SYS_ADMIN',
  'SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE AUDIT_CONTROL SETFCAP MAC_OVERRIDE',
  'MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF CHECKPOINT_RESTORE',
]
  .join(' ')
  .split(' ')
  .map((name) => `CAP_${name}`);

/** The default capabilities of containers in Docker and containerd. */
const defaults = [
  'CHOWN DAC_OVERRIDE FSETID FOWNER MKNOD NET_RAW SETGID SETUID SETFCAP SETPCAP NET_BIND_SERVICE SYS_CHROOT KILL',
  'AUDIT_WRITE',
]
  .join(' ')
  .split(' ')
  .map((name) => `CAP_${name}`);

type Wanted = Pick<ContainerSecurity, 'privileged' | 'capabilitiesAdd' | 'capabilitiesDrop'>;

/**
 * The capabilities of a container, in the kernel's order.
 * @param available the capabilities of this process (`CapEff` in proc(5)), the most it can grant. `privileged` and `ALL` mean all
 * of these. One that is requested by name but not available is included, so that runc rejects it.
 */
export function capabilitiesOf({ privileged, capabilitiesAdd, capabilitiesDrop }: Wanted, available: bigint): string[] {
  const everything = all.filter((_, bit) => (available >> BigInt(bit)) & 1n);
  if (privileged) return everything;
  const add = capabilitiesAdd.map(normalize);
  const drop = capabilitiesDrop.map(normalize);
  const set = new Set(drop.includes('ALL') ? [] : add.includes('ALL') ? everything : defaults);
  for (const name of drop) set.delete(name);
  for (const name of add) if (name !== 'ALL' && !drop.includes(name)) set.add(name);
  return all.filter((name) => set.has(name));
}

/** The capability bit mask as a decimal number. */
export function capabilityMask(names: readonly string[]): string {
  return String(names.reduce((mask, name) => mask | (1n << BigInt(all.indexOf(name))), 0n));
}

function normalize(name: string): string {
  const upper = name.toUpperCase();
  if (upper === 'ALL' || all.includes(upper)) return upper;
  if (all.includes(`CAP_${upper}`)) return `CAP_${upper}`;
  throw new RuntimeError('create-failed', `unknown capability: "${name}"`);
}
