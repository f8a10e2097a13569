// A copy gets its own volumes, but the directories that it mounts are those of this machine.
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join, posix, relative, resolve } from 'node:path';
import { type Volume } from '#api';
import {
  ComposeError,
  isWithin,
  positionOf,
  type Project,
  type Service,
  ServiceContext,
  type ServicePlan,
  type Note,
} from '#compose';
import { type DeepReadonly } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { type CopyRecord } from '../state/copy-host';
import { asJob, hasPods, type LiveObject } from '../state/project-objects';
import { locateInWorktree } from '../state/worktrees';

/** A database may have its files below the mount, as PostgreSQL has in `18/docker`. */
const DATABASE_DEPTH = 2;
/** Files that PostgreSQL, MySQL and MongoDB have in their data directories. */
const databaseFiles = ['PG_VERSION', 'ibdata1', 'WiredTiger'];

interface SharedFilesCheck {
  readonly project: Project;
  readonly copy: CopyRecord;
  /** By service: the `VOLUME`s of its image. */
  readonly imageVolumes: ReadonlyMap<string, readonly string[]>;
  /** Whether the copy is being created. Later commands repeat no note. */
  readonly isNew: boolean;
  readonly note: Note;
}

/**
 * The writable paths that the copy would share with its original. A path that the copy already writes to was accepted before.
 * A `pre_start` hook that has run leaves no container, so its paths count each time.
 */
export function findSharedFiles(project: Project, copy: CopyRecord, owned: readonly LiveObject[]): Risk[] {
  const accepted = owned.filter(hasPods).flatMap(listWritableSources);
  const risks = project.selected.flatMap((service) =>
    listMounts(project.services[service]).flatMap(({ mount, environment }) => {
      const source = mount.read_only === true ? undefined : findSource(project, mount);
      if (source === undefined || !isShared(project, copy, source) || accepted.includes(source)) return [];
      // No flag allows a shared database, so it must not be offered as a risk.
      if (mountsDatabase(project, environment, source, mount.target)) throw refuseDatabase(project, service, source);
      return {
        name: nameRisk('shared-files', `${service}${mount.target}`),
        harm: `${service} of the copy could change the original's files in ${source}`,
        safeWay: 'Mount them read-only, use a named volume, or start the copy in another worktree with a relative path',
      };
    }),
  );
  return [...new Map(risks.map((risk) => [`${risk.name} ${risk.harm}`, risk])).values()];
}

/** The mounts of a service and of its `pre_start` hooks, each with the variables of its container. */
function listMounts(service: Service = {}) {
  return [service, ...(service.pre_start ?? [])].flatMap(({ volumes = [], environment }) =>
    volumes.map((mount) => ({ mount, environment: { ...service.environment, ...environment } })),
  );
}

/** A path of this machine, or an NFS export. Undefined for other mounts, and for sockets and devices, which hold no files. */
function findSource(
  project: Project,
  { type, source = '' }: NonNullable<Service['volumes']>[number],
): string | undefined {
  const { type: fileSystem, device, o = '' } = (type === 'volume' && project.volumes[source]?.driver_opts) || {};
  const options = o.split(',');
  if (options.includes('ro')) return undefined;
  if (device && fileSystem?.startsWith('nfs')) {
    const server = options.find((option) => option.startsWith('addr='))?.slice('addr='.length);
    return server === undefined ? device : `${server}:${device.slice(device.indexOf(':/') + 1)}`;
  }
  const boundDevice = options.some((option) => /^r?bind$/.test(option)) ? device : undefined;
  const path =
    type === 'bind' ? source : boundDevice && resolve(project.directory, boundDevice.replace(/^~(?=\/|$)/, homedir));
  if (!path || path.endsWith('.sock')) return undefined;
  const stats = existsSync(path) ? statSync(path) : undefined;
  return stats === undefined || stats.isDirectory() || stats.isFile() ? path : undefined;
}

function listWritableSources(workload: LiveObject): string[] {
  const { containers = [], initContainers = [], volumes = [] } = asJob(workload).spec?.template.spec ?? {};
  const mounts = [...initContainers, ...containers].flatMap(({ volumeMounts = [] }) => volumeMounts);
  return volumes
    .filter(({ name }) => mounts.some((mount) => mount.name === name && mount.readOnly !== true))
    .flatMap((volume) => describeSource(volume) ?? []);
}

function describeSource({ hostPath, nfs }: DeepReadonly<Partial<Volume>> = {}): string | undefined {
  return hostPath?.path ?? (nfs && `${nfs.server}:${nfs.path}`);
}

function isShared({ directory }: Project, copy: CopyRecord, source: string): boolean {
  if (!copy.ownsDirectory || !isAbsolute(source)) return true;
  return !isWithin(followLinks(source), followLinks(findOwnRoot(directory)));
}

/** Relative paths may lead anywhere in the copy's worktree. Outside git, only the project's directory is known to be the copy's. */
function findOwnRoot(directory: string): string {
  return resolve(directory, relative(locateInWorktree(directory)?.path ?? '', ''));
}

function refuseDatabase({ services }: Project, service: string, source: string): ComposeError {
  return new ComposeError(
    positionOf(services[service], 'volumes'),
    `services.${service}.volumes: the copy would write to the data of the original in ${source}; use a named volume, or a directory inside another worktree`,
  );
}

/** @throws ComposeError if the copy would share the data directory of a database, which two servers would destroy */
export function checkSharedFiles(
  services: readonly Pick<ServicePlan, 'name' | 'container' | 'workload'>[],
  { project, copy, imageVolumes, isNew, note }: SharedFilesCheck,
): void {
  for (const { name, container, workload } of services) {
    const context = new ServiceContext({ project, note, target: { namespace: '', isManaged: true } }, name);
    const { environment } = project.services[name] ?? {};
    const dataPaths = (imageVolumes.get(name) ?? []).map((path) => posix.resolve('/', path));
    for (const { name: volumeName, mountPath, readOnly } of container.volumeMounts ?? []) {
      const volume = workload.spec?.template.spec?.volumes?.find((one) => one.name === volumeName);
      const source = describeSource(volume);
      if (source === undefined || readOnly === true || volume?.hostPath?.type === 'Socket') continue;
      // Since PostgreSQL 18, the VOLUME is the parent of the directory that Compose files mount.
      const hasData = dataPaths.some((path) => [path, `${path}/data`].includes(mountPath));
      if (isShared(project, copy, source) && (hasData || mountsDatabase(project, environment, source, mountPath)))
        throw refuseDatabase(project, name, source);
      if (isNew && hasData) context.note('volumes', `${source} is not a volume, so it gets no data from the original`);
    }
  }
}

/** A symbolic link in the copy's worktree may lead to the original's files. The end of the path need not exist yet. */
function followLinks(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  return dirname(path) === path ? path : join(followLinks(dirname(path)), basename(path));
}

function mountsDatabase(
  { directory }: Project,
  environment: Service['environment'],
  source: string,
  mountPath: string,
): boolean {
  const isInMount = (path: string): boolean => path === mountPath || path.startsWith(`${mountPath}/`);
  const { PGDATA: postgresData, ...variables } = environment ?? {};
  if (postgresData && isInMount(postgresData)) return true;
  const namedPaths = Object.values(variables).flatMap((value) =>
    value && isInMount(value) ? [join(source, posix.relative(mountPath, value))] : [],
  );
  // Subdirectories of the project's own directory are not searched, because a database there may belong to another service.
  return [source, ...namedPaths].some((path) => holdsDatabase(path, isWithin(directory, path) ? 0 : DATABASE_DEPTH));
}

/** A database server often makes its directory unreadable for the user. */
function holdsDatabase(directory: string, depth: number): boolean {
  try {
    return readdirSync(directory, { withFileTypes: true }).some((entry) =>
      entry.isDirectory()
        ? depth > 0 && holdsDatabase(join(directory, entry.name), depth - 1)
        : databaseFiles.includes(entry.name),
    );
  } catch (error) {
    const { code = '' } = error as NodeJS.ErrnoException;
    if (!['EACCES', 'ENOENT', 'ENOTDIR'].includes(code)) throw error;
    return code === 'EACCES';
  }
}
