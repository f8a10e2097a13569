import { dataDirectory, hasNamespace } from '#cluster';
import { buildOf, loadProject, type Project, ServiceContext } from '#compose';
import { UserError } from '#machinery';
import { ChildExit } from '#terminal';
import { pullImages } from '../image/image';
import { buildImages } from './build-images';
import { type Cluster, type ClusterOptions, withCluster } from './cluster';
import { namespaceOf, projectOptionsOf, warningPrinter, withProjectErrors } from './options';

interface Options extends ClusterOptions {
  readonly quiet?: boolean;
  readonly withDependencies?: boolean;
  readonly includeDeps?: boolean;
}

/** Builds the images and brings them to the cluster. Replaces no service. */
export function build(
  named: readonly string[],
  options: Options & { buildArg?: string[]; cache: boolean; pull?: boolean; ssh?: string },
): Promise<void> {
  const flags = [
    ...(options.buildArg ?? []).map((argument) => `--build-arg=${argument}`),
    ...[
      !options.cache && '--no-cache',
      options.pull && '--pull',
      options.quiet && '--quiet',
      options.ssh && `--ssh=${options.ssh}`,
    ].flatMap((flag) => flag || []),
  ];
  return withServices(named, options, async (project, cluster) => {
    const [warn, namespace] = [warningPrinter(), namespaceOf(project.name, options)];
    const services = project.selected.flatMap((name) => {
      const plan = buildOf(new ServiceContext({ project, warn, target: { namespace, isManaged: true } }, name));
      return plan === undefined ? [] : [{ name, build: { ...plan, flags: [...plan.flags, ...flags] } }];
    });
    if (services.length === 0) return warn(undefined, 'no service has the key build');
    await buildImages(services, { cluster, namespace, warn, isForced: true, runningIds: new Set() });
  });
}

/** Tries every image before it fails. As in Docker, an image that can be built need not be in a registry. */
export function pull(
  named: readonly string[],
  options: Options & { ignoreBuildable?: boolean; ignorePullFailures?: boolean },
): Promise<void> {
  return withServices(named, options, async (project, { directory }) => {
    if (directory === undefined)
      throw new UserError('the nodes of this cluster pull by themselves; use nestor compose up --pull always');
    const services = project.selected
      .flatMap((name) => project.services[name] ?? [])
      .filter((one) => !['never', 'build'].includes(one.pull_policy ?? '') && !(one.build && options.ignoreBuildable));
    const failed: string[] = [];
    for (const image of new Set(services.flatMap((service) => service.image || []))) {
      try {
        if (hasNamespace(directory)) {
          const { runCommandInNamespace } = await import('../../../local/index.js');
          await runCommandInNamespace(directory, ['image', 'pull', '--data-dir', directory.root, '--', image]);
        } else
          await pullImages([image], {
            dataDir: directory.root,
            passwordStdin: false,
            plainHttp: false,
            skipTlsVerify: false,
          });
      } catch (error) {
        if (error instanceof UserError) console.error(`${image}: ${error.message}`);
        else if (!(error instanceof ChildExit)) throw error;
        if (!services.some((service) => service.image === image && service.build)) failed.push(image);
      }
    }
    if (failed.length > 0 && options.ignorePullFailures !== true)
      throw new UserError(`cannot pull ${failed.join(', ')}`);
  });
}

/** The cluster on this machine need not be running. */
function withServices(
  named: readonly string[],
  options: Options,
  use: (project: Project, cluster: Partial<Cluster>) => Promise<void>,
): Promise<void> {
  if (options.quiet === true) console.log = () => undefined;
  return withProjectErrors(() => {
    const all = loadProject(projectOptionsOf(options, warningPrinter()), named);
    const project =
      named.length === 0 || options.withDependencies || options.includeDeps ? all : { ...all, selected: named };
    if ((options.context ?? options.kubeconfig) === undefined)
      return use(project, { directory: dataDirectory(options.dataDir) });
    return withCluster(options, (cluster) => use(project, cluster));
  });
}
