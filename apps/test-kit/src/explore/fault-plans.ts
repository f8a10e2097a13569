import { type FaultKind } from './types';

/** A write of the operator that changed something, or an event that it received, in a run without faults. */
export interface Moment {
  /** A conditional write names the resourceVersion that it expects, so only it can conflict. */
  readonly type: 'write' | 'conditional write' | 'event';
  readonly step: number;
  /** `patch sites/status default/shop #2`: the same in every run. */
  readonly name: string;
}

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

/** These affect one request, and so cannot last until a later step. */
const MOMENTARY: readonly FaultKind[] = ['error at', 'lost response to', 'conflict at'];
const KINDS: Readonly<Record<Moment['type'], readonly FaultKind[]>> = {
  write: ['crash before', 'crash after', 'error at', 'lost response to'],
  'conditional write': ['crash before', 'crash after', ...MOMENTARY],
  event: ['stale from', 'miss from'],
};

/**
 * A plan for each fault at each moment, in the order of the steps. A fault that lasts ends with its step, the next one or the last one:
 * many mistakes only show if a user acts while the operator is down or behind.
 * @param steps their names; the first is the start of the operator
 */
export function plansOf(steps: readonly string[], moments: readonly Moment[]): FaultPlan[] {
  return steps.flatMap((_name, step) => {
    const ofStep = moments.filter((moment) => moment.step === step);
    const beginnings: Pick<FaultPlan, 'kind' | 'at'>[] = [
      ...(step === 0 ? [] : [{ kind: 'down' } as const]),
      ...ofStep.flatMap(({ type, name }) => KINDS[type].map((kind) => ({ kind, at: name }))),
    ];
    const lastSteps = [...new Set([step, step + 1, steps.length - 1])].filter((last) => last < steps.length);
    return lastSteps.flatMap((lastStep) => {
      const span = steps.slice(step, lastStep + 1).join(' + ');
      const possible = beginnings.filter(({ kind }) => lastStep === step || !MOMENTARY.includes(kind));
      return possible.map(({ kind, at }) => ({
        kind,
        at,
        step,
        lastStep,
        id: `${span}: ${kind} ${at ?? ''}`.trim(),
      }));
    });
  });
}
