import { existsSync, realpathSync } from 'node:fs';
import { release, totalmem } from 'node:os';
import { dirname } from 'node:path';
import { compareVersions } from '#cluster';
import {
  findMissingPrograms,
  findMissingRecommendations,
  findProgram,
  type HostFinding,
  type HostUse,
  readOptionalSync,
  roomIn,
  tryProgram,
} from '#host';
import { scaleTimeout } from '#machinery';

// The probes run in namespaces that end with them, so they change nothing. The kernel may load a module for one.

type Probe = (dataDirectory: string) => HostFinding | undefined | Promise<HostFinding | undefined>;

const PROBE_MS = 4_000;
const OLDEST_NATS = '2.9.0';
const OLDEST_RESTIC = '0.14.0';
const OLDEST_LINUX = '5.6.0';
/** Has each kind of rule whose module may be missing. */
const NAT_PROBE = `table ip probe { chain nat { type nat hook postrouting priority 0;
  ct status dnat fib daddr type local numgen random mod 2 0 masquerade; }; chain filter { reject; }; }`;

const note = (problem: string): HostFinding => ({ problem, isNote: true });

const probes: Readonly<Record<HostUse, readonly Probe[]>> = {
  servers: [probeNats],
  pods: [
    probeMemory,
    probeSysctls,
    probeResolver,
    () => probeNetwork('NAT with nftables', 'nft', NAT_PROBE),
    () => probeDevice('veth'),
    () => probeDevice('bridge'),
  ],
  'the native runtime': [probeKernel, probeDataDirectory, () => probeFileSystem('overlay'), probeOciRuntime],
  VXLAN: [() => probeDevice('vxlan', 'id', '1', 'dstport', '1')],
  WireGuard: [probeWireGuard],
  'the firewall': [],
  'replicated volumes': [() => probeFileSystem('btrfs')],
  'incremental backups': [probeRestic],
};

/** All that this machine lacks for these uses. Needs root. */
export async function findUnmetRequirements(uses: readonly HostUse[], dataDirectory: string): Promise<HostFinding[]> {
  const findings = await Promise.all(uses.flatMap((use) => probes[use]).map(async (probe) => probe(dataDirectory)));
  return [
    ...findMissingPrograms(uses),
    ...findMissingRecommendations(uses),
    ...findings.filter((finding) => finding !== undefined),
  ];
}

/** Undefined if the program is missing, which is a finding of its own. */
async function runProbe(program: string, ...args: string[]): Promise<{ code: number; text: string } | undefined> {
  if (findProgram(program) === undefined) return undefined;
  const { code, stdout, stderr, exceeded } = await tryProgram(program, args, { limitMs: scaleTimeout(PROBE_MS) });
  // 127: `unshare` has not found its program.
  if (code === 127 && program === 'unshare') return undefined;
  return {
    code,
    text: exceeded ? 'it does not respond' : (stdout || stderr || `exit code ${code}`).trim().split('\n')[0]!,
  };
}

async function probeNats(): Promise<HostFinding | undefined> {
  const result = await runProbe('nats-server', '--version');
  if (result === undefined) return undefined;
  const [found] = /\d+\.\d+\.\d+/.exec(result.text) ?? [];
  if (found === undefined) return { problem: `nats-server --version prints no version: ${result.text}` };
  if (compareVersions(found, OLDEST_NATS) >= 0) return undefined;
  return { problem: `nats-server ${found} is too old; it must be ${OLDEST_NATS} or later`, package: 'nats-server' };
}

async function probeRestic(): Promise<HostFinding | undefined> {
  const [found] = /\d+\.\d+\.\d+/.exec((await runProbe('restic', 'version'))?.text ?? '') ?? [];
  if (found === undefined || compareVersions(found, OLDEST_RESTIC) >= 0) return undefined;
  return {
    problem: `restic ${found} is too old; it must be ${OLDEST_RESTIC} or later, which restic self-update installs`,
  };
}

async function probeOciRuntime(): Promise<HostFinding | undefined> {
  const name = findProgram('crun') === undefined ? 'runc' : 'crun';
  // With --version, crun would create /run/crun.
  const result = await runProbe(name, '--help');
  return result?.code ? { problem: `${findProgram(name)} fails (${result.text}); reinstall or remove it` } : undefined;
}

async function probeSysctls(): Promise<HostFinding | undefined> {
  const mount = await runProbe('findmnt', '-fno', 'OPTIONS', '-d', 'backward', '--target', '/proc/sys/net');
  if (!mount?.text.startsWith('ro,')) return undefined;
  return note('/proc/sys/net is read-only, as in a container, so the network of pods may fail; mount it writable');
}

function probeResolver(): HostFinding | undefined {
  if (/^\s*nameserver\s/m.test(readOptionalSync('/etc/resolv.conf') ?? '')) return undefined;
  return note('/etc/resolv.conf has no nameserver, so pods cannot resolve names outside the cluster');
}

function probeKernel(): HostFinding | undefined {
  if (compareVersions(`${release().split(/\D/, 2).join('.')}.0`, OLDEST_LINUX) < 0)
    return { problem: `the native runtime needs Linux ${OLDEST_LINUX}, not ${release()}; add --runtime docker` };
  if (readOptionalSync('/proc/sys/vm/memfd_noexec')?.trim() !== '2') return undefined;
  return { problem: 'vm.memfd_noexec=2 forbids the supervisors of containers; set it to 1 in /etc/sysctl.d' };
}

async function probeDataDirectory(path: string): Promise<HostFinding | undefined> {
  if (!existsSync(path)) return probeDataDirectory(dirname(path));
  const mount = await runProbe('findmnt', '-fno', 'FSTYPE,OPTIONS', '-d', 'backward', '--target', realpathSync(path));
  // overlayfs refuses these file systems as its upper layer.
  const [obstacle] = /^(overlay|nfs|cifs|smb)|(?<=[ ,])(ro|noexec)\b/.exec(mount?.text ?? '') ?? [];
  if (obstacle) return { problem: `containers cannot run on ${path} (${obstacle}); choose another --data-dir` };
  if (mount?.text.startsWith('tmpfs'))
    return { ...note(`${path} is in memory, so a reboot deletes all data`), risk: 'data-in-memory' };
  return (await roomIn(path)) < 2 ** 30 ? note(`the disk of ${path} is almost full, so pods get evicted`) : undefined;
}

function probeMemory(): HostFinding | undefined {
  const controllers = readOptionalSync('/sys/fs/cgroup/cgroup.controllers');
  if (!(controllers?.includes('memory') ?? existsSync('/sys/fs/cgroup/memory/tasks')))
    return note('memory limits have no effect without the cgroup controller; boot with cgroup_enable=memory');
  return totalmem() < 2 ** 30 ? note('less than 1 GiB of memory leaves almost none for pods') : undefined;
}

function describeMissingFeature(feature: string, reason: string): HostFinding {
  const hasLostModules = existsSync('/lib/modules') && !existsSync(`/lib/modules/${release()}`);
  const step = hasLostModules ? 'its modules are gone, as after an upgrade: reboot' : 'install all its modules';
  return { problem: `the kernel ${release()} offers no ${feature} (${reason}); ${step}` };
}

async function probeNetwork(feature: string, ...argv: string[]): Promise<HostFinding | undefined> {
  const result = await runProbe('unshare', '--net', ...argv);
  if (result === undefined) return note('the kernel is checked when the missing programs are there');
  if (result.text.startsWith('unshare:')) return { problem: `pods need root with all its privileges: ${result.text}` };
  return result.code ? describeMissingFeature(feature, result.text) : undefined;
}

function probeDevice(type: string, ...options: string[]): Promise<HostFinding | undefined> {
  return probeNetwork(type, 'ip', 'link', 'add', 'probe', 'type', type, ...options);
}

async function probeWireGuard(): Promise<HostFinding | undefined> {
  if (findProgram('wireguard-go') !== undefined && existsSync('/dev/net/tun')) return undefined;
  const problem = 'the kernel offers no WireGuard, so the overlay needs /dev/net/tun and wireguard-go';
  const failure = await probeDevice('wireguard');
  return failure && !failure.isNote ? { problem, package: 'wireguard-go' } : failure;
}

async function probeFileSystem(type: string): Promise<HostFinding | undefined> {
  const isKnown = (): boolean => readOptionalSync('/proc/filesystems')?.includes(`\t${type}\n`) ?? false;
  // This mount fails, but makes the kernel load the module.
  const result = isKnown() ? undefined : await runProbe('unshare', '--mount', 'mount', '-nt', type, 'none', '/proc');
  return result === undefined || isKnown() ? undefined : describeMissingFeature(type, result.text);
}
