import { englishCauses } from './english';
import { englishClusterProblems } from './english-cluster';
import { type stepDefinitions, type StepId } from './steps';

export interface ProblemDefinition {
  readonly summary: string;
  readonly nextStep: string;
  readonly steps?: readonly StepId[];
  /** As in `Problem`. Such a problem is always a warning. */
  readonly isExpected?: true;
}

/** The one catalogue of problems. A broken cluster explains broken workloads, so its problems come first. */
export const problemDefinitions = {
  ...englishClusterProblems,
  ...englishCauses,
} as const satisfies Record<string, ProblemDefinition>;

type Definitions = typeof problemDefinitions;
type Placeholders<Text> = Text extends `${string}{${infer Name}}${infer Rest}` ? Name | Placeholders<Rest> : never;
type StepsOf<Definition> = Definition extends { steps: readonly (infer Id extends StepId)[] }
  ? (typeof stepDefinitions)[Id]
  : never;
type StepPlaceholders<Step> = Step extends { purpose: infer A; command: infer B; runsOn: infer C }
  ? Placeholders<A | B | C> | 'namespace'
  : never;

/** The parameters of a problem's texts, and those of its steps. Leaving out a parameter of a step leaves out that step. */
export type Params<Id extends keyof Definitions> = Record<
  Placeholders<Definitions[Id]['summary' | 'nextStep']>,
  string | number
> &
  Partial<Record<StepPlaceholders<StepsOf<Definitions[Id]>>, string | number>>;
