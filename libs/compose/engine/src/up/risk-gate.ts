import { type PlanFlags, type Risk, runPlan } from '#plans';
import { planDialog, type Session } from '../state/session';

/** Has the risks of one `up` accepted. It learns them in two steps: before it uploads images, and when it has read them. */
export class RiskGate {
  private readonly risks = new Map<string, Risk>();

  constructor(
    private readonly session: Session,
    private readonly flags: PlanFlags,
  ) {}

  /** All risks so far. Except in a dry run, the user has accepted them. */
  get found(): Risk[] {
    return [...this.risks.values()];
  }

  /** The names of the risks that a flag or an answer has accepted. */
  get accepted(): string[] {
    return [...new Set([...(this.flags.accept ?? []), ...this.risks.keys()])];
  }

  /** @throws RisksNotAcceptedError */
  async pass(candidates: readonly Risk[]): Promise<void> {
    const { session, flags } = this;
    const added = new Map(candidates.filter(({ name }) => !this.risks.has(name)).map((risk) => [risk.name, risk]));
    if (added.size > 0 && flags.dryRun !== true)
      await runPlan(planDialog(session), flags, {
        collect: async () => [...added.values()],
        plan: (risks) => ({ kind: 'compose-up', lines: [`This updates ${session.objects.project}.`], risks }),
        apply: async () => undefined,
      });
    for (const [name, risk] of added) this.risks.set(name, risk);
  }
}
