// The commands that act on the services as they are in the cluster.
import * as engine from '#compose/engine';
import { systemClock, UserError } from '#machinery';
import { type PlanFlags } from '#plans';
import { type OutputOptions, printJson, reserveStandardOutput, terminalDialog } from '#terminal';
import {
  adviseOnInterruption,
  type ClusterOptions,
  projectOptionsOf,
  reporterFor,
  withCluster,
  withFoundProject,
  withRunningProject,
} from '../../../compose';
import { exitWith } from './exec';

/** Makes a command of a function of the engine. Its JSON output is the project as the command has left it. */
function command<Options>(act: (session: engine.Session, named: readonly string[], options: Options) => Promise<void>) {
  return (named: readonly string[], options: ClusterOptions & Options & OutputOptions): Promise<void> => {
    if (options.output === 'json') reserveStandardOutput();
    return withFoundProject(options, async (session) => {
      await act(session, named, options);
      if (options.output === 'json')
        printJson({ ...engine.identifyProject(session), replicas: await engine.listReplicas(session) });
    });
  };
}

export const down = command<engine.DownOptions>(engine.downProjectOrCopy);
export const stop = command(engine.stop);
export const start = command(engine.start);
export const restart = command<ClusterOptions & { deps: boolean }>((session, named, options) => {
  adviseOnInterruption('Services may be stopped. Start them with: nestor compose start', options);
  return engine.restart(session, named, options);
});
export const kill = command(engine.kill);
export const rm = command<engine.RemoveOptions>(engine.rm);

export async function wait(
  named: readonly string[],
  options: ClusterOptions & OutputOptions & { downProject?: boolean },
): Promise<void> {
  if (options.output === 'json') reserveStandardOutput();
  const exitCode = await withRunningProject(options, (session) => engine.waitForExits(session, named));
  if (options.downProject === true) await down([], { ...options, output: undefined });
  if (options.output === 'json') printJson({ exitCode });
  exitWith(exitCode);
}

export async function prune(options: ClusterOptions & PlanFlags & OutputOptions): Promise<void> {
  if (options.output === 'json') reserveStandardOutput();
  const source = projectOptionsOf(options);
  const copies = await withCluster(options, (cluster) => {
    const host = cluster.local?.copies;
    if (host === undefined) throw new UserError('only a cluster of nestor up on this machine has copies');
    const session = { cluster, source, reporter: reporterFor(source.note, options), prompt: terminalDialog };
    return engine.pruneCopies(session, host, systemClock, options);
  });
  if (options.output === 'json')
    printJson(copies.map(({ project, name, directory }) => ({ project, copy: name, directory })));
}
