import * as engine from '#compose/engine';
import { alignColumns } from '#terminal';
import { type ClusterOptions, reporterFor, notePrinter, withRunningProject } from '../../../compose';

export async function releases(options: ClusterOptions & { format: 'table' | 'json' }): Promise<void> {
  const all = await withRunningProject(options, ({ objects }) => engine.listReleases(objects));
  if (options.format === 'json') return console.log(JSON.stringify(all));
  if (all.length === 0) return console.log('The project has no releases. Each up on servers records one.');
  console.log(alignColumns(engine.tabulateReleases(all)));
}

export function rollback(release: number | undefined, options: ClusterOptions & engine.RollbackOptions): Promise<void> {
  const reporter = reporterFor(notePrinter(), options);
  return withRunningProject(options, (session) => engine.rollback({ ...session, reporter }, { ...options, release }));
}

export function cancel(release: string | undefined, options: ClusterOptions & engine.CancelOptions): Promise<void> {
  const reporter = reporterFor(notePrinter(), options);
  return withRunningProject(options, (session) => engine.cancel({ ...session, reporter }, { ...options, release }));
}
