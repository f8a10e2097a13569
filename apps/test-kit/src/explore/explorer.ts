import { checkOptions } from '../check-options';
import { durationMs } from '../duration';
import { restoreState, type SavedState, saveState } from '../snapshots';
import { type ClusterState, compareStates, type StateDifference, StateReader } from './cluster-states';
import { type FaultPlan, plansOf } from './fault-plans';
import { type Judge, Run, type RunParts } from './run';
import { type ExplorationOutcome, faultKinds, type Scenario } from './types';

type ExplorerParts = Omit<RunParts, 'scenario' | 'steps' | 'settleMs' | 'states'>;

const OPTIONS = [
  ...['start', 'command', 'steps', 'reset', 'check', 'invariant', 'ignore'],
  ...['settleTime', 'idleTime', 'replay', 'faults', 'onRun'],
];
const FIRST_STEP = '(start)';
const TRACE_LINES_SHOWN = 60;
const PROBLEMS_SHOWN = 10;

/** Runs a scenario once for each fault (ADR 45), and leaves the cluster as it was. Rejects if it does not work without faults. */
export async function explore(parts: ExplorerParts, scenario: Scenario): Promise<ExplorationOutcome> {
  checkScenario(scenario);
  const steps = [FIRST_STEP, ...Object.keys(scenario.steps)];
  const settleMs = durationMs(scenario.settleTime ?? '5s');
  const initial = await saveState(parts);
  try {
    return await new Explorer({ ...parts, scenario, steps, settleMs, states: new StateReader() }, initial).explore();
  } finally {
    if (!parts.signal.aborted) await restoreState(parts, initial);
  }
}

class Explorer {
  /** The state after each step of a run without faults. */
  private readonly expected: ClusterState[] = [];
  /** The fields that differ between two runs without faults, such as generated passwords. */
  private readonly unstable = new Set<string>();
  private written: ReadonlySet<string> = new Set();

  constructor(
    private readonly parts: RunParts,
    private readonly initial: SavedState,
  ) {}

  async explore(): Promise<ExplorationOutcome> {
    const judge: Judge = (step, state) => this.differencesAt(step, state).map(({ text }) => text);
    const unreached: string[] = [];
    let shortest: Run | undefined;
    let runs = 0;
    const { scenario } = this.parts;
    const plans = this.chosen(await this.learn());
    for (const plan of plans) {
      // A run that goes wrong in a later step is not shorter. The runs of a command take too long to search for a shorter one.
      if (shortest !== undefined && (plan.step > shortest.step || scenario.command !== undefined)) break;
      scenario.onRun?.(plan.id, runs + 1, plans.length);
      const run = await this.run(plan, judge, shortest?.step);
      runs++;
      if (!run.hasFaultBegun || run.isImpossible) unreached.push(plan.id);
      if (run.problems.length > 0 && run.trace.length < (shortest?.trace.length ?? Infinity)) shortest = run;
    }
    if (shortest === undefined) return { runs, unreached };
    const replay = shortest.plan!.id;
    const headline = `the scenario goes wrong with a fault. The shortest such sequence in ${runs} runs:`;
    return { runs, unreached, failure: { report: reportOf(headline, shortest), replay } };
  }

  /** Runs the scenario twice without faults. Resolves with the faults that are possible in it. */
  private async learn(): Promise<FaultPlan[]> {
    const first = await this.run(undefined, (step, state) => {
      this.expected[step] = state;
      return [];
    });
    if (first.problems.length > 0) throw new Error(reportOf('the scenario fails even without faults:', first));
    if (first.moments.length === 0) {
      const advice = this.parts.scenario.command
        ? 'apply its CRDs first, and check that it watches the objects of the steps'
        : 'apply its CRDs before `explore`, and pass the options of `start` on to `startOperator`';
      throw new Error(reportOf(`the operator has received no event and written nothing: ${advice}`, first));
    }
    this.written = first.written;
    const second = await this.run(undefined, (step, state) => {
      const differences = this.differencesAt(step, state);
      for (const { subject, isField } of differences) if (isField) this.unstable.add(subject);
      return differences.filter(({ isField }) => !isField).map(({ text }) => text);
    });
    if (second.problems.length === 0) return plansOf(this.parts.steps, first.moments);
    const advice = 'undo external effects in `reset`, or accept random names with `ignore`';
    throw new Error(reportOf(`a second run without faults differs from the first: ${advice}`, second));
  }

  private chosen(plans: readonly FaultPlan[]): readonly FaultPlan[] {
    const { replay, faults = faultKinds } = this.parts.scenario;
    const chosen = plans.filter(({ id, kind }) => (replay === undefined ? faults.includes(kind) : id === replay));
    if (chosen.length > 0) return chosen;
    if (replay === undefined)
      throw new Error(`this scenario and operator have no fault of the kinds ${faults.join(', ')}`);
    throw new Error(`this scenario and operator have no fault "${replay}": remove the option replay to run all`);
  }

  private async run(plan: FaultPlan | undefined, judge: Judge, lastStep = this.parts.steps.length - 1): Promise<Run> {
    this.parts.signal.throwIfAborted();
    await restoreState(this.parts, this.initial);
    await this.parts.scenario.reset?.();
    const run = new Run(this.parts, plan);
    await run.perform(judge, lastStep);
    return run;
  }

  /** What built-in controllers maintain depends on the states that the operator has skipped, so only their owners count. */
  private differencesAt(step: number, state: ClusterState): StateDifference[] {
    const { ignore = [] } = this.parts.scenario;
    const own = (objects: ClusterState): ClusterState =>
      objects.filter(({ isDerived, plural }) => !isDerived || this.written.has(plural));
    const isIgnored = (subject: string): boolean =>
      this.unstable.has(subject) ||
      ignore.some((each) => (typeof each === 'string' ? subject.includes(each) : subject.search(each) >= 0));
    return compareStates(own(state), own(this.expected[step]!), isIgnored);
  }
}

function checkScenario(scenario: Scenario): void {
  checkOptions('explore', scenario, OPTIONS);
  const { start, command, idleTime, steps, faults = [] } = scenario;
  if (
    command === undefined ? typeof start !== 'function' : start !== undefined || !Array.isArray(command) || !command[0]
  )
    throw new TypeError(
      "explore needs `start: (options) => startOperator(MyOperator, options)`, or else `command: ['./operator']`",
    );
  if (idleTime !== undefined && command === undefined)
    throw new TypeError('idleTime has an effect only with `command`');
  durationMs(idleTime ?? 0);
  const unknown = faults.find((kind) => !faultKinds.includes(kind));
  if (unknown !== undefined) throw new TypeError(`there is no fault "${unknown}", only ${faultKinds.join(', ')}`);
  const actions = Object.values(steps ?? {});
  if (actions.length === 0 || actions.some((action) => typeof action !== 'function'))
    throw new TypeError('explore needs functions by name in `steps`: { create: () => cluster.apply(…) }');
}

function reportOf(headline: string, { trace, problems, output }: Run): string {
  const indented = (lines: readonly string[], limit: number): string[] => [
    ...lines.slice(0, limit).map((line) => line.replace(/^/gm, '  ')),
    ...(lines.length > limit ? [`  … and ${lines.length - limit} more`] : []),
  ];
  const result = problems.length === 0 ? [] : ['', 'What is wrong:', ...indented(problems, PROBLEMS_SHOWN)];
  const log = output.length === 0 ? [] : ['', "The end of the operator's output:", ...indented(output, Infinity)];
  return [headline, '', ...indented(trace, TRACE_LINES_SHOWN), ...result, ...log].join('\n');
}
