import { setTimeout as sleep } from 'node:timers/promises';
import { formatProblemLine, type Problem, summarizeAdvice } from '#diagnosis';
import { eventually } from '../../tools/eventually';
import { START_MS } from '../servers-lab';
import { type Command, isCommand, type Sequence, type Step } from '../../standalone/simulation/steps';
import { BrokenPromise } from '../../standalone/simulation/writes';
import { type Row } from './database';
import { type Outcome, rankModelHosts, slowCommands, type StepOutcome, type Verdict } from './prediction';
import { pick, RealAdministrator } from './real-administrator';
import { type RealCluster } from './real-cluster';
import { checkDisks, checkStatus, checkVisible, hasKeptSnapshot } from './real-promises';

const POLL_MS = 3_000;
/** How long busy servers may lag behind the model. */
const PATIENCE_MS = 120_000;
/** Before the administrator tries the next alternative for a problem that stays. */
const REMEDY_MS = 60_000;
const FINISH_MS = 7 * 60_000;

const needBackup: readonly Step['action'][] = [
  'damageStore',
  'losePool',
  'leave',
  'remove',
  'restore',
  'restoreClaim',
  'recoverFromBackup',
];

/**
 * One run of a sequence on real servers, as `Simulation` is one in the model. Its methods reject with BrokenPromise.
 *
 * A pause is a minimum. Where the prediction is certain, the run also waits until the servers have caught up with it.
 */
export class RealRun {
  readonly administrator: RealAdministrator;
  /** What has happened, for the message of a failure. */
  readonly journal: string[] = [];
  private readonly startedAt = Date.now();
  private readonly steps: StepOutcome[] = [];
  /** By host. */
  private readonly running = new Map<string, Promise<unknown>>();
  private readonly failures: unknown[] = [];
  /** Of the last check at which the database responded. */
  private missing: readonly Row[] = [];
  private hasKeptSnapshot = false;

  constructor(
    private readonly cluster: RealCluster,
    private readonly sequence: Sequence,
    private readonly prediction: Outcome,
  ) {
    this.administrator = new RealAdministrator(cluster, (line) => this.log(line));
  }

  /** Begins with a green cluster, and ends with repaired hardware. */
  async runSteps(): Promise<void> {
    const { cluster, sequence } = this;
    await this.waitForStandbys();
    cluster.matchModel(await rankModelHosts(sequence));
    this.log(`the model's machines are ${cluster.hosts.join()}`);
    if (sequence.steps.some(({ action }) => needBackup.includes(action)))
      await this.administrator.takeBackup(cluster.primary!);
    for (const [index, step] of sequence.steps.entries())
      this.steps.push(await this.step(step, this.prediction.steps[index]!));
    this.log('repairing the hardware');
    for (const event of ['mend', 'powerOn', 'free'] as const) await cluster.machines.inject(event, cluster.hosts);
    await this.waitForCommands();
  }

  /**
   * Follows the status until PostgreSQL responds and `isDone` accepts the problems, which are returned.
   * @param isDone default: the status is green
   * @param isIgnored problems whose advice is not followed
   */
  async followStatus(
    isDone = (problems: readonly Problem[]) => problems.length === 0,
    isIgnored = (_: Problem) => false,
  ): Promise<readonly Problem[]> {
    const { cluster, administrator } = this;
    const tried = new Map<string, { count: number; nextAt: number }>();
    const deadline = Date.now() + FINISH_MS;
    let problems: readonly Problem[] = [];
    while (Date.now() < deadline) {
      const isServing = await this.check();
      const { serving, online, usable } = cluster;
      if (usable.length === 0) return [];
      // Without an API, each server may advise a command for itself. So one is asked long enough for its advice to count as lasting.
      const turn = Math.floor((deadline - Date.now()) / REMEDY_MS);
      const host = serving[0] ?? online[0] ?? usable.at(turn % usable.length)!;
      if (online.includes(host)) await administrator.uncordon(host);
      problems = await this.readStatus(host, isServing);
      if (isServing && isDone(problems)) return problems;
      const offers = problems
        .filter((problem) => !isIgnored(problem))
        .map((problem) => ({
          problem,
          remedies: administrator.read(host, problem),
          key: `${problem.object.name}: ${summarizeAdvice(problem)}`,
        }))
        .filter(({ remedies }) => remedies.length > 0);
      // Only a problem that lasts gets a remedy, since servers that start have many.
      for (const key of tried.keys())
        if (!offers.some((offer) => offer.key === key) && tried.get(key)!.count === 0) tried.delete(key);
      for (const { key } of offers) if (!tried.has(key)) tried.set(key, { count: 0, nextAt: Date.now() + 2 * POLL_MS });
      const offer = offers.find(({ key }) => tried.get(key)!.nextAt < Date.now());
      if (offer === undefined) {
        await sleep(POLL_MS);
        continue;
      }
      const { count } = tried.get(offer.key)!;
      // The first alternative loses least, so it gets two attempts.
      const remedy = Math.max(0, count - 1) % offer.remedies.length;
      this.log(`${host} advises: ${formatProblemLine(offer.problem)}; alternative ${remedy}`);
      await offer.remedies[remedy]!();
      tried.set(offer.key, { count: count + 1, nextAt: Date.now() + (count === 0 ? REMEDY_MS / 3 : REMEDY_MS) });
    }
    const lines = problems.map((problem) => formatProblemLine(problem));
    throw new BrokenPromise(4, `following the status does not make it green: ${lines.join('; ') || 'no pod runs'}`);
  }

  /** Follows the status until it is green. */
  async finish(): Promise<Outcome> {
    const { cluster, steps } = this;
    await this.followStatus();
    this.log('green');
    if (cluster.usable.length === 0) return { steps, members: 0 };
    const { servers } = await cluster.lab.status(cluster.serving[0]!);
    const hasLostRows = this.missing.some(({ time }) => time > this.startedAt);
    return { steps, members: servers.length, hasLostRows, hasKeptSnapshot: this.hasKeptSnapshot };
  }

  /** Checks the first three promises. Resolves with whether PostgreSQL responds. */
  async check(): Promise<boolean> {
    const { cluster } = this;
    if (this.failures.length > 0) throw this.failures[0];
    await cluster.survey();
    this.hasKeptSnapshot ||= cluster.hosts.some((host) => hasKeptSnapshot(cluster, host));
    const missing = this.running.size === 0 ? await checkVisible(cluster) : undefined;
    if (missing === undefined) return false;
    this.missing = missing;
    return true;
  }

  /** Adds the journal and the logs of the servers to a failure. */
  async explaining<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (cause) {
      this.log(String(cause));
      throw new Error(
        `seed ${this.sequence.seed}: ${String(cause)}\n${this.journal.join('\n')}\n${this.cluster.lab.logs(5)}`,
        { cause },
      );
    }
  }

  private log(line: string): void {
    this.journal.push(`${new Date().toISOString().slice(11, 19)} ${line}`);
    if (process.env['NESTOR_SEQUENCE_LOG']) process.stdout.write(`${this.sequence.seed} ${this.journal.at(-1)}\n`);
  }

  /** A standby that has only an early copy would make a promotion return to a database without its table. */
  private async waitForStandbys(): Promise<void> {
    const { cluster } = this;
    const { id } = cluster.database.acknowledged().at(-1)!;
    await eventually(async () => {
      await cluster.survey();
      expect(cluster.serving).toHaveLength(cluster.setup.servers);
      const { standbys = [], policy } = cluster.volume?.spec ?? {};
      expect(standbys).toHaveLength(Math.min(policy?.standbys ?? 0, cluster.setup.servers - 1));
      for (const host of standbys) {
        const { current = 'none' } = cluster.machines.records(host)[cluster.volume!.metadata.name] ?? {};
        expect((await cluster.database.onDisk(host, current)).has(id)).toBe(true);
        expect(cluster.volume!.status.copies[host]?.snapshot).toBeDefined();
      }
    }, START_MS);
  }

  private async step(step: Step, predicted: StepOutcome): Promise<StepOutcome> {
    const { cluster } = this;
    const { action, on, choice, seconds } = step;
    const hosts = cluster.select(on);
    this.log(`${action} on ${hosts.join()}, then ${seconds} s`);
    let verdict: Verdict | undefined;
    if (action === 'advice') await this.followOne(hosts[0], choice);
    else if (isCommand(action)) verdict = await this.command(action, hosts[0], choice, predicted.verdict);
    else await cluster.machines.inject(action, hosts);
    // A restore wipes the other machines. Refresh the list of running servers, so that the next step does not pick a wiped one.
    if (action === 'restore') await cluster.survey();
    if (action === 'toggleWriter') cluster.database.setWriting();
    if (action === 'losePool') cluster.ledger.release(cluster.database.acknowledged().map(({ id }) => id));
    const end = Date.now() + 1000 * seconds;
    if (seconds >= 15) await this.waitForCommands();
    // The next step follows at once, unless the model is sure that the pod runs.
    if (seconds === 0 && !predicted.isServing) return { verdict, isServing: false };
    let isServing = await this.check();
    while (Date.now() < end || (predicted.isServing && !isServing && Date.now() < end + PATIENCE_MS)) {
      await sleep(Date.now() < end ? Math.min(2 * POLL_MS, end - Date.now()) : POLL_MS);
      isServing = await this.check();
    }
    if (isServing && predicted.isServing && seconds > 0) await this.waitForRow(end - 1000 * seconds);
    if (isServing && seconds >= 15) await this.readStatus(cluster.serving[0]!, true);
    return { verdict, isServing };
  }

  /** The model's pod writes as soon as it runs, but the writer's container may start later than PostgreSQL. */
  private async waitForRow(after: number): Promise<void> {
    const { database, primary } = this.cluster;
    if (!database.isWriting) return;
    const lastRow = () => database.acknowledged().findLast(({ host }) => host === primary);
    await eventually(() => expect(lastRow()?.time ?? 0).toBeGreaterThan(after), PATIENCE_MS);
  }

  private async readStatus(host: string, isServing: boolean): Promise<readonly Problem[]> {
    if (!isServing) return (await this.cluster.lab.status(host)).causes ?? [];
    await checkDisks(this.cluster, this.missing);
    return checkStatus(this.cluster, host, this.missing);
  }

  private async command(
    command: Exclude<Command, 'advice'>,
    target: string | undefined,
    choice: number,
    predicted?: Verdict,
  ): Promise<Verdict> {
    const deadline = Date.now() + PATIENCE_MS;
    for (;;) {
      const { verdict, host = '', run } = await this.administrator.prepare(command, target, choice);
      if (verdict === (predicted ?? verdict) || Date.now() > deadline) {
        if (run !== undefined && slowCommands.includes(command)) this.startCommand(host, run);
        else await run?.();
        return verdict;
      }
      await sleep(POLL_MS);
      await this.cluster.survey();
    }
  }

  /** As `Administrator.follow`. */
  private async followOne(target: string | undefined, choice: number): Promise<void> {
    const { online, usable, lab } = this.cluster;
    const host = pick(online, target, choice) ?? pick(usable, target, choice);
    if (host === undefined) return;
    const { causes = [] } = await lab.status(host);
    const offers = causes
      .map((problem) => ({ problem, remedies: this.administrator.read(host, problem) }))
      .filter(({ remedies }) => remedies.length > 0);
    const offer = offers[choice % offers.length];
    if (offer === undefined) return;
    const remedy = (choice >> 1) % offer.remedies.length;
    this.log(`${host} advises: ${formatProblemLine(offer.problem)}; alternative ${remedy}`);
    this.startCommand(host, offer.remedies[remedy]!);
  }

  /** One command at a time runs on a machine. */
  private startCommand(host: string, run: () => Promise<unknown>): void {
    if (this.running.has(host)) return;
    const command = run().catch((error: unknown) => this.failures.push(error));
    this.running.set(
      host,
      command.finally(() => this.running.delete(host)),
    );
  }

  /** A command on a paused machine goes on later. */
  private async waitForCommands(): Promise<void> {
    await Promise.all(
      [...this.running].flatMap(([host, command]) => (this.cluster.machines.isOn(host) ? [command] : [])),
    );
  }
}
