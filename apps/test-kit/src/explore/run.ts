import { setTimeout as sleep } from 'node:timers/promises';
import { type Reply } from '#client';
import { errorMessage, type Status } from '#machinery';
import { type ApiAccess } from '../api-access';
import { type ClusterInMemory } from '../in-memory-cluster';
import { readContents } from '../store-contents';
import { type ClusterState } from './cluster-states';
import { type FaultPlan, type Moment } from './fault-plans';
import { type ConnectionParts, ObservedConnection, type Observer, type Write } from './observed-connection';
import { OperatorCommand } from './operator-command';
import { type OperatorInstance, OperatorProcess } from './operator-process';
import { type FaultKind, type Scenario } from './types';

export interface RunParts extends ClusterInMemory, ConnectionParts {
  readonly access: ApiAccess;
  readonly scenario: Scenario;
  /** The names of the steps. The first is the start of the operator. */
  readonly steps: readonly string[];
  readonly settleMs: number;
  /** Aborts when the cluster stops. */
  readonly signal: AbortSignal;
}

/** Judges the state after a step. Returns what is wrong with it. */
export type Judge = (step: number, state: ClusterState) => readonly string[];

/** How long a fault lasts after a step, by the cluster's clock. */
const FAULT_MS = 1000;
/** A correct operator may repeat itself while its cache is stale, as when the garbage collector deletes what it applies. */
const MAX_WRITES_WHILE_STALE = 20;
const MAX_REQUESTS_IN_STEP = 2000;
/** A busy operator that sends no request for so long, in real time, probably waits for the clock. */
const STALLED_MS = 50;
/** How often a run looks at an operator in another process, and how often it checks again what that has not yet put right. */
const POLL_MS = 10;
const RECHECK_MS = 200;
const OUTPUT_LINES = 15;
/** How often the clock advances for a step that waits, before its wait times out. */
const MAX_ADVANCES_IN_STEP = 3;

const WRITE_FAULTS = [
  ['error at', 'is refused with 500'],
  ['lost response to', 'takes effect, but the operator gets 504'],
  ['conflict at', 'comes after the write of another client'],
] as const;

/** One run of a scenario, with one fault at most. */
export class Run implements Observer {
  /** What has happened, for the report. */
  readonly trace: string[] = [];
  /** The last lines that a command has printed. */
  readonly output: string[] = [];
  readonly moments: Moment[] = [];
  /** The plurals of the resources that the operator has written. */
  readonly written = new Set<string>();
  /** Empty unless the run has gone wrong. */
  problems: readonly string[] = [];
  step = 0;
  hasFaultBegun = false;
  /** A step needs what the operator could not do during a long fault, such as a child to delete. That is no mistake. */
  isImpossible = false;
  private process!: OperatorInstance;
  private hold: { plural: string; writes: number; ended: Promise<'delivered' | 'lost'>; end(): void } | undefined;
  private requests = 0;
  private requestedAt = 0;
  private draws = 0;
  private hasExited = false;

  constructor(
    private readonly parts: RunParts,
    readonly plan: FaultPlan | undefined,
  ) {}

  /** Runs the steps up to `lastStep`, and ends at the first problem. */
  async perform(judge: Judge, lastStep: number): Promise<void> {
    try {
      await this.startOperator();
      for (let step = 0; step <= lastStep && this.problems.length === 0 && !this.isImpossible; step++)
        await this.performStep(step, judge);
    } finally {
      this.hold?.end();
      await this.process.end();
    }
  }

  onRequest(): void {
    this.requestedAt = performance.now();
    if (++this.requests === MAX_REQUESTS_IN_STEP)
      this.fail(`the operator does not come to rest: it has sent ${this.requests} requests in this step`);
  }

  beforeWrite({ name }: Write): FaultKind | undefined {
    const moment = this.numbered(name);
    if (this.begins('crash before', moment)) this.crash(`before it can ${name}`);
    const [kind, effect] = WRITE_FAULTS.find(([each]) => this.begins(each, moment)) ?? [];
    if (kind !== undefined) this.note(`FAULT: ${name} ${effect}`);
    return kind;
  }

  async afterWrite(
    { name, plural, isConditional }: Write,
    { status, body }: Reply,
    hasChanged: boolean,
  ): Promise<void> {
    if (status >= 300) this.noteOnce(`${name} fails with ${status} ${(body as Partial<Status>)?.reason ?? ''}`);
    if (hasChanged) {
      this.written.add(plural);
      this.note(name);
      if (this.begins('crash after', this.record(isConditional ? 'conditional write' : 'write', name)))
        this.crash('before it gets the response');
      await this.verify('invariant', () => this.parts.scenario.invariant?.());
    }
    if (this.hold !== undefined && ++this.hold.writes >= MAX_WRITES_WHILE_STALE) this.releaseEvents();
  }

  beforeEvent(plural: string, name: string | undefined): Promise<'delivered' | 'lost'> | undefined {
    const moment = name === undefined ? undefined : this.record('event', name);
    if (moment !== undefined && (this.begins('stale from', moment) || this.begins('miss from', moment))) {
      const fate = this.plan?.kind === 'miss from' ? 'lost' : 'delivered';
      let end!: () => void;
      const ended = new Promise<typeof fate>((resolve) => (end = () => resolve(fate)));
      this.hold = { plural, writes: 0, ended, end };
      this.note(`FAULT: the cache of ${plural} becomes stale: it does not get ${name}, nor later events`);
    }
    return this.hold?.plural === plural ? this.hold.ended : undefined;
  }

  /** The timers of another process do not follow the cluster's clock. */
  private get isRealTime(): boolean {
    return this.parts.scenario.command !== undefined;
  }

  private get isFaulty(): boolean {
    return this.problems.length === 0 && (this.hold !== undefined || this.process.connection.isClosed);
  }

  private async performStep(step: number, judge: Judge): Promise<void> {
    const { scenario, steps, settleMs } = this.parts;
    const name = steps[step]!;
    [this.step, this.requests] = [step, 0];
    if (this.begins('down', undefined)) this.crash('between two steps');
    if (step > 0) {
      this.trace.push(`step "${name}"`);
      await this.verify(`the step "${name}"`, () =>
        this.act(scenario.steps[name]!).catch((error: unknown) => {
          this.isImpossible = this.isFaulty && step > this.plan!.step + 1;
          if (!this.isImpossible) throw error;
        }),
      );
      if (this.isImpossible) return;
    }
    await this.advance(FAULT_MS);
    if (this.isFaulty && step < this.plan!.lastStep) return;
    await this.recover();
    await this.advance(settleMs);
    // The fault may begin in a retry or a requeue.
    if (this.isFaulty && step < this.plan!.lastStep) return;
    if (await this.recover()) await this.advance(settleMs);
    await this.conclude(step, judge);
  }

  /** A command may be idle because it waits to retry. So a run without faults waits for all of `settleTime`, and others until all is right. */
  private async conclude(step: number, judge: Judge): Promise<void> {
    const deadline = performance.now() + (this.isRealTime ? this.parts.settleMs : 0);
    while (this.problems.length === 0) {
      const isLate = performance.now() >= deadline;
      if (isLate || this.plan !== undefined) {
        const found = await this.inspect(step, judge);
        if (isLate && this.problems.length === 0) this.problems = found;
        if (found.length === 0 || isLate) return;
      }
      await sleep(RECHECK_MS);
      const hasRecovered = await this.recover();
      await this.waitUntilIdle();
      if (hasRecovered) return this.conclude(step, judge);
    }
  }

  private async inspect(step: number, judge: Judge): Promise<readonly string[]> {
    const { scenario, steps, store, nodes, states } = this.parts;
    try {
      if (step > 0) await scenario.check?.(steps[step]!);
    } catch (error) {
      return [`check fails: ${errorMessage(error)}`];
    }
    return judge(step, states.read(await readContents(store, nodes.names)));
  }

  /** Performs a step. If it waits for the cluster, the fault ends and time passes. */
  private async act(action: () => unknown): Promise<void> {
    const { changes, settleMs } = this.parts;
    let isDone = false;
    const acting = Promise.resolve()
      .then(action)
      .finally(() => (isDone = true));
    // The last line reports a failure.
    acting.catch(() => undefined);
    for (let advances = 0; !isDone;) {
      await this.settle();
      if (isDone) break;
      if (!changes.isAwaited) await sleep(1);
      else if (this.isFaulty) await this.recover();
      else if (this.isRealTime && this.problems.length === 0) await sleep(POLL_MS);
      else if (advances++ < MAX_ADVANCES_IN_STEP) await this.advance(settleMs);
      else changes.timeOut();
    }
    await acting;
  }

  /** Ends the fault. Resolves to false if there is none. */
  private async recover(): Promise<boolean> {
    if (!this.isFaulty) return false;
    if (this.hold !== undefined) {
      this.releaseEvents();
      // The held events must arrive before the operator can count as idle.
      if (this.isRealTime) await sleep(POLL_MS);
    } else {
      this.note('the operator starts again');
      await this.process.end();
      await this.startOperator();
    }
    return true;
  }

  private releaseEvents(): void {
    const how = this.plan?.kind === 'miss from' ? 'is listed again, without the events in between' : 'catches up';
    this.note(`the cache of ${this.hold?.plural} ${how}`);
    this.hold?.end();
    this.hold = undefined;
  }

  private startOperator(): Promise<void> {
    const { scenario, clock } = this.parts;
    const connection = new ObservedConnection(this.parts, this);
    if (this.isRealTime) {
      const command = (this.process = new OperatorCommand(connection, this.parts));
      const onLine = (line: string): void => {
        this.output.push(line);
        if (this.output.length > OUTPUT_LINES) this.output.shift();
      };
      return command.start(onLine, (code) => this.onExit(code));
    }
    // The same evenly spread numbers in each run, which do not repeat after a crash.
    const random = (): number => (++this.draws * Math.SQRT2) % 1;
    const operator = (this.process = new OperatorProcess(connection));
    return operator.start(scenario, clock, random, (warning) => this.noteOnce(`the operator logs: ${warning}`));
  }

  /** To exit is a valid response to a fault, because a kubelet would start the operator again. */
  private onExit(code: number): void {
    const line = `the operator exits with code ${code}`;
    if (!this.hasFaultBegun || this.hasExited) return this.fail(line);
    this.hasExited = true;
    this.note(line);
    this.process.crash();
  }

  private async advance(ms: number): Promise<void> {
    const { clock, quiescence, changes } = this.parts;
    // The first call settles in any case. Most timers after it concern neither an object nor the operator.
    let seen = -1;
    const settle = async (): Promise<void> => {
      await quiescence.settle();
      if (changes.revision !== seen || !this.process.isIdle) await this.settle();
      seen = changes.revision;
    };
    await clock.advance(this.isRealTime ? 0 : ms, settle, 'each millisecond');
    await this.waitUntilIdle();
  }

  private async waitUntilIdle(): Promise<void> {
    const start = performance.now();
    while (!this.process.isIdle) {
      const problem = this.process.explainBusy(performance.now() - start);
      if (problem !== undefined) return this.fail(problem);
      await sleep(this.isRealTime ? POLL_MS : 1);
      await this.settle();
    }
  }

  private async settle(): Promise<void> {
    const isWorking = (): boolean =>
      this.process.connection.isBusy || (!this.process.isIdle && performance.now() - this.requestedAt < STALLED_MS);
    do {
      this.parts.signal.throwIfAborted();
      await this.parts.quiescence.settleWithClients();
    } while (!this.isRealTime && isWorking());
  }

  /** Whether the planned fault begins now. */
  private begins(kind: FaultKind, at: string | undefined): boolean {
    const { plan } = this;
    if (this.hasFaultBegun || plan?.kind !== kind || plan.step !== this.step || plan.at !== at) return false;
    return (this.hasFaultBegun = true);
  }

  private crash(when: string): void {
    this.note(`FAULT: the operator crashes ${when}`);
    this.process.crash();
  }

  /** The name that the next such moment of this step has. */
  private numbered(name: string): string {
    const earlier = this.moments.filter((moment) => moment.step === this.step && moment.name.startsWith(`${name} #`));
    return `${name} #${earlier.length + 1}`;
  }

  private record(type: Moment['type'], name: string): string {
    const moment = { type, step: this.step, name: this.numbered(name) };
    this.moments.push(moment);
    return moment.name;
  }

  private async verify(what: string, check: () => unknown): Promise<void> {
    try {
      if (this.problems.length === 0) await check();
    } catch (error) {
      this.fail(`${what} fails: ${errorMessage(error)}`);
    }
  }

  private fail(problem: string): void {
    if (this.problems.length === 0) this.problems = [problem];
    this.process.crash();
  }

  private note(line: string): void {
    this.trace.push(`  ${line}`);
  }

  /** For what retries repeat. */
  private noteOnce(line: string): void {
    if (!this.trace.includes(`  ${line}`)) this.note(line);
  }
}
