import { staysExited } from '#pods';
import { type ClusterView } from '../cluster-view';
import { runningDependentsOf } from '../compose-services';
import { crashedProgramProblem, failedRunOf } from '../crashed-program';
import { type Context, problem, quote, type RuleResult } from '../finding';
import { wordsOf } from '../settings';
import { type ContainerInPod, logParams } from './container-in-pod';
import { behindProbeFailure, startProblem, type Termination, terminationProblem } from './crashes';
import { loggedDependencyProblem } from './dependencies';
import { imageProblem } from './images';
import { lastWords, logEvidence, problemInLog } from './log-lines';
import { killingProbeProblem, readinessProblem } from './probes';
import { readyContainerProblem } from './ready-containers';
import { referenceInMessage } from './references';
import { hasReadyEndpoints } from './services';

/** An init container may migrate a database or download data for this long. */
const initSeconds = 300;
/** An init container may poll for something for this long. */
const initLoopSeconds = 60;
/** An init container may wait this long for a Service that is installed together with it. */
const initWaitSeconds = 10;
/** After this long the kubelet forgets a container's crashes, too. */
const recoverySeconds = 600;
/** Queue workers exit on purpose after a while, to free their memory. */
const recycleSeconds = 60;

/** What is wrong with one container of a pod. Fields are relative to the pod spec. */
export function containerProblem(context: Context, subject: ContainerInPod): RuleResult | undefined {
  const { state = {} } = subject.status;
  if (state.running !== undefined) return runningProblem(context, subject, state.running.startedAt);
  if (state.terminated === undefined) return waitingProblem(context, subject);
  const isSidecarOfEndedPod = subject.container.restartPolicy === 'Always' && subject.pod.status?.phase === 'Failed';
  const { exitCode } = state.terminated;
  if ((exitCode === 0 && isMeantToEnd(subject)) || isSidecarOfEndedPod) return undefined;
  const ended = terminationProblem(context, subject, state.terminated);
  const hasFinished = ended.id === 'container-exits' && staysExited(subject.pod.metadata?.annotations, exitCode);
  return hasFinished ? finishedProblem(context, subject, ended) : ended;
}

/** An ordinary container may have a restart policy of its own. */
function isMeantToEnd({ pod, container, field, isInit }: ContainerInPod): boolean {
  const ownPolicy = field[0] === 'containers' ? container.restartPolicy : undefined;
  return isInit || (ownPolicy ?? pod.spec?.restartPolicy ?? 'Always') !== 'Always';
}

/** A Compose service that has ended with 0 for good is a problem only if something expects it to serve. */
function finishedProblem(context: Context, subject: ContainerInPod, ended: RuleResult): RuleResult | undefined {
  const { container, workload } = subject;
  const { evidence, since } = ended;
  const affected = runningDependentsOf(context, workload).map(({ ref }) => ref);
  if (affected.length === 0 && !container.ports?.length) return undefined;
  return problem('container-ended', { container: container.name }, { severity: 'warning', affected, evidence, since });
}

function waitingProblem(context: Context, subject: ContainerInPod): RuleResult | undefined {
  const { state, lastState } = subject.status;
  const { reason = '', message = '' } = state?.waiting ?? {};
  const image = imageProblem(context.view, subject);
  if (image !== undefined) return image;
  if (reason === 'CrashLoopBackOff')
    return terminationProblem(context, subject, lastState?.terminated ?? { exitCode: 1, reason });
  if (reason === 'PostStartHookError')
    return problem('hook-fails', { container: subject.container.name }, { evidence: quote('status', message) });
  if (!reason.endsWith('Error')) return undefined;
  const reference = referenceInMessage(context.view, subject.workload, message);
  return reference === 'resolved' ? undefined : (reference ?? startProblem(context.view, subject, message));
}

function secondsRun({ startedAt = '', finishedAt = '' }: Termination): number {
  return (Date.parse(finishedAt) - Date.parse(startedAt)) / 1000 || 0;
}

/** A container that has run twice as long as before its last restart has recovered. */
function hasRecovered(view: ClusterView, startedAt: string | undefined, last: Termination): boolean {
  return view.isOlderThan(startedAt, Math.min(2 * secondsRun(last) + 5, recoverySeconds));
}

function runningProblem(
  context: Context,
  subject: ContainerInPod,
  startedAt: string | undefined,
): RuleResult | undefined {
  const { view } = context;
  const { status, pod, container, isInit } = subject;
  const last = status.lastState?.terminated;
  if (last !== undefined && last.reason !== 'Unknown' && !hasRecovered(view, startedAt, last)) {
    // One restart may be an accident, such as a reboot of the node.
    const isRepeated =
      status.restartCount > 1 || last.reason === 'OOMKilled' || killingProbeProblem(view, subject, last.startedAt);
    const ended = isRepeated ? terminationProblem(context, subject, last) : undefined;
    const isRecycled = ended?.id === 'container-exits' && secondsRun(last) >= recycleSeconds;
    if (ended !== undefined && !isRecycled) return ended;
  }
  const failedRun = failedRunOf(view, subject);
  if (failedRun !== undefined) return failedRunProblem(context, subject, failedRun);
  const lines = view.logOf(pod, container.name);
  const found = isInit ? initProblem(context, subject, lines) : probeProblem(context, subject, lines);
  if (found === undefined) return status.ready ? readyContainerProblem(context, subject) : undefined;
  return { ...found, evidence: [...(found.evidence ?? []), ...logEvidence(lines)] };
}

/** Why the program has crashed in a container that its watcher keeps running. */
function failedRunProblem(context: Context, subject: ContainerInPod, run: readonly string[]): RuleResult {
  const crash = crashedProgramProblem(subject, run);
  const lines = lastWords(run.slice(0, -1));
  const found =
    problemInLog(context.view, lines, subject)?.found ?? loggedDependencyProblem(context, subject, lines, crash);
  return { ...found, evidence: [...new Set([...(found.evidence ?? []), ...(crash.evidence ?? [])])] };
}

function probeProblem(context: Context, subject: ContainerInPod, lines: readonly string[]): RuleResult | undefined {
  const { view } = context;
  const startedAt = subject.status.state?.running?.startedAt;
  const failure = killingProbeProblem(view, subject, startedAt) ?? readinessProblem(view, subject);
  return failure && behindProbeFailure(context, subject, lines, failure);
}

/** How long an init container may run, judging by its command and its log. */
function initBudgetSeconds({ container }: ContainerInPod, lines: readonly string[]): number {
  const command = wordsOf(container).join(' ');
  const isServer = lines.some((line) => /\blistening on\b|ready to accept connections/i.test(line));
  if (isServer || /sleep (inf|\d{4,})|tail -[fF]|daemon off|httpd -f/.test(command)) return initWaitSeconds;
  return /\b(until|while)\b.*\bsleep\b/s.test(command) ? initLoopSeconds : initSeconds;
}

function missingJobProblem(
  view: ClusterView,
  subject: ContainerInPod,
  lines: readonly string[],
): RuleResult | undefined {
  const { workload, container, field } = subject;
  const [, name] = /\bjobs?(?:\.batch)?[ /]"?([a-z0-9-]+)/.exec(lines.at(-1) ?? '') ?? [];
  // Any word may follow "job" in a sentence.
  if (name === undefined || !name.includes('-') || !view.isMissing('Job', workload.namespace, name)) return undefined;
  if (view.named('Job', name).length > 0) return undefined;
  return problem('awaited-job-missing', { container: container.name, name }, { field });
}

function initProblem(context: Context, subject: ContainerInPod, lines: readonly string[]): RuleResult | undefined {
  const { view } = context;
  const { container, status, field } = subject;
  const since = status.state?.running?.startedAt;
  if (!view.isOlderThan(since, initWaitSeconds)) return undefined;
  const stuck = problem('init-container-stuck', { container: container.name, ...logParams(subject) }, { field, since });
  const isOverdue = view.isOlderThan(since, initBudgetSeconds(subject, lines));
  const logged = isOverdue
    ? (problemInLog(view, lastWords(lines), subject)?.found ?? missingJobProblem(view, subject, lines))
    : undefined;
  const explained = logged ?? loggedDependencyProblem(context, subject, lines, stuck);
  const isDefinite = explained.id !== stuck.id && explained.id !== 'connection-fails';
  if (isDefinite || view.isOlderThan(since, initSeconds)) return explained;
  if (explained.symptomOf === undefined) return isOverdue ? explained : undefined;
  // The server that it waits for may still be starting.
  const service = view.find('Service', explained.symptomOf.namespace ?? '', explained.symptomOf.name);
  const isServerUp = service !== undefined && hasReadyEndpoints(view, service) === true;
  return { ...explained, isOnlySymptom: !(isOverdue && isServerUp) };
}
