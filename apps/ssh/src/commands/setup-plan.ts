import { compareVersions, version } from '#cluster';
import { adviseInstall, type HostUse, listMissingPackages, type PackageInstallation, planPackages } from '#host';
import { type Plan, type Refusal, refuse, type Risk } from '#plans';
import { type ServerArchitecture } from '#server-archive';
import { copyingPrograms, installedFolder, type MachineFacts } from './machine-facts';
import { planNodeLibrary } from './node-library';

/** Node's requirement. */
const OLDEST_GLIBC = '2.28';
const architectures: Readonly<Record<string, ServerArchitecture>> = { x86_64: 'x64', aarch64: 'arm64' };

export interface SetupRequest {
  /** The value of `--ssh`. */
  readonly machine: string;
  /** Completes "This makes the machine". */
  readonly goal: string;
  readonly uses: readonly HostUse[];
  /** What else the command does, each as the rest of "It …". */
  readonly effects: readonly string[];
  readonly risks?: readonly Risk[];
}

/** Prepares a machine that is in no cluster. */
export interface SetupPlan extends Plan {
  readonly kind: 'setup';
  readonly architecture: ServerArchitecture;
  readonly packages: PackageInstallation | undefined;
}

type SetupRefusal = Refusal<'platform' | 'no-systemd' | 'occupied' | 'no-package'>;

/** The architecture of the archive that the machine can run. */
export function checkPlatform(machine: string, facts: MachineFacts): ServerArchitecture | SetupRefusal {
  const { system, processor, bits, glibc } = facts;
  const architecture = architectures[processor];
  if (system !== 'Linux') return refuse('platform', `${machine} runs ${system}, and Nestor's machines need Linux`);
  if (architecture === undefined || bits === '32') {
    const found = architecture === undefined ? processor : `${processor} with a 32-bit system`;
    return refuse('platform', `${machine} has the architecture ${found}; Nestor needs x86_64 or aarch64, with 64 bits`);
  }
  if (glibc === '' || compareVersions(glibc, OLDEST_GLIBC) < 0)
    return refuse(
      'platform',
      `${machine} has ${glibc ? `glibc ${glibc}` : 'no glibc'}; Nestor needs ${OLDEST_GLIBC} or later, as Debian 12 has`,
    );
  if (facts.installed === 'other')
    return refuse('occupied', `${installedFolder} on ${machine} is not from Nestor's archive; move it away first`);
  const missing = copyingPrograms.filter((program) => !facts.programs.includes(program));
  if (missing.length > 0)
    return refuse(
      'platform',
      `${machine} lacks ${missing.join(', ')}, with which Nestor is unpacked; install that first`,
    );
  return architecture;
}

export function planSetup(
  { machine, goal, uses, effects, risks }: SetupRequest,
  facts: MachineFacts,
): SetupPlan | SetupRefusal {
  const architecture = checkPlatform(machine, facts);
  if (typeof architecture !== 'string') return architecture;
  if (!facts.hasSystemd) return refuse('no-systemd', `${machine} does not run systemd, which --ssh needs`);
  // On a distribution without apt-get or dnf, the check on the machine names what is missing.
  const missing = listMissingPackages(uses, facts.programs);
  const packages = planPackages(missing, facts);
  if (packages !== undefined && packages.absent.length > 0)
    return refuse(
      'no-package',
      `the distribution of ${machine} has no package of ${packages.absent.join(', ')}. Do this there, and try again:\n  ${adviseInstall(packages.absent, facts)}`,
    );
  const packageNames = [...(planNodeLibrary(facts)?.names ?? []), ...(packages?.names ?? [])];
  const hasPackages = packageNames.length > 0;
  const steps = [
    ...(hasPackages ? [`installs the packages ${packageNames.join(', ')}`] : []),
    facts.installed === 'nestor'
      ? `replaces the Nestor in ${installedFolder} with version ${version} from this computer, unless they are the same`
      : `copies Nestor ${version} to ${installedFolder}`,
    ...effects,
  ];
  const system = /^PRETTY_NAME=["']?([\w ./()-]+)/m.exec(facts.osRelease)?.[1] ?? 'Linux';
  return {
    kind: 'setup',
    lines: [`This makes ${machine} (${system}, ${architecture}) ${goal}. It:`, ...steps.map((step) => `  - ${step}`)],
    risks,
    question: 'Continue?',
    asksScripts: hasPackages,
    architecture,
    packages,
  };
}
