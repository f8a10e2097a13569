// How pods and CronJobs ask Nestor for hooks, users, signals, limits and schedules as Docker has them.

/** On a pod, followed by the name of a container: like `userAnnotation`, for that container alone. */
export const containerUserPrefix = 'user.nestor.dev/';
/** On a pod, followed by the name of a container: the signal that stops it. The API drops `lifecycle.stopSignal`, which is alpha. */
export const stopSignalPrefix = 'stop-signal.nestor.dev/';
/** On a pod, followed by the name of a container: how many processes and threads it may have. It cannot raise the node's limit. */
export const pidsLimitPrefix = 'pids-limit.nestor.dev/';

/** On a pod: a container whose postStart hook fails keeps running, and the pod gets `postStartCondition`. */
export const survivesPostStartAnnotation = 'nestor.dev/survives-post-start';
/** On such a pod, while a hook runs (reason `Running`), or the container whose hook has failed runs (reason `Failed`, with a message). */
export const postStartCondition = 'nestor.dev/PostStartIncomplete';

/** One command of a postStart or preStop hook. */
export interface HookStep {
  readonly command: readonly string[];
  /** `user[:group]`. Only for a container that has none of `runAsUser`, `runAsGroup` and `runAsNonRoot`, which admission may have checked. */
  readonly user?: string;
}

/** No image has this program, so a kubelet fails instead of running the steps as the wrong user. */
const stepsProgram = 'nestor.dev/steps';

/** The `exec.command` of a hook that runs the steps in order, until one fails. */
export function encodeHookSteps(steps: readonly HookStep[]): string[] {
  const [first, ...others] = steps;
  const isPlain = first !== undefined && first.user === undefined && others.length === 0;
  return isPlain ? [...first.command] : [stepsProgram, JSON.stringify(steps)];
}

/** The reverse of `encodeHookSteps`. Throws if the steps are malformed. */
export function decodeHookSteps(command: readonly string[]): HookStep[] {
  if (command[0] !== stepsProgram) return [{ command }];
  const steps: unknown = JSON.parse(command[1] ?? '');
  if (Array.isArray(steps) && steps.every(isStep)) return steps;
  throw new Error(`the argument of ${stepsProgram} must be a JSON list of objects with command and user`);
}

function isStep(value: unknown): value is HookStep {
  const { command, user = '' }: { command?: unknown; user?: unknown } = value ?? {};
  return typeof user === 'string' && Array.isArray(command) && command.every((word) => typeof word === 'string');
}

/**
 * On a CronJob with `concurrencyPolicy: Forbid`: what becomes of a run that is due while the previous one still runs. With `skip` it is
 * left out. With `queue` it starts afterwards, even if `startingDeadlineSeconds` have passed.
 */
export const overlapAnnotation = 'nestor.dev/overlap';
