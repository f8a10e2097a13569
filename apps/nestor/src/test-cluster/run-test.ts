import { resolve } from 'node:path';
import { formatProblems, type Problem } from '#diagnosis';
import { ChildExit } from '#terminal';
import { runTestCommand, StartError, type TestClusterOptions } from '../../../test-kit/commands';

const CAUSES_SHOWN = 10;
const SIMULATION_NOTE = `
The pods of nestor test are simulated: their programs do not run, so helm test, hooks and Jobs may never end.
The pod annotation nestor.dev/fake-exit-after: 1s ends a pod. To run the programs, use a cluster from nestor up.`;

/** `nestor test` */
export async function runTest(
  command: readonly string[],
  options: TestClusterOptions & { shared?: boolean },
): Promise<void> {
  const packageRunner = options.shared ? undefined : commandLineFor(options);
  const code = await runTestCommand(command, { ...options, packageRunner, onFailure: printCauses }).catch(
    (error: unknown) => {
      if (!(error instanceof StartError)) throw error;
      console.error(`nestor: ${error.message}`);
      return error.exitCode;
    },
  );
  if (code !== 0) throw new ChildExit(code);
}

/** `nestor test` with the same cluster options, for any working directory. */
function commandLineFor({ nodes, without, filename = [] }: TestClusterOptions): string[] {
  const flags = [`--nodes=${nodes}`, ...filename.map((path) => `--filename=${resolve(path)}`)];
  if (without !== undefined) flags.push(`--without=${without.join()}`);
  return [process.execPath, process.argv[1] ?? '', 'test', ...flags, '--'];
}

function printCauses(causes: readonly Problem[], hadPods: boolean): void {
  if (causes.length > 0)
    console.error(`\nThe command has failed. In its cluster:\n\n${formatProblems(causes.slice(0, CAUSES_SHOWN))}`);
  if (causes.length > CAUSES_SHOWN) console.error(`\n… and ${causes.length - CAUSES_SHOWN} more causes`);
  if (hadPods) console.error(SIMULATION_NOTE);
}
