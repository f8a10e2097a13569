import { isDeepStrictEqual } from 'node:util';
import { digestPlan, type Plan, type Refusal } from '#plans';
import { BrokenPromise } from './writes';

/** The plan that a command applies, and the plan that the person has read. The checks take what may be lost from `shown` only. */
export interface Confirmed<P> {
  readonly plan: P;
  readonly shown: P;
}

/** Collects the facts of this moment, and plans. Undefined if the command cannot get them. */
type Planner<Outcome> = () => Outcome | undefined;
type Accepted<Outcome> = Exclude<Outcome, Refusal>;

/** What the questions need of the world. */
interface Surroundings {
  log(line: string): void;
  count(what: string): void;
  quietRounds: number;
}

/** Promise 2: a command acts on what its plan has named, and on nothing else. */
export function requireNamed(what: string, actual: unknown, named: unknown): void {
  if (isDeepStrictEqual(actual, named)) return;
  throw new BrokenPromise(
    2,
    `${what}: the plan has named ${JSON.stringify(named)}, and the command takes ${JSON.stringify(actual)}`,
  );
}

/** Models the question of `runPlan`, which a person may leave open while faults happen and other commands run. */
export class Questions {
  /** While true, new questions stay open. Otherwise the person confirms at once. */
  isAway = false;
  private open: (() => void)[] = [];

  constructor(private readonly world: Surroundings) {}

  /** Returns a function that answers the questions which are open now. */
  takeOpen(): () => void {
    const { open } = this;
    this.open = [];
    return () => open.forEach((answer) => answer());
  }

  /** For a command whose writes happen in one round. */
  ask<Outcome extends Plan | Refusal>(
    planner: Planner<Outcome>,
    apply: (confirmed: Confirmed<Accepted<Outcome>>) => void,
  ): void {
    const shown = this.plan(planner);
    if (shown === undefined) return;
    if (!this.staysOpen(shown)) return apply({ plan: shown, shown });
    this.open.push(() => {
      const confirmed = this.planAgain(planner, shown);
      if (confirmed !== undefined) apply(confirmed);
    });
  }

  /** For a command that runs for several rounds. Returns undefined if it must change nothing. */
  *wait<Outcome extends Plan | Refusal>(
    planner: Planner<Outcome>,
  ): Generator<void, Confirmed<Accepted<Outcome>> | undefined> {
    const shown = this.plan(planner);
    if (shown === undefined || !this.staysOpen(shown)) return shown && { plan: shown, shown };
    const question = { isAnswered: false };
    this.open.push(() => (question.isAnswered = true));
    while (!question.isAnswered) yield;
    return this.planAgain(planner, shown);
  }

  private staysOpen({ question }: Plan): boolean {
    return this.isAway && question !== undefined;
  }

  private planAgain<Outcome extends Plan | Refusal>(
    planner: Planner<Outcome>,
    shown: Accepted<Outcome> & Plan,
  ): Confirmed<Accepted<Outcome>> | undefined {
    const plan = this.plan(planner);
    if (plan === undefined) return undefined;
    const isSame = digestPlan(plan) === digestPlan(shown);
    this.world.log(`the plan of ${shown.kind} ${isSame ? 'is confirmed late' : 'has changed'}`);
    this.world.count(isSame ? 'late confirmations' : 'changed plans');
    if (isSame) this.world.quietRounds = 0;
    return isSame ? { plan, shown } : undefined;
  }

  private plan<Outcome extends Plan | Refusal>(planner: Planner<Outcome>): (Accepted<Outcome> & Plan) | undefined {
    const outcome: Plan | Refusal | undefined = planner();
    if (outcome === undefined || 'lines' in outcome) return outcome as (Accepted<Outcome> & Plan) | undefined;
    this.world.log(outcome.message);
    return undefined;
  }
}
