// A program that has crashed in a container that keeps running, as under `node --watch` or nodemon.
import { type ClusterView } from './cluster-view';
import { type Finding, problem, quote, type RuleResult } from './finding';
import { refOf, type ObjectRef } from './problem';
import { type Of } from './snapshot';
import { type Container } from './workloads';

interface PodContainer {
  readonly pod: Of<'Pod'>;
  readonly container: Container;
}

/** What Node.js, nodemon, Deno, air and cargo-watch print when the program that they watch has failed. */
const watcherReport =
  /\bFailed running ['"]|\[nodemon\] app crashed|\bWatcher\b.*Process failed|\bfailed to build, error:|\[Finished running\. Exit status: [1-9]/;
/** What they print between two runs. */
const watcherRestart = /\bRestarting ['"]|\[nodemon\] (re)?starting|\bWatcher\b.*Restarting/;
const uncaughtError = /^(Uncaught )?[\w.]*(Error|Exception)\b.*:|^panic: /;
/** The stack of an error, its fields, and the version with which Node.js ends its report. */
const traceLine = /^\s|^[}\]]|^Node\.js v\d/;
/** Node.js and Python name the file and the line of a syntax error above the error. */
const sourceLocation = /^(file:\/\/)?\/\S+:\d+$|^\s+File ".*", line \d+/;
const locationDistance = 4;

/** The lines of the program's last run, if its watcher's last word is that the run has failed. */
export function failedRunOf(view: ClusterView, { pod, container }: PodContainer): readonly string[] | undefined {
  const log = view.currentLogOf(pod, container.name);
  if (!watcherReport.test(log.at(-1) ?? '')) return undefined;
  const start = log.slice(0, -1).findLastIndex((line) => watcherReport.test(line) || watcherRestart.test(line));
  return log.slice(start + 1);
}

/** Quotes the error with its place in the source, and the last line. */
export function crashedProgramProblem({ container }: PodContainer, run: readonly string[]): RuleResult {
  const index = run.findLastIndex((line) => uncaughtError.test(line));
  const above = run.slice(Math.max(0, index - locationDistance), Math.max(0, index));
  const location = above.findLast((line) => sourceLocation.test(line));
  const lines = index < 0 ? run.slice(-3) : new Set([location, run[index], run.at(-1)]);
  return problem('program-crashed', { container: container.name }, { evidence: quote('log', ...lines) });
}

/**
 * The crash that explains a closed port better than any guess about the port's number.
 * @param isListening whether the pod has another port open. An error at the end of the log then proves no crash
 */
export function crashBehindClosedPort(
  view: ClusterView,
  workload: ObjectRef,
  subject: PodContainer,
  isListening: boolean,
): Finding | undefined {
  const log = view.currentLogOf(subject.pod, subject.container.name);
  const endsWithError = uncaughtError.test(log.findLast((line) => !traceLine.test(line)) ?? '');
  const run = failedRunOf(view, subject) ?? (endsWithError && !isListening ? log : undefined);
  if (run === undefined) return undefined;
  // The rules for containers may know why it has crashed.
  const place = { object: workload, affected: [refOf(subject.pod)], symptomOf: workload };
  return { ...crashedProgramProblem(subject, run), ...place };
}
