import { dataDirectory } from '#cluster';
import { loadProject, type Project } from '#compose';
import { buildProject, type Cluster, pullProject } from '#compose/engine';
import { localCluster, reporterFor, withCluster } from './cluster';
import { type ClusterOptions, namespaceOf, projectOptionsOf, warningPrinter, withProjectErrors } from './options';

interface Options extends ClusterOptions {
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
  const reporter = reporterFor(warningPrinter(), options);
  return withServices(named, options, (project, cluster) =>
    buildProject(project, flags, { cluster, reporter, namespace: namespaceOf(project.name, options) }),
  );
}

export function pull(named: readonly string[], options: Options & Parameters<typeof pullProject>[2]): Promise<void> {
  return withServices(named, options, (project, { local }) => pullProject(project, local, options));
}

/** The cluster on this machine need not be running. */
function withServices(
  named: readonly string[],
  options: Options,
  use: (project: Project, cluster: Partial<Cluster>) => Promise<void>,
): Promise<void> {
  if (options.quiet === true) console.log = () => undefined;
  return withProjectErrors(() => {
    const all = loadProject(projectOptionsOf(options), named);
    const project =
      named.length === 0 || options.withDependencies || options.includeDeps ? all : { ...all, selected: named };
    if ((options.context ?? options.kubeconfig) === undefined)
      return use(project, { local: localCluster(dataDirectory(options.dataDir)) });
    return withCluster(options, (cluster) => use(project, cluster));
  });
}
