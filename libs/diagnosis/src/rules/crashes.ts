import { type ContainerStateTerminated } from '#api';
import { type DeepReadonly } from '#machinery';
import { type ProblemId } from '../problem';
import { type ClusterView } from '../cluster-view';
import { type Context, problem, quote, type RuleResult } from '../finding';
import { networkFailureIn } from '../network-failures';
import { wordsOf } from '../settings';
import { type ContainerInPod, containerEvents, logParams } from './container-in-pod';
import { loggedDependencyProblem } from './dependencies';
import {
  decisiveLine,
  lastWords,
  logEvidence,
  type LoggedProblem,
  missingInterpreter,
  problemInLog,
} from './log-lines';
import { lineEndingProblem, mountProblem } from './mounts';
import { killingProbeProblem } from './probes';
import { misspelledOptionalReference } from './references';
import { unexpandedVariableProblem } from './variables';

export type Termination = DeepReadonly<ContainerStateTerminated>;

/** The exit codes after SIGKILL and SIGTERM, and of a program that handles SIGTERM. */
const exitCodesAfterKill = [137, 143, 0];
/** These say more than that a shell cannot find or run a command. */
const explainsCommand: ReadonlySet<ProblemId> = new Set([
  'file-not-in-volume',
  'sub-path-missing',
  'module-missing',
  'interpreter-missing',
  'image-wrong-platform',
]);
/** A probe may fail in these ways although nothing is wrong with it. */
const generalProbeFailures: ReadonlySet<ProblemId> = new Set([
  'readiness-probe-fails',
  'liveness-probe-fails',
  'startup-probe-fails',
  'probe-times-out',
]);

/** What the log says about why a probe fails. Returns `failure` if it says nothing, or if `failure` is a definite mistake. */
export function behindProbeFailure(
  context: Context,
  subject: ContainerInPod,
  lines: readonly string[],
  failure: RuleResult,
): RuleResult {
  if (!generalProbeFailures.has(failure.id)) return failure;
  // A health endpoint often says what it lacks.
  const responses = (failure.evidence ?? []).flatMap(
    ({ source, text }) => (source === 'request' && /→ 5\d\d[^:]*: (.*)/.exec(text)?.[1]) || [],
  );
  const last = [...lastWords(lines), ...responses];
  const logged = problemInLog(context.view, last, subject)?.found;
  const isSilent = networkFailureIn(last) === undefined;
  // Without a word in the log, a probe that kills or times out is the likelier cause.
  if (logged === undefined && isSilent && failure.id !== 'readiness-probe-fails') return failure;
  const deeper = logged ?? loggedDependencyProblem(context, subject, last, failure);
  if (deeper.id === failure.id) return deeper;
  return { ...deeper, evidence: [...(deeper.evidence ?? []), ...(failure.evidence ?? [])] };
}

/** Why the runtime could not create or start the process. */
export function startProblem(view: ClusterView, subject: ContainerInPod, message: string): RuleResult {
  const { container, field } = subject;
  const params = { container: container.name };
  const details = { field: [...field, 'command'], evidence: quote('status', message) };
  const inMount = mountProblem(message, subject, view) ?? lineEndingProblem(view, subject);
  if (inMount !== undefined) return { ...inMount, evidence: [...(inMount.evidence ?? []), ...details.evidence] };
  if (/runAsNonRoot|non-root policy/.test(message))
    return problem('runs-as-root', params, { ...details, field: [...field, 'securityContext'] });
  if (/OOM-killed|memory limit/i.test(message))
    return { ...memoryProblem({ container, field }), evidence: details.evidence };
  if (/exec format error/i.test(message))
    return problem('image-wrong-platform', { image: container.image ?? '' }, details);
  if (missingInterpreter.test(message)) return problem('interpreter-missing', params, details);
  if (/executable file .*not found|exec.*no such file or directory|no command specified/i.test(message)) {
    return problem('command-not-found', params, details);
  }
  if (/exec.*permission denied/i.test(message)) return problem('command-not-executable', params, details);
  return problem('container-cannot-start', params, { ...details, field });
}

function memoryProblem({ container, field }: Pick<ContainerInPod, 'container' | 'field'>): RuleResult {
  const limit = container.resources?.limits?.['memory'];
  if (limit === undefined)
    return problem('node-out-of-memory', { container: container.name }, { field: [...field, 'resources'] });
  return problem(
    'out-of-memory',
    { container: container.name, limit },
    { field: [...field, 'resources', 'limits', 'memory'] },
  );
}

/** What the exit code says. Shells exit with 127 and 126 if they cannot run a command, and the dynamic linker with 127 too. */
function exitProblem(subject: ContainerInPod, exitCode: number, lines: readonly string[]): RuleResult {
  const {
    container: { name: container },
    field,
    isInit,
  } = subject;
  if (exitCode === 0) return problem('container-exits', { container }, { field: [...field, 'command'] });
  const lacksLibrary = lines.some((line) => line.includes('error while loading shared libraries'));
  if (exitCode === 127 && !lacksLibrary)
    return problem('command-not-found', { container }, { field: [...field, 'command'] });
  if (exitCode === 126) return problem('command-not-executable', { container }, { field: [...field, 'command'] });
  return problem(
    isInit ? 'init-container-fails' : 'container-crashes',
    { container, exitCode, ...logParams(subject) },
    { field },
  );
}

function killedProblem(view: ClusterView, subject: ContainerInPod, ended: Termination): RuleResult | undefined {
  const [hook] = containerEvents(view, subject, 'FailedPostStartHook');
  // The kubelet limits the events of a pod, so after a few restarts only those of earlier runs exist.
  const since = exitCodesAfterKill.includes(ended.exitCode) ? undefined : ended.startedAt;
  if (hook === undefined) return killingProbeProblem(view, subject, since);
  const details = { field: [...subject.field, 'lifecycle', 'postStart'], evidence: quote('event', hook.message) };
  return problem('hook-fails', { container: subject.container.name }, details);
}

/** Why a container has ended. */
export function terminationProblem(context: Context, subject: ContainerInPod, ended: Termination): RuleResult {
  const { reason = 'Error', exitCode, message, finishedAt: since } = ended;
  if (reason === 'StartError' || reason === 'ContainerCannotRun')
    return { ...startProblem(context.view, subject, message ?? reason), since };
  // The runtime has not seen the exit, so the code and the log say nothing about the program.
  if (reason === 'Unknown' && exitCode === 255)
    return problem('container-interrupted', { container: subject.container.name }, { since });
  const logged = lastWords(context.view.logOf(subject.pod, subject.container.name));
  const lines = logged.length > 0 ? logged : (message?.trim().split('\n') ?? []);
  const killed = reason === 'OOMKilled' ? memoryProblem(subject) : killedProblem(context.view, subject, ended);
  const { found, line }: Explanation = killed
    ? { found: behindProbeFailure(context, subject, lines, killed) }
    : exitCause(context, subject, lines, exitCode);
  const status = quote('status', `${reason}, exit code ${exitCode}, restarts: ${subject.status.restartCount}`);
  return {
    since,
    ...found,
    evidence: [...(found.evidence ?? []), ...status, ...logEvidence(lines, line ?? decisiveLine(lines))],
  };
}

type Explanation = Pick<LoggedProblem, 'found'> & Partial<LoggedProblem>;

function exitCause(context: Context, subject: ContainerInPod, lines: readonly string[], exitCode: number): Explanation {
  const { view } = context;
  const general = exitProblem(subject, exitCode, lines);
  const inCommand = splitScriptProblem(subject) ?? (exitCode === 0 ? undefined : lineEndingProblem(view, subject));
  if (inCommand !== undefined) return { found: inCommand };
  // Some clients print an error and exit with 0.
  const logged = problemInLog(view, exitCode === 0 ? lines.slice(-2) : lines, subject);
  const isAboutCommand = exitCode === 126 || exitCode === 127;
  if (isAboutCommand) return logged && explainsCommand.has(logged.found.id) ? logged : { found: general };
  const unexpanded = unexpandedVariableProblem(view, subject, lines);
  if (unexpanded !== undefined) return { found: unexpanded };
  if (exitCode === 0 && logged === undefined && networkFailureIn(lines) === undefined) return { found: general };
  const found = logged?.found ?? loggedDependencyProblem(context, subject, lines, general);
  const mayLackSetting = [general.id, 'variable-missing', 'file-missing'].includes(found.id);
  const optional = mayLackSetting ? misspelledOptionalReference(view, subject.workload) : undefined;
  return { found: optional ?? found, line: logged?.line };
}

/** `[sh, -c, echo, hello]` runs only `echo`. */
function splitScriptProblem({ container, field }: ContainerInPod): RuleResult | undefined {
  const [shell = '', flag = '', script = '', ...ignored] = wordsOf(container);
  if (!/\b(ba|da|a)?sh$/.test(shell) || !/^-\w*c$/.test(flag) || /^-|\$[\d@*{]/.test(script)) return undefined;
  if (ignored.length === 0 || (ignored.length === 1 && /\s/.test(script))) return undefined;
  return problem(
    'script-split',
    { container: container.name },
    { field: [...field, 'command'], evidence: quote('spec', `script: ${script}`) },
  );
}
