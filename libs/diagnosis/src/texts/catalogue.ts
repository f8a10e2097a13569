import { type Problem, type ProblemId, type Step } from '../problem';
import { type ProblemDefinition, problemDefinitions } from './definitions';
import { type StepDefinition, stepDefinitions, type StepId } from './steps';

/** `{name}` stands for a parameter of the problem. */
export interface CauseText {
  readonly summary: string;
  readonly nextStep: string;
}

/** All texts in one language. The type checker proves that a catalogue is complete. */
export interface Catalogue {
  readonly causes: Readonly<Record<ProblemId, CauseText>>;
  /** The purpose of each step. */
  readonly steps: Readonly<Record<StepId, string>>;
  /** Follows the summary of a problem that has a `{suggestion}`. */
  readonly didYouMean: string;
}

const placeholder = /\{(\w+)\}/g;
const purposes = Object.entries(stepDefinitions).map(([id, { purpose }]) => [id, purpose]);

export const english: Catalogue = {
  causes: problemDefinitions,
  steps: Object.fromEntries(purposes) as Catalogue['steps'],
  didYouMean: 'Did you mean "{suggestion}"?',
};

/** The summary, the next step and the steps of a problem in the language of a catalogue. */
export function textOf(
  { id, params, suggestion }: Pick<Problem, 'id' | 'params' | 'suggestion'>,
  catalogue: Catalogue,
): Pick<Problem, 'summary' | 'nextStep' | 'steps'> {
  const { summary, nextStep } = catalogue.causes[id];
  const { steps = [] }: ProblemDefinition = problemDefinitions[id];
  const hint = suggestion === undefined ? '' : ` ${fill(catalogue.didYouMean, { suggestion })}`;
  return {
    summary: fill(summary, params) + hint,
    nextStep: fill(nextStep, params),
    steps: steps.flatMap((step) => createStep(step, params, catalogue) ?? []),
  };
}

/** A problem from a newer server keeps its English texts if the catalogue lacks it. */
export function translate(problem: Problem, catalogue: Catalogue): Problem {
  return Object.hasOwn(catalogue.causes, problem.id) ? { ...problem, ...textOf(problem, catalogue) } : problem;
}

/** Undefined if a parameter of the step is missing. */
function createStep(id: StepId, params: Problem['params'], catalogue: Catalogue): Step | undefined {
  const { purpose, command, runsOn, needs, deletesData }: StepDefinition = stepDefinitions[id];
  const names = [...`${purpose} ${command} ${runsOn}`.matchAll(placeholder)].map(([, name = '']) => name);
  if (names.some((name) => params[name] === undefined)) return undefined;
  const isAnywhere = runsOn === 'api' || runsOn === 'server' || runsOn === 'compose';
  // Data without a claim has no namespace, so its steps need the permission in the whole cluster.
  const namespace = needs?.namespace === undefined ? undefined : params['namespace']?.toString();
  return {
    id,
    purpose: fill(catalogue.steps[id], params),
    command: command.split(' ').map((word) => fill(word, params)),
    ...(isAnywhere ? { runsOn } : { runsOn: 'machine', machine: fill(runsOn, params) }),
    ...(needs && { needs: { ...needs, namespace } }),
    ...(deletesData && { deletesData }),
  };
}

function fill(template: string, params: Problem['params']): string {
  return template.replaceAll(placeholder, (whole, name: string) => String(params[name] ?? whole));
}
