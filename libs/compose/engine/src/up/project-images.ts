import { buildOf, type Project, ServiceContext } from '#compose';
import { UserError } from '#machinery';
import { type Cluster, type LocalCluster, type Reporter } from '../state/session';
import { buildImages } from './build-images';

/** Builds the images and brings them to the cluster, which may be a stopped local one. Replaces no service. */
export async function buildProject(
  project: Project,
  flags: readonly string[],
  { cluster, namespace, reporter }: { cluster: Partial<Cluster>; namespace: string; reporter: Reporter },
): Promise<void> {
  const { note } = reporter;
  const services = project.selected.flatMap((name) => {
    const plan = buildOf(new ServiceContext({ project, note, target: { namespace, isManaged: true } }, name));
    return plan === undefined ? [] : [{ name, build: { ...plan, flags: [...plan.flags, ...flags] } }];
  });
  if (services.length === 0) return note(undefined, 'no service has the key build');
  await buildImages(services, { cluster, namespace, reporter, isForced: true, runningIds: new Set() });
}

/** Tries every image before it fails. As in Docker, an image that can be built need not be in a registry. */
export async function pullProject(
  project: Project,
  local: LocalCluster | undefined,
  options: { readonly ignoreBuildable?: boolean; readonly ignorePullFailures?: boolean },
): Promise<void> {
  if (local === undefined)
    throw new UserError('the nodes of this cluster pull by themselves; use nestor compose up --pull always');
  const services = project.selected
    .flatMap((name) => project.services[name] ?? [])
    .filter((one) => !['never', 'build'].includes(one.pull_policy ?? '') && !(one.build && options.ignoreBuildable));
  const failed: string[] = [];
  for (const image of new Set(services.flatMap((service) => service.image || []))) {
    const isBuildable = services.some((service) => service.image === image && service.build);
    if (!(await local.pullImage(image)) && !isBuildable) failed.push(image);
  }
  if (failed.length > 0 && options.ignorePullFailures !== true) throw new UserError(`cannot pull ${failed.join(', ')}`);
}
