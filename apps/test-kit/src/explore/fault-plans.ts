/** A write of the operator that changed something, or an event that it received, in a run without faults. */
export interface Moment {
  readonly type: 'write' | 'event';
  readonly step: number;
  /** `patch sites/status default/shop #2`: the same in every run. */
  readonly name: string;
}

export type FaultKind = 'crash before' | 'crash after' | 'down' | 'stale from' | 'miss from';

/** The one fault of a run. */
export interface FaultPlan {
  readonly kind: FaultKind;
  readonly step: number;
  /** The name of the moment at which it begins. Undefined: before the step. */
  readonly at?: string;
  /** It ends after this step. */
  readonly lastStep: number;
  /** For the option `replay`. */
  readonly id: string;
}

const KINDS: Readonly<Record<Moment['type'], readonly FaultKind[]>> = {
  write: ['crash before', 'crash after'],
  event: ['stale from', 'miss from'],
};

/**
 * A plan for each fault at each moment, in the order of the steps. Each fault ends once with its step, and once with the next step:
 * many mistakes only show if a user acts while the operator is down or behind.
 * @param steps their names; the first is the start of the operator
 */
export function plansOf(steps: readonly string[], moments: readonly Moment[]): FaultPlan[] {
  return steps.flatMap((stepName, step) => {
    const ofStep = moments.filter((moment) => moment.step === step);
    const beginnings: Pick<FaultPlan, 'kind' | 'at'>[] = [
      ...(step === 0 ? [] : [{ kind: 'down' } as const]),
      ...ofStep.flatMap(({ type, name }) => KINDS[type].map((kind) => ({ kind, at: name }))),
    ];
    const lastSteps = step + 1 < steps.length ? [step, step + 1] : [step];
    return lastSteps.flatMap((lastStep) => {
      const span = lastStep === step ? stepName : `${stepName} + ${steps[lastStep]}`;
      return beginnings.map(({ kind, at }) => ({
        kind,
        at,
        step,
        lastStep,
        id: `${span}: ${kind} ${at ?? ''}`.trim(),
      }));
    });
  });
}
