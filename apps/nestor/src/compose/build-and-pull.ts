import { imageOf, loadProject, type Project } from '#compose';
import { buildProject, type Cluster, pullProject, recordCopy } from '#compose/engine';
import { type OutputOptions, printJson, reserveStandardOutput } from '#terminal';
import {
  type ClusterOptions,
  findLocalCluster,
  reporterFor,
  selectNamespace,
  selectProject,
  notePrinter,
  withCluster,
  withProjectErrors,
} from '../../../compose';

interface Options extends ClusterOptions, OutputOptions {
  readonly quiet?: boolean;
  readonly withDependencies?: boolean;
  readonly includeDeps?: boolean;
}

export function build(
  named: readonly string[],
  options: Options & { buildArg?: string[]; cache: boolean; pull?: boolean; ssh?: string },
): Promise<void> {
  const flags = [...(options.buildArg ?? []).map((argument) => `--build-arg=${argument}`)];
  if (!options.cache) flags.push('--no-cache');
  if (options.pull) flags.push('--pull');
  if (options.quiet) flags.push('--quiet');
  if (options.ssh) flags.push(`--ssh=${options.ssh}`);
  const reporter = reporterFor(notePrinter(), options);
  return withServices(named, options, (project, cluster, namespace) =>
    buildProject(project, flags, { cluster, reporter, namespace }),
  );
}

export function pull(named: readonly string[], options: Options & Parameters<typeof pullProject>[2]): Promise<void> {
  return withServices(named, options, (project, { local }) => pullProject(project, local, options));
}

/** The cluster on this machine need not be running. */
function withServices(
  named: readonly string[],
  options: Options,
  use: (project: Project, cluster: Partial<Cluster>, namespace: string) => Promise<void>,
): Promise<void> {
  if (options.output === 'json') reserveStandardOutput();
  if (options.quiet === true) console.log = () => undefined;
  return withProjectErrors(async () => {
    const selection = await selectProject(options, { starts: true });
    const all = loadProject(selection.source, named);
    const project =
      named.length === 0 || options.withDependencies || options.includeDeps ? all : { ...all, selected: named };
    const namespace = selectNamespace(project.name, selection, options);
    const local = await findLocalCluster(options);
    if (selection.copy && local?.copies) await recordCopy(local.copies, selection.copy, project, selection.source);
    if (local !== undefined) await use(project, { local }, namespace);
    else await withCluster(options, (cluster) => use(project, cluster, namespace));
    const describe = (name: string) => ({
      service: name,
      image: imageOf({ project, name, service: project.services[name] ?? {} }),
    });
    if (options.output === 'json') printJson(project.selected.map(describe));
  });
}
