import { findProgram, findSystemProgram } from './run-program';

/** What a machine is used for. Each use needs its own programs and features of the kernel. */
export type HostUse =
  | 'servers'
  | 'pods'
  | 'the native runtime'
  | 'VXLAN'
  | 'WireGuard'
  | 'the firewall'
  | 'replicated volumes'
  | 'incremental backups';

export interface HostFinding {
  readonly problem: string;
  /** The Debian package that solves the problem. */
  readonly package?: string;
  /** Nestor runs all the same. */
  readonly isNote?: boolean;
  /** With `isNote`: a new server must accept the problem as a risk of this name. */
  readonly risk?: string;
}

/** By use and Debian package. */
const requiredPrograms: Readonly<Record<HostUse, Readonly<Record<string, string>>>> = {
  servers: { 'nats-server': 'nats-server', 'util-linux': 'setpriv fallocate', coreutils: 'sync mv' },
  pods: {
    nftables: 'nft',
    iproute2: 'ip',
    mount: 'mount umount',
    'util-linux': 'nsenter unshare',
    coreutils: 'comm cut du rm sort',
  },
  'the native runtime': { 'perl-base': 'perl', coreutils: 'cp mknod stty' },
  VXLAN: { iproute2: 'bridge' },
  WireGuard: { 'wireguard-tools': 'wg', 'util-linux': 'setsid', coreutils: 'env' },
  'the firewall': { nftables: 'nft' },
  'replicated volumes': { 'btrfs-progs': 'btrfs mkfs.btrfs', mount: 'losetup', 'util-linux': 'findmnt' },
  'incremental backups': { restic: 'restic', findutils: 'find' },
};

/** Programs without which Nestor works less well. Any one of `programs` suffices. */
const recommendations: readonly { use: HostUse; programs: readonly string[]; package: string; effect: string }[] = [
  {
    use: 'servers',
    programs: ['getfattr'],
    package: 'attr',
    effect: 'images and backups lose file capabilities and ACLs',
  },
  {
    use: 'the native runtime',
    programs: ['crun', 'runc'],
    package: 'crun',
    effect: "pods run on Nestor's own launcher",
  },
  { use: 'the native runtime', programs: ['script'], package: 'bsdutils', effect: 'kubectl exec has no terminal' },
  {
    use: 'pods',
    programs: ['rsync'],
    package: 'rsync',
    effect: 'releases cannot take snapshots of local volumes over 1 GiB, and pods pause longer for backups',
  },
];

/** The uses of a node with these values of the settings `RUNTIME` and `OVERLAY`. */
export function listNodeUses(runtime: string, overlay = 'vxlan'): HostUse[] {
  if (runtime === 'fake') return [];
  const tunnel = ({ vxlan: ['VXLAN'], wireguard: ['WireGuard'] } as const)[overlay] ?? [];
  return runtime === 'native' ? ['pods', 'the native runtime', ...tunnel] : ['pods', ...tunnel];
}

/** Only searches `PATH`, so it is cheap enough to repeat. */
export function findMissingPrograms(uses: readonly HostUse[]): { problem: string; package: string }[] {
  return uses.flatMap((use) =>
    Object.entries(requiredPrograms[use]).flatMap(([name, programs]) =>
      programs.split(' ').flatMap((program) => {
        if (findProgram(program) !== undefined) return [];
        const elsewhere = findSystemProgram(program);
        const state = elsewhere === undefined ? 'is not installed' : `is not in PATH; add the folder of ${elsewhere}`;
        return { problem: `${program}, for ${use}, ${state}`, package: name };
      }),
    ),
  );
}

export function findMissingRecommendations(
  uses: readonly HostUse[],
  hasProgram = (name: string): boolean => findProgram(name) !== undefined,
): Required<Omit<HostFinding, 'risk'>>[] {
  return recommendations
    .filter(({ use, programs }) => uses.includes(use) && !programs.some(hasProgram))
    .map(({ programs, package: name, effect }) => ({
      problem: `without ${programs.join(' or ')}, ${effect}`,
      package: name,
      isNote: true,
    }));
}

/** All programs that any use needs or recommends. */
export function listKnownPrograms(): string[] {
  const required = Object.values(requiredPrograms).flatMap((packages) => Object.values(packages).join(' ').split(' '));
  return [...new Set([...required, ...recommendations.flatMap(({ programs }) => programs)])];
}

/**
 * The required and recommended packages that another machine lacks, by their names in Debian.
 * @param installed the programs of `listKnownPrograms` that the machine has
 */
export function listMissingPackages(uses: readonly HostUse[], installed: readonly string[]): string[] {
  const hasProgram = (name: string): boolean => installed.includes(name);
  const required = uses
    .flatMap((use) => Object.entries(requiredPrograms[use]))
    .flatMap(([name, programs]) => (programs.split(' ').every(hasProgram) ? [] : name));
  const recommended = findMissingRecommendations(uses, hasProgram).map((finding) => finding.package);
  return [...new Set([...required, ...recommended])];
}
