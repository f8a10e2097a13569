import { readdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { countOf, errorMessage, UserError } from '#machinery';
import { ClientProcess } from '../../../test-kit/src/client-process';
import { type Cluster } from '../../../test-kit/src/cluster';
import { durationMs } from '../../../test-kit/src/duration';
import { ExplorationError, type Scenario } from '../../../test-kit/src/explore/types';
import { readManifests } from '../../../test-kit/src/manifests';
import { exitByCauses } from '../diagnosis/exit-code';
import { type TestClusterOptions, throwAsUserError, withTestCluster } from './with-test-cluster';

interface ExploreOptions
  extends TestClusterOptions, Pick<Scenario, 'ignore' | 'faults' | 'replay' | 'settleTime' | 'idleTime'> {
  readonly steps: string;
  readonly reset?: string;
  readonly check?: string;
}

const MANIFEST_FILE = /\.(ya?ml|json)$/;
const DELETION = /(^|[-_.\d])delete(\.\w+)?$/;
/** Beyond the settle time. A deletion may have to wait for the operator to start. */
const DELETION_LIMIT_MS = 30_000;
const HOOK_LIMIT_MS = 60_000;
const HOOK_OUTPUT_LENGTH = 2000;

/** `nestor explore` */
export function explore(command: readonly string[], options: ExploreOptions): Promise<void> {
  return exitByCauses(() => withTestCluster(options, (cluster) => exploreOn(cluster, command, options)));
}

/** Resolves with the number of mistakes that it has printed. */
async function exploreOn(cluster: Cluster, command: readonly string[], options: ExploreOptions): Promise<number> {
  const { reset, check, ignore, faults, replay, settleTime, idleTime } = options;
  try {
    const { runs, unreached } = await cluster.explore({
      ...{ command, ignore, faults, replay, settleTime, idleTime },
      steps: await readSteps(cluster, options),
      reset: () => reset && runHook(cluster, [reset]),
      check: (step) => check && runHook(cluster, [check, step]),
      onRun: (fault, number, total) => console.error(`[${number}/${total}] ${fault}`),
    });
    for (const fault of unreached) console.log(`Not tried, because the run took another course: ${fault}`);
    console.log(`No mistake found with ${countOf(runs - unreached.length, 'fault')}.`);
    return 0;
  } catch (error) {
    if (!(error instanceof ExplorationError)) throwAsUserError(error);
    console.log(`${error.report}\n\nTo run only this sequence, add\n  --replay ${JSON.stringify(error.replay)}`);
    return 1;
  }
}

async function readSteps(
  cluster: Cluster,
  { steps: folder, settleTime = 0 }: ExploreOptions,
): Promise<Scenario['steps']> {
  const entries = await readdir(folder, { withFileTypes: true }).catch((error: unknown) => {
    throw new UserError(`cannot read the folder of --steps: ${errorMessage(error)}`);
  });
  const names = entries
    .filter((entry) => !entry.name.startsWith('.') && (entry.isDirectory() || MANIFEST_FILE.test(entry.name)))
    .sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  if (names.length === 0)
    throw new UserError(`${folder} has no steps: add files such as 1-create.yaml and 2-delete.yaml`);
  const timeoutMs = DELETION_LIMIT_MS + durationMs(settleTime);
  const steps: Record<string, () => unknown> = {};
  for (const entry of names) {
    const objects = await readManifests(resolve(folder, entry.name));
    if (objects.length === 0) throw new UserError(`the step ${entry.name} has no objects`);
    // The slash also keeps a folder named `2` in its place: JavaScript puts numeric keys first.
    steps[entry.isDirectory() ? `${entry.name}/` : entry.name] = () =>
      DELETION.test(entry.name) ? cluster.delete(objects, { timeoutMs }) : cluster.apply(objects);
  }
  return steps;
}

async function runHook({ kubeconfig }: Cluster, command: readonly string[]): Promise<void> {
  const hook = await ClientProcess.start(command, { kubeconfig, stdio: ['ignore', 'pipe', 'pipe'] });
  let output = '';
  for (const stream of [hook.child.stdout, hook.child.stderr])
    stream?.on('data', (chunk) => (output = (output + String(chunk)).slice(-HOOK_OUTPUT_LENGTH)));
  const limit = setTimeout(() => {
    output += `\nIt was killed after ${HOOK_LIMIT_MS / 1000} s.`;
    hook.signal('SIGKILL');
  }, HOOK_LIMIT_MS);
  const code = await hook.ended.finally(() => clearTimeout(limit));
  if (code !== 0) throw new Error(`${command.join(' ')} exits with code ${code}\n${output}`.trim());
}
