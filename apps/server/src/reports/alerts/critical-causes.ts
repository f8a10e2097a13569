import { nestorProgram, type ServerDirectory } from '#cluster';
import {
  clusterRef,
  createProblem,
  formatCommand,
  formatRef,
  type Problem,
  type ProblemId,
  quote,
  type Unread,
} from '#diagnosis';
import { errorMessage } from '#machinery';
import { tryProgram } from '#host';
import { type Finding, type Findings } from '../health/findings';
import { causePrefix } from './ledger';

const limits = { limitMs: 60_000, maxOutput: 32 << 20 };
const reportedByStatus: readonly ProblemId[] = [
  'node-not-ready',
  'pod-range-used-up',
  'node-pressure',
  'claim-superseded',
  'node-host-failing',
  'claim-beyond-size',
  'claim-fills-disk',
  'api-service-unavailable',
  'own-api-unavailable',
  'replicated-volume-problem',
];

/** Runs `nestor why` in a child process, because diagnosing a large cluster would block the supervisor. A failure is a problem too. */
export async function findCriticalCauses({ root }: ServerDirectory, signal: AbortSignal): Promise<Findings> {
  try {
    const argv = [nestorProgram, 'why', '--all-namespaces', '--only-workloads', '--output', 'json', '--data-dir', root];
    const { stdout, stderr, exceeded } = await tryProgram(process.execPath, argv, { ...limits, signal });
    if (exceeded !== undefined) throw new Error(`it has exceeded its ${exceeded} limit`);
    if (stdout === '') throw new Error(stderr.trim() || 'it was killed');
    const { causes, unread } = JSON.parse(stdout) as { causes: Problem[]; unread: Unread[] };
    const critical = causes.filter(({ id, severity }) => severity === 'critical' && !reportedByStatus.includes(id));
    const isComplete = unread.every(({ resource }) => resource === 'pods/log');
    return { found: critical.map(toFinding), unchecked: isComplete ? [] : [causePrefix] };
  } catch (error) {
    const evidence = quote('error', errorMessage(error));
    const problem = createProblem('workloads-unchecked', clusterRef('workloads'), {}, { evidence });
    return { found: [{ key: `${causePrefix}failure`, problem }], unchecked: [causePrefix] };
  }
}

/** Leaves out the evidence, because the logs of containers must not leave the cluster. The advice names the command that shows it. */
function toFinding(cause: Problem): Finding {
  const { namespace } = cause.object;
  const target = formatRef(cause.object);
  const command = formatCommand(['nestor', 'why', target, ...(namespace ? ['-n', namespace] : [])]);
  const problem = { ...cause, evidence: [], nextStep: `${cause.nextStep} For the evidence, run ${command}.` };
  return { key: `${causePrefix}${namespace ?? ''}/${target}/${cause.id}`, problem };
}
