import { type ContainerStatus, type PodCondition } from '#api';
import { type DeepReadonly, findCondition, goQuote, isConditionTrue, withTransitionTime } from '#machinery';
import { containersOf, type PodObject } from './pod-containers';

interface ConditionInput {
  readonly pod: PodObject;
  readonly phase: string;
  readonly init: readonly ContainerStatus[];
  readonly main: readonly ContainerStatus[];
  readonly hasSandbox: boolean;
  /** Why the node ended the pod. */
  readonly disruption?: string;
  /** Containers are being killed, so that all of them restart. Absent: the pod has no rule for that. */
  readonly isRestartingAll?: boolean;
  /** The pod's conditions in the API, with those that other components have set. */
  readonly current: DeepReadonly<PodCondition[]> | undefined;
}

type Verdict = Pick<PodCondition, 'status' | 'reason' | 'message'>;

const isTrue: Verdict = { status: 'True' };

/**
 * The pod conditions that the kubelet owns, with upstream's reasons and messages. `lastTransitionTime` changes only
 * with the status.
 */
export function conditionsOf(input: ConditionInput, now: number): PodCondition[] {
  const containersReady = containersReadyVerdict(input);
  const verdicts: Record<string, Verdict> = {
    PodReadyToStartContainers: { status: input.hasSandbox ? 'True' : 'False' },
    Initialized: staysInitialized(input) ? isTrue : initializedVerdict(input),
    Ready: readyVerdict(input, containersReady),
    ContainersReady: containersReady,
    PodScheduled: isTrue,
    ...(input.isRestartingAll === undefined ? {} : { AllContainersRestarting: restartingVerdict(input) }),
    ...(input.disruption === undefined
      ? {}
      : { DisruptionTarget: { status: 'True', reason: 'TerminationByKubelet', message: input.disruption } }),
  };
  const { pod } = input;
  const generation = pod.metadata?.generation === undefined ? {} : { observedGeneration: pod.metadata.generation };
  return Object.entries(verdicts).map(([type, verdict]) =>
    withTransitionTime(pod.status, { type, ...verdict, ...generation }, now),
  );
}

/**
 * The `Initialized` condition: all init containers have succeeded, and all sidecars have started. It stays true while a
 * sidecar restarts.
 */
export function initializedVerdict(input: Pick<ConditionInput, 'pod' | 'phase' | 'init' | 'main'>): Verdict {
  const { pod, phase, init, main } = input;
  const names = containersOf(pod).filter(({ kind }) => kind === 'init' || kind === 'sidecar');
  const unknown: string[] = [];
  const incomplete: string[] = [];
  for (const { spec, kind } of names) {
    const status = init.find(({ name }) => name === spec.name);
    if (status === undefined) unknown.push(spec.name);
    else if (kind === 'sidecar' ? status.started !== true : !status.ready) incomplete.push(spec.name);
  }
  if (phase === 'Succeeded' && unknown.length === 0) return { status: 'True', reason: 'PodCompleted' };
  if (main.some(({ state }) => state?.running !== undefined || state?.terminated !== undefined)) return isTrue;
  return trueUnless('ContainersNotInitialized', { unknown, incomplete });
}

/** A restart of all containers runs the init containers again, but the pod remains initialized. */
function staysInitialized({ pod, phase, isRestartingAll }: ConditionInput): boolean {
  return isRestartingAll !== undefined && phase === 'Running' && isConditionTrue(pod.status, 'Initialized');
}

function restartingVerdict({ phase, isRestartingAll }: ConditionInput): Verdict {
  if (phase === 'Succeeded') return { status: 'False', reason: 'PodCompleted' };
  if (phase === 'Failed') return { status: 'False', reason: 'PodFailed' };
  if (isRestartingAll !== true) return { status: 'False' };
  return {
    status: 'True',
    reason: 'RestartAllContainersStarted',
    message: 'container exited with restart policy rule',
  };
}

function containersReadyVerdict({ pod, phase, init, main }: ConditionInput): Verdict {
  const unknown: string[] = [];
  const unready: string[] = [];
  for (const { spec, kind } of containersOf(pod)) {
    if (kind !== 'main' && kind !== 'sidecar') continue;
    const status = (kind === 'main' ? main : init).find(({ name }) => name === spec.name);
    if (status === undefined) unknown.push(spec.name);
    else if (!status.ready) unready.push(spec.name);
  }
  if (phase === 'Succeeded' && unknown.length === 0) return { status: 'False', reason: 'PodCompleted' };
  if (phase === 'Failed') return { status: 'False', reason: 'PodFailed' };
  return trueUnless('ContainersNotReady', { unknown, unready });
}

/** False if one of the lists names a container. */
function trueUnless(reason: string, namesByStatus: Readonly<Record<string, readonly string[]>>): Verdict {
  const lists = Object.entries(namesByStatus).filter(([, names]) => names.length > 0);
  const message = lists.map(([status, names]) => `containers with ${status} status: [${names.join(' ')}]`).join(', ');
  return message === '' ? isTrue : { status: 'False', reason, message };
}

/** Readiness gates (KEP-580) are conditions that other components set. */
function readyVerdict({ pod, current }: ConditionInput, containersReady: Verdict): Verdict {
  if (containersReady.status !== 'True') return containersReady;
  const messages: string[] = [];
  for (const { conditionType } of pod.spec?.readinessGates ?? []) {
    const condition = findCondition({ conditions: current }, conditionType);
    if (condition === undefined) {
      messages.push(`corresponding condition of pod readiness gate ${goQuote(conditionType)} does not exist.`);
    } else if (condition.status !== 'True') {
      messages.push(
        `the status of pod readiness gate ${goQuote(conditionType)} is not "True", but ${condition.status}`,
      );
    }
  }
  return messages.length === 0
    ? isTrue
    : { status: 'False', reason: 'ReadinessGatesNotReady', message: messages.join(', ') };
}
