import { existsSync } from 'node:fs';
import {
  type AdministratorOptions,
  asAdministrator,
  ask,
  checkNotStopped,
  type ClusterReport,
  commandFor,
  type DataDirectory,
  dataDirectory,
  holderOf,
  isLocalCluster,
  isServerDirectory,
} from '#cluster';
import {
  type ClusterProblems,
  componentRef,
  createProblem,
  formatProblemLine,
  formatProblems,
  type Problem,
  problemsPath,
  quote,
} from '#diagnosis';
import { errorMessage, ignoring, scaleTimeout, unlessAborted, UserError } from '#machinery';
import { type OutputOptions, printJson } from '#terminal';
import { describe, inspectCluster, summarize } from '../../../local';
import { readerOfDirectory } from '../options/reader';

const PROBLEMS_MS = scaleTimeout(10_000);

/** Prints the status of the cluster on the data directory. Fails if none is running. */
export async function status(options: OutputOptions & AdministratorOptions): Promise<void> {
  if (!isLocalCluster(options) || isServerDirectory(options.dataDir))
    return (await import('./server-status.js')).printClusterStatus(options);
  const directory = dataDirectory(options.dataDir);
  const isJson = options.output === 'json';
  const report = await ask(directory.socket, 'report');
  if (report !== undefined) return printReport(directory, report, isJson);
  if (isJson && existsSync(directory.clusterFile)) printJson(await inspectCluster(directory));
  await checkNotStopped(directory);
  const holder = await holderOf(directory);
  if (holder !== undefined) throw new UserError(`process ${holder.pid} holds ${directory.root} but does not respond`);
  throw new UserError(
    `no cluster is running on ${directory.root}; start it with: ${commandFor(directory, 'up --detach')}`,
  );
}

async function printReport(directory: DataDirectory, report: ClusterReport, isJson: boolean): Promise<void> {
  const causes = report.phase === 'ready' ? await readProblems(directory) : [];
  if (isJson) {
    const summary = summarize(directory, report);
    const isDegraded = causes.some(({ id }) => id !== 'component-writes-refused');
    // The report has the problems of the cluster's own process already.
    const others = causes.filter(({ id }) => id !== 'component-writes-refused' && id !== 'component-failing');
    const problems = [...(summary.problems ?? []), ...others.map((problem) => formatProblemLine(problem))];
    return printJson({ ...summary, ...(isDegraded && { status: 'degraded' }), problems, causes });
  }
  console.log(describe(report, Date.now(), causes));
  if (causes.length > 0) console.log(`\n${formatProblems(causes, { reader: readerOfDirectory(directory.root) })}`);
}

/** A gateway that does not respond is a problem too. */
async function readProblems({ root }: DataDirectory): Promise<readonly Problem[]> {
  const signal = AbortSignal.timeout(PROBLEMS_MS);
  try {
    const response = await asAdministrator({ dataDir: root }, (client) =>
      unlessAborted(signal, () => ignoring(client.raw({ method: 'GET', path: problemsPath }), 'NotFound')),
    );
    // A cluster that an older version has started has no such list.
    return (response as ClusterProblems | undefined)?.problems ?? [];
  } catch (error) {
    const evidence = quote('error', signal.aborted ? `timed out after ${PROBLEMS_MS / 1000} s` : errorMessage(error));
    return [createProblem('api-unavailable', componentRef('gateway'), {}, { evidence })];
  }
}
