import * as engine from '#compose/engine';
import { alignColumns } from '#terminal';
import { adviseOnInterruption } from './advice';
import { reporterFor, withRunningProject } from './cluster';
import { type ClusterOptions, warningPrinter } from './options';

export async function releases(options: ClusterOptions & { format: 'table' | 'json' }): Promise<void> {
  const all = await withRunningProject(options, ({ objects }) => engine.listReleases(objects));
  if (options.format === 'json') return console.log(JSON.stringify(all));
  if (all.length === 0) return console.log('The project has no releases. Each up on a remote cluster records one.');
  const rows = all.map(({ number, time, author, status, command, images }) => {
    const user = author.replace(/^system:serviceaccount:nestor-users:/, '');
    const cells = [String(number), time, user, status, command, images.replaceAll('\n', '; ')];
    return cells.map((cell) => cell || '-');
  });
  console.log(alignColumns([['RELEASE', 'TIME', 'AUTHOR', 'STATUS', 'COMMAND', 'IMAGES'], ...rows]));
}

export function rollback(release: number | undefined, options: ClusterOptions & engine.RollbackOptions): Promise<void> {
  adviseOnInterruption(`Finish with: nestor compose rollback ${release ?? 'RELEASE'}`, options);
  const reporter = reporterFor(warningPrinter(), options);
  return withRunningProject(options, (session) => engine.rollback({ ...session, reporter }, { ...options, release }));
}
