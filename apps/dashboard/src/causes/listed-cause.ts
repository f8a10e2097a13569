import { adaptStep, type Catalogue, formatCommand, isOutage, type Problem, type Step, translate } from '#diagnosis';

interface ListedStep extends Step {
  /** Quoted for a shell. */
  readonly commandLine: string;
  /** Where the command runs, unless that is any terminal with the user's credentials. */
  readonly elsewhere?: string;
}

export interface ListedCause extends Problem {
  readonly steps: readonly ListedStep[];
  /** `affected` has the first objects only. */
  readonly affectedCount: number;
  readonly isOutage: boolean;
}

const MAX_AFFECTED = 8;

/** A problem as the page gets it. */
export function listCause(cause: Problem, catalogue: Catalogue): ListedCause {
  const translated = translate(cause, catalogue);
  // Translating creates the steps anew, including the steps that the gateway has withheld from this user.
  const steps = cause.steps.map((step) => translated.steps.find(({ id }) => id === step.id) ?? step);
  return {
    ...translated,
    steps: steps.map((step) => {
      const { elsewhere, command } = adaptStep(step);
      return { ...step, elsewhere, commandLine: formatCommand(command) };
    }),
    affected: cause.affected.slice(0, MAX_AFFECTED),
    affectedCount: cause.affected.length,
    isOutage: isOutage(cause),
  };
}
