import { type ContainerStatus } from '#runtime';
import { type ContainerKind, containersOf, type ContainerSpec, type PodObject } from './pod-containers';

/**
 * Annotation of a container: the number of RestartAllContainers restarts before it was created. A restarted agent
 * reads from it which containers belong to an earlier round.
 */
export const roundAnnotation = 'nestor.dev/restart-round';

const killedExitCode = 137;

/** Whether to restart a container that ended with `exitCode` (KEP-753, KEP-5307). */
export function shouldRestart(pod: PodObject, spec: ContainerSpec, kind: ContainerKind, exitCode: number): boolean {
  if (kind === 'ephemeral') return false;
  if (kind === 'sidecar' || ruleAction(spec, exitCode) !== undefined) return true;
  const policy = spec.restartPolicy ?? pod.spec?.restartPolicy ?? 'Always';
  if (policy === 'Never') return false;
  // A succeeded init container is never restarted.
  if (policy === 'OnFailure' || kind === 'init') return exitCode !== 0;
  return true;
}

/** The action of the first restart rule that matches. */
function ruleAction({ restartPolicyRules = [] }: ContainerSpec, exitCode: number): string | undefined {
  return restartPolicyRules.find(({ exitCodes }) => {
    const isListed = exitCodes?.values?.includes(exitCode) ?? false;
    return exitCodes?.operator === 'NotIn' ? !isListed : isListed;
  })?.action;
}

export function restartsAllContainers(spec: ContainerSpec, exitCode: number): boolean {
  return ruleAction(spec, exitCode) === 'RestartAllContainers';
}

export function roundOf({ annotations }: ContainerStatus): number {
  return Number(annotations[roundAnnotation] ?? 0);
}

/**
 * The round in which the pod's containers have to run. A new round begins when a container exits with a code for which
 * it has the action `RestartAllContainers` (KEP-5532): the others are killed, and the pod starts again with its first
 * init container, in the same sandbox.
 * @param containers newest first
 * @param isTerminating no new round begins
 */
export function currentRound(pod: PodObject, containers: readonly ContainerStatus[], isTerminating: boolean): number {
  const round = Math.max(0, ...containers.map(roundOf));
  if (isTerminating) return round;
  const exits = containersOf(pod).map(({ spec, kind }): Exit => {
    const latest = containers.find(({ name }) => name === spec.name);
    const hasExited = latest?.state === 'exited' && roundOf(latest) === round;
    return { spec, kind, ...(hasExited ? { code: latest.exitCode ?? 0, at: latest.finishedAt ?? 0 } : {}) };
  });
  const isTriggered = exits.some(
    ({ spec, kind, code, at = 0 }) =>
      code !== undefined &&
      restartsAllContainers(spec, code) &&
      // The agent stops the sidecars of a finished pod. Their exits must not trigger a restart.
      !(kind === 'sidecar' && hadEnded(pod, exits, at)),
  );
  return isTriggered ? round + 1 : round;
}

/** `code` and `at` are absent unless the container has exited in this round. */
interface Exit {
  readonly spec: ContainerSpec;
  readonly kind: ContainerKind;
  readonly code?: number;
  readonly at?: number;
}

/** Whether the pod was terminal at `time`: all main containers had exited, or an init container had failed, with no restart due. */
function hadEnded(pod: PodObject, exits: readonly Exit[], time: number): boolean {
  const isFinal = ({ spec, kind, code, at = Infinity }: Exit): boolean =>
    code !== undefined &&
    // On equal timestamps, exit code 137 means that the restart killed the container, so the exit is not final.
    (at < time || (at === time && code !== killedExitCode)) &&
    !shouldRestart(pod, spec, kind, code);
  return (
    exits.filter(({ kind }) => kind === 'main').every(isFinal) ||
    exits.some((exit) => exit.kind === 'init' && exit.code !== 0 && isFinal(exit))
  );
}
