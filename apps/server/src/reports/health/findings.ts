import { type Problem, summarizeAdvice, summarizeProblem } from '#diagnosis';
import { type ProblemText } from '#servers-api';

export interface Finding {
  /** Stays the same while the problem lasts, even if its ID or its text changes: `nodes/host1/DiskPressure`. Alerts are identified by it. */
  readonly key: string;
  readonly problem: Problem;
}

export interface Findings {
  /** A lost majority is the first. */
  readonly found: readonly Finding[];
  /** Prefixes of keys that could not be checked. Earlier problems with such keys may still exist. */
  readonly unchecked: readonly string[];
}

export function toText({ key, problem }: Finding): ProblemText {
  return { id: key, summary: summarizeProblem(problem), nextStep: summarizeAdvice(problem) };
}
