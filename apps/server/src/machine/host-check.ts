import { adviseInstall, type HostFinding, type HostUse, installPackages, planPackages } from '#host';
import { UserError } from '#machinery';
import { NotConfirmedError, type Risk, runPlan } from '#plans';
import { type Dialog } from '#terminal';
import { type ClusterConfig } from '../../../composition';
import { findUnmetRequirements } from './host-requirements';
import { publicAddressOf } from './own-address';

/** A server may be private on purpose, so this is a note. */
export function checkPublicAddress(config: ClusterConfig, address: string | undefined): HostFinding[] {
  if (address === undefined || publicAddressOf(config, address) !== undefined) return [];
  const step = `set ${address}=<its public address>, on a running cluster with nestor server config set`;
  return [{ problem: `publicAddresses lacks ${address}, the address of this server; ${step}`, isNote: true }];
}

/** Collects what is wrong with a machine, so that one message names it all. */
export class HostCheck {
  private readonly findings = new Map<string, HostFinding>();
  private readonly checkedUses = new Set<HostUse>();

  /** @param packagesFollow for a dry run of a command that installs missing packages: they are only notes */
  constructor(
    private readonly dataDirectory: string,
    private readonly packagesFollow = false,
  ) {}

  get hasFailed(): boolean {
    return [...this.findings.values()].some(({ isNote }) => !isNote);
  }

  /** For a command that creates a server. */
  get risks(): Risk[] {
    return [...this.findings.values()].flatMap(({ problem, risk }) => (risk ? { name: risk, harm: problem } : []));
  }

  add(...findings: readonly HostFinding[]): void {
    for (const finding of findings) {
      const isSolvedLater = this.packagesFollow && finding.package !== undefined;
      this.findings.set(finding.problem, isSolvedLater ? { ...finding, isNote: true } : finding);
    }
  }

  async require(uses: readonly HostUse[]): Promise<void> {
    const added = uses.filter((use) => !this.checkedUses.has(use));
    for (const use of added) this.checkedUses.add(use);
    this.add(...(await findUnmetRequirements(added, this.dataDirectory)));
  }

  /** Each line of a step's UserError becomes a finding. The result is then undefined, and `conclude` throws. */
  async attempt<T>(step: () => T | Promise<T>): Promise<T | undefined> {
    try {
      return await step();
    } catch (error) {
      if (!(error instanceof UserError)) throw error;
      this.add(...error.message.split('\n').map((problem) => ({ problem })));
      return undefined;
    }
  }

  /**
   * For a user of `--ssh`, installs the packages that the findings name, unless the check would fail all the same.
   * @returns whether it has installed any. Only the findings of `require` are then up to date: repeat the other steps
   */
  async installMissingPackages(dialog: Dialog): Promise<boolean> {
    const mode = dialog.ssh?.installsPackages;
    const findings = [...this.findings.values()];
    const failsAnyway = findings.some((finding) => !finding.isNote && finding.package === undefined);
    if (mode === undefined || failsAnyway) return false;
    const solved = findings.filter((finding) => finding.package !== undefined);
    const installation = planPackages(solved.map((finding) => finding.package!));
    if (!installation?.names.length || installation.absent.length > 0) return false;
    await runPlan(
      dialog,
      { yes: mode === 'without asking' },
      {
        collect: async () => solved,
        plan: (missing) => ({
          kind: 'packages',
          lines: ['This machine needs more packages:', ...missing.map(({ problem }) => `  - ${problem}`)],
          question: `Install ${installation.names.join(', ')}?`,
          asksScripts: true,
        }),
        apply: () => installPackages(installation, dialog.say),
      },
    ).catch((cause: unknown) => {
      if (!(cause instanceof NotConfirmedError)) throw cause;
      // The usual message says that nothing was changed, but an earlier question may have installed other packages.
      const names = installation.names.join(', ');
      throw new UserError(`the installation of ${names} was not confirmed; type yes, or add --yes`, { cause });
    });
    this.findings.clear();
    this.add(...(await findUnmetRequirements([...this.checkedUses], this.dataDirectory)));
    return true;
  }

  /** Throws a UserError with all findings, or prints them if they are only notes. */
  conclude(dialog?: Dialog): void {
    const findings = [...this.findings.values()];
    const lines = findings.map(
      ({ problem, isNote, risk }) => `  - ${isNote ? `${risk ? 'risk' : 'note'}: ` : ''}${problem}`,
    );
    const packages = findings.flatMap((finding) => finding.package ?? []);
    if (packages.length > 0 && this.packagesFollow)
      lines.push('Without --dry-run, the command installs what is missing.');
    else if (packages.length > 0) lines.push('To install what is missing:', `  ${adviseInstall(packages)}`);
    if (this.hasFailed) throw new UserError(['this machine has failed the check:', ...lines].join('\n'));
    if (lines.length > 0)
      dialog?.note(['This machine has passed the check, with these findings:', ...lines].join('\n'));
  }
}
