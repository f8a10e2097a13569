import { type Problem, type ProblemId, type Step, type StepDefinition, stepDefinitions, type StepId } from '#diagnosis';
import { eventually } from './eventually';

/** Somebody who reads problems and runs commands. */
export interface AdvisedUser {
  readProblems(): Promise<readonly Problem[]>;
  /** Runs the command of a step. Rejects if it fails. */
  take(step: Step, problem: Problem): Promise<unknown>;
}

export interface AdviceOptions {
  /** The name of the problem's subject. Default: any. */
  readonly subject?: string;
  /** For the problem to appear, and again for it to end. */
  readonly limitMs?: number;
  /** What the text of the problem asks for before its command, such as correcting the cause of an error. */
  readonly before?: () => Promise<unknown>;
}

/**
 * Waits for a problem that the test has caused, takes one of its steps, and waits until the problem is gone. A step that only inspects
 * must just succeed. `tools/configuration/advice.spec.ts` looks for calls of this function, so give both IDs as literals.
 */
export async function expectAdviceWorks(
  user: AdvisedUser,
  problemId: ProblemId,
  stepId: StepId,
  { subject, limitMs, before }: AdviceOptions = {},
): Promise<void> {
  const isWanted = ({ id, object }: Problem): boolean => id === problemId && object.name === (subject ?? object.name);
  const [problem, step] = await eventually(async () => {
    const all = await user.readProblems();
    const found = all.find(isWanted);
    const offered = found?.steps.find(({ id }) => id === stepId);
    if (found && offered) return [found, offered] as const;
    const seen = all.map(({ id, object, steps }) => `${id} of ${object.name} [${steps.map((one) => one.id).join()}]`);
    throw new Error(`there is no problem ${problemId} with the step ${stepId}; there are: ${seen.join(', ')}`);
  }, limitMs);
  expect(problem.steps[0]?.deletesData).toBeUndefined();
  await before?.();
  await user.take(step, problem);
  const { isInspection }: StepDefinition = stepDefinitions[stepId];
  if (isInspection) return;
  const isSame = (other: Problem): boolean => other.id === problemId && other.object.name === problem.object.name;
  await eventually(async () => expect((await user.readProblems()).filter(isSame)).toEqual([]), limitMs);
}

/** Parses what `nestor why` or `nestor status` prints with `-o json`. */
export function parseProblems(json: string, field: 'causes' | 'notes' | 'risks' = 'causes'): Problem[] {
  return (JSON.parse(json) as Record<typeof field, Problem[]>)[field];
}

/** The command of a step, as the text output of `nestor why` or `nestor status` has it for its reader. */
export function findPrintedCommand(output: string, { purpose, command }: Step): string {
  const lines = output.split('\n').filter((line) => line.trimStart().startsWith('step:') && line.includes(purpose));
  const printed = lines.map((line) => line.slice(line.indexOf(': ', line.indexOf(purpose) + purpose.length) + 2));
  const found = printed.find((line) => command.every((word) => line.includes(word)));
  if (found === undefined) throw new Error(`the output lacks the step "${purpose}":\n${output}`);
  return found;
}
