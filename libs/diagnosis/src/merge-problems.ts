import { type Problem, type ProblemId, refKey } from './problem';

/** Each of these is the reason why its machine's Node is not ready. */
const explainsNodeNotReady: readonly ProblemId[] = [
  'server-unreachable',
  'server-not-rejoined',
  'server-stood-down',
  'server-removed',
  'machine-awaited',
  'pod-range-used-up',
];

/**
 * Joins what the cluster reports about itself with what `diagnose` has found, so that each problem appears once. The more specific
 * problem stays, and gets the affected objects of the other. Critical problems come first.
 */
export function mergeProblems(ofCluster: readonly Problem[], diagnosed: readonly Problem[]): Problem[] {
  const merged = [...ofCluster];
  const rest: Problem[] = [];
  for (const problem of diagnosed) {
    const subject = refKey(problem.object);
    const index = merged.findIndex(
      (known) => refKey(known.object) === subject && (covers(known, problem) || covers(problem, known)),
    );
    const known = merged[index];
    if (known === undefined) rest.push(problem);
    else merged[index] = { ...(covers(known, problem) ? known : problem), affected: problem.affected };
  }
  return [...merged, ...rest].sort((a, b) => Number(b.severity === 'critical') - Number(a.severity === 'critical'));
}

/** Whether a problem says all that another one with the same subject says. */
function covers(problem: Problem, other: Problem): boolean {
  if (other.id === 'node-not-ready' && explainsNodeNotReady.includes(problem.id)) return true;
  // The claim's condition has the same problem as text, for clusters that do not report problems.
  if (other.id === 'replicated-volume-problem' && problem.id.startsWith('volume-')) return true;
  return problem.id === other.id && problem.summary === other.summary;
}
