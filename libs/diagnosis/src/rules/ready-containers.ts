import { configuredAddresses } from '../addresses';
import { type ProblemId } from '../problem';
import { type Context, problem, type RuleResult } from '../finding';
import { linesSinceSuccess, networkFailureIn } from '../network-failures';
import { type ContainerInPod, logParams } from './container-in-pod';
import { loggedDependencyProblem } from './dependencies';
import { lastWords, logEvidence, type LoggedProblem, problemInLog } from './log-lines';

/** A working program does not log these. */
const ownFailures: ReadonlySet<ProblemId> = new Set([
  'api-access-denied',
  'service-account-unused',
  'subject-wrong-namespace',
  'token-not-mounted',
  'read-only-filesystem',
  'volume-permission-denied',
  'disk-full',
  'child-out-of-memory',
  'docker-resolver',
]);
const loginFailures: ReadonlySet<ProblemId> = new Set(['login-refused', 'secret-line-break', 'variable-unexpanded']);
/** A server logs these, too, about the mistakes of its clients. */
const clientFailures: ReadonlySet<ProblemId> = new Set([
  ...loginFailures,
  'database-missing',
  'table-missing',
  'writes-to-replica',
  'server-untrusted',
  'protocol-mismatch',
]);
/** Applications log failed logins of their own users, so only the messages of databases count. */
const databaseLogin =
  /password authentication failed|access denied for user|WRONGPASS|NOAUTH|no password supplied|role "|pg_hba/i;
/** How PostgreSQL itself begins a line. */
const serverLine = /\[\d+\] \S* ?(FATAL|ERROR|LOG|DETAIL|STATEMENT): /;
/** Healthy programs also wait for something, or mention a timeout. */
const clearFailure = /refused|timed out|i\/o timeout|ETIMEDOUT|unreachable|error|fail|cannot|can't|could not|unable/i;
/** Any server may be down for a moment, so a failed connection counts only if the cluster shows why. */
const unconfirmed: ReadonlySet<ProblemId> = new Set([
  'container-crashes',
  'connection-fails',
  'pod-address-stale',
  'host-unresolved',
]);

function isFailureOfClient({ view }: Context, subject: ContainerInPod, { found, line }: LoggedProblem): boolean {
  if (!clientFailures.has(found.id) || serverLine.test(line)) return false;
  if (loginFailures.has(found.id)) return databaseLogin.test(line);
  return configuredAddresses(view, subject).length > 0;
}

/** A ready container whose log ends with a failure. It may work in part, so the problem is a warning. */
export function readyContainerProblem(context: Context, subject: ContainerInPod): RuleResult | undefined {
  const { view } = context;
  if (view.snapshot.isSimulated) return undefined;
  const lines = linesSinceSuccess(lastWords(view.logOf(subject.pod, subject.container.name)));
  if (lines.length === 0) return undefined;
  const logged = problemInLog(view, lines, subject);
  if (logged !== undefined) {
    const { found, line } = logged;
    if (!ownFailures.has(found.id) && !isFailureOfClient(context, subject, logged)) return undefined;
    return { ...found, severity: 'warning', evidence: [...(found.evidence ?? []), ...logEvidence(lines, line)] };
  }
  const failure = networkFailureIn(lines);
  if (failure === undefined) return undefined;
  const isClear = failure.isLookup || clearFailure.test(failure.line);
  if (!isClear && failure.address === undefined) return undefined;
  const params = { container: subject.container.name, exitCode: 0, ...logParams(subject) };
  const found = loggedDependencyProblem(context, subject, lines, problem('container-crashes', params));
  // A program that only says that it waits for an address is stuck if a policy blocks that address.
  if (!isClear && found.object?.kind !== 'NetworkPolicy') return undefined;
  const isOnlySymptom = unconfirmed.has(found.id);
  if (isOnlySymptom && found.symptomOf === undefined) return undefined;
  const evidence = [...(found.evidence ?? []), ...logEvidence(lines, failure.line)];
  return { ...found, severity: 'warning', isOnlySymptom, evidence };
}
