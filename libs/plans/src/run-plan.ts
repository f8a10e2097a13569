import { UserError } from '#machinery';
import { digestPlan } from './digest';
import { formatPlan } from './format-plan';
import { type Plan, type Refusal, unlessRefused } from './plan';
import { type Risk, RisksNotAcceptedError, selectUnaccepted } from './risk';

export interface PlanDialog {
  readonly say: (text: string) => void;
  readonly confirm: (question: string) => Promise<boolean>;
  /** True if a person sees the output and can answer. */
  readonly isInteractive?: boolean;
  /**
   * Gets the plan of a dry run, for a client that confirms it in a later request.
   * @param risks those that `accept` does not name. The digest accepts them, so the client may send it only if a person has seen them
   */
  readonly offer?: (digest: string, question: string | undefined, risks: readonly Risk[]) => void;
}

export interface PlanFlags {
  readonly dryRun?: boolean;
  /** Applies the plan without a question. It accepts no risk. */
  readonly yes?: boolean;
  /** The names of the risks that the user accepts. */
  readonly accept?: readonly string[];
  /** The digest of the plan that a person has confirmed after a dry run. No other plan is applied. */
  readonly planDigest?: string;
}

interface PlannedCommand<Facts, Outcome, Result> {
  /** Reads, and changes nothing. It is called again after a question. */
  readonly collect: () => Promise<Facts>;
  readonly plan: (facts: Facts) => Outcome;
  /** Other commands may run at the same time, so its writes need preconditions. */
  readonly apply: (plan: Exclude<Outcome, Refusal>, facts: Facts) => Promise<Result>;
  /** `apply` sends the plan's digest to a server, which plans again. So `collect` is called only once. */
  readonly isCheckedByServer?: boolean;
  /** Scripts may compare this command's whole output. So only a plan with risks is printed, and one with a question on a terminal or with `yes`. */
  readonly isQuiet?: boolean | ((plan: Plan) => boolean);
}

export class NotConfirmedError extends UserError {
  constructor() {
    super('the plan was not confirmed; type yes, or add --yes. Nothing was changed');
  }
}

/** The facts now give another plan than the confirmed one. The new plan has been printed. */
export class PlanChangedError extends UserError {
  /** For a client that shows the new plan, and has it confirmed in turn. */
  readonly changedPlan: { readonly text: string; readonly digest: string };

  constructor(plan: Plan) {
    super(
      'the plan has changed since it was shown; to confirm the new one, run the command again. Nothing was changed',
    );
    this.changedPlan = { text: formatPlan(plan), digest: digestPlan(plan) };
  }
}

/**
 * Prints a command's plan, has it confirmed, and applies it.
 * @returns the result of `apply`, or undefined after a dry run
 * @throws UserError for a refusal, NotConfirmedError, RisksNotAcceptedError, PlanChangedError. Nothing has been changed then
 */
export async function runPlan<Facts, Outcome extends Plan | Refusal, Result>(
  dialog: PlanDialog,
  flags: PlanFlags,
  command: PlannedCommand<Facts, Outcome, Result>,
): Promise<Result | undefined> {
  const facts = await command.collect();
  const plan = unlessRefused(command.plan(facts));
  const shown: Plan = plan;
  if (flags.dryRun) {
    printDryRun(dialog, shown, flags.accept);
    return undefined;
  }
  if (flags.planDigest !== undefined) {
    requireSamePlan(dialog, flags.planDigest, shown);
    return command.apply(plan, facts);
  }
  const { risks = [] } = shown;
  const openRisks = selectUnaccepted(risks, flags.accept);
  // An answer in a pipe is like --yes: its author has not seen the risk.
  const asksPerson = dialog.isInteractive === true && flags.yes !== true;
  if (openRisks.length > 0 && !asksPerson) throw new RisksNotAcceptedError(openRisks);
  const isForPerson = risks.length > 0 || (shown.question !== undefined && (dialog.isInteractive || flags.yes));
  const isQuiet = typeof command.isQuiet === 'function' ? command.isQuiet(shown) : command.isQuiet;
  if (!isQuiet || isForPerson) dialog.say(formatPlan(shown));
  const question = chooseQuestion({ ...shown, risks: openRisks });
  if (question === undefined || !willAsk(dialog, flags, shown)) return command.apply(plan, facts);
  if (!(await dialog.confirm(question)))
    throw openRisks.length > 0 ? new RisksNotAcceptedError(openRisks) : new NotConfirmedError();
  if (command.isCheckedByServer) return command.apply(plan, facts);
  // The question may have been open for hours.
  const currentFacts = await command.collect();
  const currentPlan = unlessRefused(command.plan(currentFacts));
  if (digestPlan(currentPlan) !== digestPlan(shown) && formatPlan(currentPlan) === formatPlan(shown))
    dialog.say('Something that the plan names has been replaced or changed meanwhile, under the same name.');
  requireSamePlan(dialog, digestPlan(shown), currentPlan);
  return command.apply(currentPlan, currentFacts);
}

/**
 * For risks that a command finds outside `runPlan`, before its first change. Prints nothing if `accept` names them all.
 * @throws RisksNotAcceptedError
 */
export async function confirmRisks(
  dialog: PlanDialog,
  { yes, accept }: Pick<PlanFlags, 'yes' | 'accept'>,
  risks: readonly Risk[],
): Promise<void> {
  const open = selectUnaccepted(risks, accept);
  if (open.length === 0) return;
  await runPlan(
    dialog,
    { yes },
    {
      collect: async () => open,
      plan: () => ({ kind: 'risks', lines: ['Before this goes on:'], risks: open }),
      apply: async () => undefined,
    },
  );
}

/** Whether `runPlan` asks the question of a plan that has one. */
export function willAsk(dialog: PlanDialog, flags: PlanFlags, { asksScripts }: Pick<Plan, 'asksScripts'>): boolean {
  return !flags.dryRun && !flags.yes && (dialog.isInteractive === true || asksScripts === true);
}

/** Call it directly only for a dry run that cannot plan further, because the real run would first finish an interrupted command. */
export function printDryRun(dialog: PlanDialog, plan: Plan, accepted?: readonly string[]): void {
  const risks = selectUnaccepted(plan.risks ?? [], accepted);
  dialog.say(formatPlan(plan));
  dialog.offer?.(digestPlan(plan), chooseQuestion({ ...plan, risks }), risks);
  dialog.say('This was a dry run. Nothing was changed.');
}

function chooseQuestion({ question, risks = [] }: Plan): string | undefined {
  if (risks.length === 0) return question;
  return question ?? `Accept ${risks.length === 1 ? 'this risk' : 'these risks'}?`;
}

function requireSamePlan(dialog: PlanDialog, confirmedDigest: string, current: Plan): void {
  if (digestPlan(current) === confirmedDigest) return;
  dialog.say(`The plan is now:\n${formatPlan(current)}`);
  throw new PlanChangedError(current);
}
