import { readdir } from 'node:fs/promises';
import { resolve } from 'node:path';
import { errorMessage, UserError } from '#machinery';
import { ClientProcess } from '../../src/client-process';
import { type Cluster } from '../../src/cluster';
import { durationMs } from '../../src/duration';
import { type Exploration, ExplorationError, type Scenario } from '../../src/explore/types';
import { readManifests } from '../../src/manifests';
import { throwAsUserError } from './with-test-cluster';

export interface ExploreOptions extends Pick<
  Scenario,
  'ignore' | 'faults' | 'replay' | 'settleTime' | 'idleTime' | 'onRun'
> {
  /** A folder with one file or folder of manifests for each step. */
  readonly steps: string;
  /** A program that runs before each run. */
  readonly reset?: string;
  /** A program that gets the name of each finished step, and fails if something is wrong. */
  readonly check?: string;
}

const MANIFEST_FILE = /\.(ya?ml|json)$/;
const DELETION = /(^|[-_.\d])delete(\.\w+)?$/;
/** Beyond the settle time. A deletion may have to wait for the operator to start. */
const DELETION_LIMIT_MS = 30_000;
const HOOK_LIMIT_MS = 60_000;
const HOOK_OUTPUT_LENGTH = 2000;

/**
 * Explores an operator that is a program, with steps from files.
 * @throws ExplorationError if a fault leads to another result
 * @throws UserError if the scenario cannot be explored
 */
export async function exploreCommand(
  cluster: Cluster,
  command: readonly string[],
  options: ExploreOptions,
): Promise<Exploration> {
  const { reset, check, ignore, faults, replay, settleTime, idleTime, onRun } = options;
  try {
    return await cluster.explore({
      ...{ command, ignore, faults, replay, settleTime, idleTime, onRun },
      steps: await readSteps(cluster, options),
      reset: () => reset && runHook(cluster, [reset]),
      check: (step) => check && runHook(cluster, [check, step]),
    });
  } catch (error) {
    if (error instanceof ExplorationError) throw error;
    throwAsUserError(error);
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
    stream?.on('data', (chunk) => {
      output = (output + String(chunk)).slice(-HOOK_OUTPUT_LENGTH);
    });
  const limit = setTimeout(() => {
    output += `\nIt was killed after ${HOOK_LIMIT_MS / 1000} s.`;
    hook.signal('SIGKILL');
  }, HOOK_LIMIT_MS);
  const code = await hook.ended.finally(() => clearTimeout(limit));
  if (code !== 0) throw new Error(`${command.join(' ')} exits with code ${code}\n${output}`.trim());
}
