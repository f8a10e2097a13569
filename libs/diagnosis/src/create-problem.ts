import { type Evidence, type ObjectRef, type Problem, type ProblemId, type Severity } from './problem';
import { english, textOf } from './texts/catalogue';
import { type Params, type ProblemDefinition, problemDefinitions } from './texts/definitions';

export interface ProblemDetails {
  /** Default: critical. */
  readonly severity?: Severity;
  readonly evidence?: readonly Evidence[];
  readonly affected?: readonly ObjectRef[];
  readonly since?: string;
}

/** Creates a problem of the catalogue. The type checker asks for the parameters of its texts. */
export function createProblem<Id extends ProblemId>(
  id: Id,
  object: ObjectRef,
  given: Params<Id>,
  { severity = 'critical', evidence = [], affected = [], since }: ProblemDetails = {},
): Problem {
  const entries = Object.entries<string | number | undefined>(given);
  const params = Object.fromEntries(entries.filter(([, value]) => value !== undefined)) as Problem['params'];
  const problem = { id, severity, object, ...textOf({ id, params }, english), params, evidence, affected, since };
  const { isExpected }: ProblemDefinition = problemDefinitions[id];
  return isExpected ? { ...problem, severity: 'warning', isExpected } : problem;
}
