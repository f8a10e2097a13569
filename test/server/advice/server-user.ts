import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Problem, type ProblemId, type Step } from '#diagnosis';
import { type ClusterStatus } from '../../../apps/server';
import { type AdvisedUser, findPrintedCommand } from '../../tools/advice';
import { eventually } from '../../tools/eventually';
import { type HostCommand, ServersLab } from '../servers-lab';

/** For a problem to appear or to end. It covers the restart of a server. */
export const ADVICE_MS = 40_000;

/** Somebody at a host of the lab, who reads `nestor status` and runs the commands that it prints. */
export class ServerUser implements AdvisedUser {
  /** What the command of the last step has printed. */
  lastOutput = '';
  private placeholders: Readonly<Record<string, string>> = {};

  /** @param kubeconfig a file with the context `prod`. Without it, the user is root on a server. */
  constructor(
    private readonly lab: ServersLab,
    private readonly host: string,
    private readonly kubeconfig?: string,
  ) {}

  /**
   * Adds a user on host1, who works on a host without a server. The kubeconfig has no current context, so a command without `--context` fails.
   * @param role the flags of `nestor user add`
   */
  static async onLaptop(lab: ServersLab, host: string, name: string, role: string): Promise<ServerUser> {
    const file = join(lab.directory, `${name}.kubeconfig`);
    const text = await lab.sh('host1', `nestor user add ${name} ${role} --server https://10.0.0.11:6443`);
    writeFileSync(file, text);
    await lab.sh(
      host,
      `export KUBECONFIG=${file}; kubectl config rename-context "$(kubectl config current-context)" prod
       kubectl config unset current-context`,
    );
    return new ServerUser(lab, host, file);
  }

  /** The same user, who replaces `<name>` in commands by these values. */
  filling(placeholders: Readonly<Record<string, string>>): ServerUser {
    const user = new ServerUser(this.lab, this.host, this.kubeconfig);
    user.placeholders = placeholders;
    return user;
  }

  /** The problems and the risks in `nestor status`. */
  async readProblems(): Promise<Problem[]> {
    const { causes = [], risks = [] } = await this.readJson<ClusterStatus>('status');
    return [...causes, ...risks];
  }

  /** The problems in `nestor why`. */
  async askWhy(): Promise<readonly Problem[]> {
    return (await this.readJson<{ causes: readonly Problem[] }>('why')).causes;
  }

  /** Resolves with the problem when `nestor status` has it. */
  waitForProblem(id: ProblemId, limitMs = ADVICE_MS): Promise<Problem> {
    return eventually(async () => {
      const problems = await this.readProblems();
      expect(problems.map((problem) => problem.id)).toContain(id);
      return problems.find((problem) => problem.id === id)!;
    }, limitMs);
  }

  async expectNoProblems(): Promise<void> {
    await eventually(async () => expect(await this.readProblems()).toEqual([]), ADVICE_MS);
  }

  async take(step: Step): Promise<void> {
    const printed = findPrintedCommand((await this.runNestor('status')).output, step);
    const filled = printed.replaceAll(/<(\w+)>/g, (whole, name: string) => this.placeholders[name] ?? whole);
    const isOnLaptop = this.kubeconfig !== undefined;
    const host = step.machine ?? (step.runsOn === 'server' && isOnLaptop ? 'host1' : this.host);
    const command = this.start(host, `echo yes | ${filled}`);
    const code = await command.exitCode;
    this.lastOutput = command.output;
    if (code !== 0) this.lab.throwWithLogs(new Error(`${host}: ${filled} has exited with ${code}:\n${command.output}`));
  }

  private async readJson<T>(words: string): Promise<T> {
    const { stdout, output } = await this.runNestor(`${words} -o json`);
    if (stdout === '') throw new Error(`${this.host}: nestor ${words}: ${output}`);
    return JSON.parse(stdout) as T;
  }

  /** Ignores the exit code, which is not 0 if there are problems. */
  private async runNestor(words: string): Promise<HostCommand> {
    const command = this.start(this.host, `exec nestor ${words} ${this.kubeconfig ? '--context prod' : ''}`);
    await command.exitCode;
    return command;
  }

  private start(host: string, script: string): HostCommand {
    const isOwnLaptop = this.kubeconfig !== undefined && host === this.host;
    return this.lab.start(host, isOwnLaptop ? `export KUBECONFIG=${this.kubeconfig}; ${script}` : script);
  }
}

/** Makes servers of the hosts, with systemd units, so that the advised `systemctl` and `journalctl` work. */
export async function installServers(lab: ServersLab, hosts: readonly string[], flags: string): Promise<void> {
  const [first = '', ...others] = hosts;
  const output = await lab.sh(first, `nestor server init --address ${ServersLab.ipOf(first)} ${flags}`);
  const [token] = /nestor1:\S+/.exec(output)!;
  await Promise.all(others.map((host) => lab.sh(host, `nestor server join ${token}`)));
}

/**
 * A script that adds a ConfigMap of 300 kB to the store. That is less than a tenth of the quota: otherwise the store could refuse it
 * below 90 %, and would end its alarm by itself.
 */
export const ADD_BALLAST = `head -c 300000 /dev/zero | tr '\\0' x >~/ballast && kubectl create configmap ballast-$(date +%s%N) --from-file ~/ballast`;

/** Writes until the store refuses it. */
export async function fillStore(lab: ServersLab): Promise<void> {
  expect(await lab.sh('host1', `while ${ADD_BALLAST} 2>&1; do :; done`)).toContain('space exceeded');
}
