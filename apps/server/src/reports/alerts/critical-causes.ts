import { nestorProgram, type ServerDirectory } from '#cluster';
import { type Cause, type CauseId, type Unread } from '#diagnosis';
import { errorMessage } from '#machinery';
import { tryProgram } from '#host';
import { type Findings, type Problem } from '../health/problems';
import { causePrefix } from './ledger';

const limits = { limitMs: 60_000, maxOutput: 32 << 20 };
const reportedByStatus: readonly CauseId[] = [
  'node-not-ready',
  'pod-range-used-up',
  'node-pressure',
  'node-host-failing',
  'claim-beyond-size',
  'claim-fills-disk',
  'api-service-unavailable',
  'replicated-volume-problem',
];

/** Runs `nestor why` in a child process, because diagnosing a large cluster would block the supervisor. A failure is a problem too. */
export async function findCriticalCauses({ root }: ServerDirectory, signal: AbortSignal): Promise<Findings> {
  try {
    const argv = [nestorProgram, 'why', '--all-namespaces', '--output', 'json', '--data-dir', root];
    const { stdout, stderr, exceeded } = await tryProgram(process.execPath, argv, { ...limits, signal });
    if (exceeded !== undefined) throw new Error(`it has exceeded its ${exceeded} limit`);
    if (stdout === '') throw new Error(stderr.trim() || 'it was killed');
    const { causes, unread } = JSON.parse(stdout) as { causes: Cause[]; unread: Unread[] };
    const critical = causes.filter(({ id, severity }) => severity === 'critical' && !reportedByStatus.includes(id));
    const isComplete = unread.every(({ resource }) => resource === 'pods/log');
    return { problems: critical.map(toProblem), unchecked: isComplete ? [] : [causePrefix] };
  } catch (error) {
    const summary = `cannot check the workloads with nestor why: ${errorMessage(error)}`;
    const problem = { id: `${causePrefix}failure`, summary, nextStep: 'run nestor why --all-namespaces' };
    return { problems: [problem], unchecked: [causePrefix] };
  }
}

/** Leaves out the evidence, because the logs of containers must not leave the cluster. */
function toProblem({ id, summary, object: { kind, namespace = '', name } }: Cause): Problem {
  const target = `${kind.toLowerCase()}/${name}`;
  return {
    id: `${causePrefix}${namespace}/${target}/${id}`,
    summary: `${target}${namespace && ` in ${namespace}`}: ${summary}`,
    nextStep: `run nestor why ${target}${namespace && ` -n ${namespace}`}`,
  };
}
