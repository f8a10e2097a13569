// Servers do not have the directories beside a Compose file, such as `./data`. This decides where their data is instead.
import { readdirSync } from 'node:fs';
import { basename, isAbsolute, relative, sep } from 'node:path';
import { directoryLabel } from '../labels';
import { isWithin } from '../load/files';
import { type Mount } from '../load/keys';
import { resolvePath } from '../load/shapes';
import { relativeSource } from '../load/values';
import { anonymousClaimName, claimNameOf } from './claims';
import { isDeployed, type ProjectContext, ServiceContext } from './context';
import { checkMountOptions } from './volume-drivers';

/** Whether a mount means files of the user's machine, unlike `/etc/localtime`. */
export function isProjectPath({ project, target }: Omit<ProjectContext, 'note'>, mount: Mount): boolean {
  if (!isDeployed(target) || mount.type !== 'bind' || mount['x-nestor']?.on_node) return false;
  return relativeSource in mount || isWithin(mount.source ?? '', project.directory);
}

/** Whether a mount gets a read-only copy of one file, even without `:ro`. */
export function isCopiedFile(context: ServiceContext, mount: Mount): boolean {
  return isProjectPath(context, mount) && contentAt(mount.source ?? '') === 'file' && !earlierPathOf(context, mount);
}

/** Turns writable directories without files into named volumes. Paths that an older version has mounted stay on the node. */
export function withDirectoryVolumes(parent: ProjectContext): ProjectContext {
  const { project, target } = parent;
  if (!isDeployed(target)) return parent;
  const [services, volumes] = [{ ...project.services }, { ...project.volumes }];
  const mountsOf = (name: string) => (project.services[name]?.volumes ?? []).map((one) => asBindMount(parent, one));
  const keyOf = (path: string): string => anonymousClaimName(posixRelative(project.directory, path));
  const binds = Object.keys(services).flatMap((name) => mountsOf(name).filter((one) => isProjectPath(parent, one)));
  // A directory shares the volume of its outermost parent, unless it already has a claim.
  const claimed = binds.filter(({ source = '' }) => target.claims?.has(claimNameOf(project, keyOf(source))));
  const empty = binds.filter(({ source = '', read_only }) => !read_only && contentAt(source) === 'nothing');
  const sorted = (mounts: Mount[]): string[] => mounts.map(({ source = '' }) => source).sort();
  const roots = [...sorted(claimed).reverse(), ...sorted(empty)];

  const place = (context: ServiceContext, mount: Mount): Mount => {
    if (!isProjectPath(parent, mount)) return mount;
    const { source = '' } = mount;
    const earlier = earlierPathOf(context, mount);
    if (earlier !== undefined) {
      const copy = `nestor compose run --rm -v NAME:/new ${context.name} cp -a ${mount.target}/. /new`;
      const advice = `to move it, declare a volume NAME, stop the service, run "${copy}" with the same --context and --namespace, and mount NAME instead`;
      context.note('volumes', `${earlier} stays on the node, where no backup or other node has it; ${advice}`, mount);
      return { ...mount, source: earlier, 'x-nestor': { on_node: true } };
    }
    const root = roots.find((one) => isWithin(source, one));
    if (root === undefined || contentAt(source) === 'file') return mount;
    const key = keyOf(root);
    const labels = { ...volumes[key]?.labels, [directoryLabel]: 'true' };
    volumes[key] = { name: `${project.name}_${key}`, external: false, ...volumes[key], labels };
    if (!target.claims?.has(claimNameOf(project, key)))
      context.note('volumes', `the cluster keeps the data of ${root} in the volume ${key}, which starts empty`, mount);
    const subpath = posixRelative(root, resolvePath(mount.volume?.subpath ?? '.', source)) || undefined;
    return { ...mount, type: 'volume', source: key, volume: { nocopy: true, subpath } };
  };
  for (const name of Object.keys(services)) {
    const context = new ServiceContext(project.selected.includes(name) ? parent : { ...parent, note() {} }, name);
    services[name] = { ...context.service, volumes: mountsOf(name).map((mount) => place(context, mount)) };
  }
  return { ...parent, project: { ...project, services, volumes } };
}

/** A volume with `o: bind` in its `driver_opts` is a bind mount. */
function asBindMount(parent: ProjectContext, mount: Mount): Mount {
  const { project } = parent;
  const volume = project.volumes[mount.source ?? ''];
  const { driver = 'local', driver_opts: { device, o = '' } = {} } = volume ?? {};
  if (mount.type !== 'volume' || driver !== 'local' || !device || !/\br?bind\b/.test(o)) return mount;
  if (volume !== undefined) checkMountOptions(parent, mount.source ?? '', volume);
  const source = resolvePath(device, project.directory);
  const readOnly = o.split(',').includes('ro') && { read_only: true };
  return {
    ...mount,
    ...readOnly,
    type: 'bind',
    bind: {},
    source,
    ...(!isAbsolute(device) && { [relativeSource]: true }),
  };
}

function earlierPathOf({ project, target, objectName }: ServiceContext, mount: Mount): string | undefined {
  const { source = '' } = mount;
  const own = target.nodePaths?.[`${objectName}:${mount.target}`];
  // A colleague has the same project in another directory.
  if (own === source || (own && !target.local && basename(own) === basename(source))) return own;
  const content = contentAt(source);
  if (!target.local && (content === 'file' || (content === 'directory' && mount.read_only))) return undefined;
  const contains = (path: string) => path === source || (isWithin(path, project.directory) && isWithin(source, path));
  return Object.values(target.nodePaths ?? {}).some(contains) ? source : undefined;
}

/** Git's placeholders count as nothing. A directory that cannot be read, as databases leave them, counts as having files. */
function contentAt(path: string): 'nothing' | 'file' | 'directory' {
  try {
    return readdirSync(path).every((name) => /^\.(gitkeep|gitignore|keep)$/.test(name)) ? 'nothing' : 'directory';
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return 'nothing';
    return code === 'ENOTDIR' ? 'file' : 'directory';
  }
}

function posixRelative(from: string, to: string): string {
  return relative(from, to).replaceAll(sep, '/');
}
