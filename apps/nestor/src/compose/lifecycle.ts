// The commands that act on the services as they are in the cluster.
import * as engine from '#compose/engine';
import { adviseOnInterruption } from './advice';
import { withRunningProject, withSession } from './cluster';
import { exitWith } from './exec';
import { type ClusterOptions, projectOptionsOf, withProjectErrors } from './options';

/** Makes a command of a function of the engine. */
function command<Options>(act: (session: engine.Session, named: readonly string[], options: Options) => Promise<void>) {
  return (named: readonly string[], options: ClusterOptions & Options & { volumes?: boolean }): Promise<void> =>
    withProjectErrors(() => {
      const source = projectOptionsOf(options);
      const found = engine.findProject(source, options.volumes);
      return withSession(options, source, found, (session) =>
        act({ ...session, project: found.project }, named, options),
      );
    });
}

export const down = command<engine.DownOptions>(engine.down);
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
  options: ClusterOptions & { downProject?: boolean },
): Promise<void> {
  const exitCode = await withRunningProject(options, (session) => engine.waitForExits(session, named));
  if (options.downProject === true) await down([], options);
  exitWith(exitCode);
}
