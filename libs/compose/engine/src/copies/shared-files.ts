// A copy gets its own volumes, but the directories that it mounts are those of this machine.
import { existsSync, readdirSync, realpathSync } from 'node:fs';
import { basename, dirname, join, posix, relative, resolve } from 'node:path';
import { isWithin, type Project, ServiceContext, type ServicePlan, type Note } from '#compose';
import { type CopyRecord } from '../state/copy-host';
import { locateInWorktree } from './worktrees';

/** A database may have its files below the mount, as PostgreSQL has in `18/docker`. */
const DATABASE_DEPTH = 2;
/** Files that PostgreSQL, MySQL and MongoDB have in their data directories. */
const databaseFiles = ['PG_VERSION', 'ibdata1', 'WiredTiger'];

interface SharedFilesCheck {
  readonly project: Project;
  readonly copy: CopyRecord;
  /** By service: the `VOLUME`s of its image. */
  readonly imageVolumes: ReadonlyMap<string, readonly string[]>;
  /** Whether the copy is being created. Later commands repeat no warning. */
  readonly isNew: boolean;
  readonly note: Note;
}

/**
 * Names the writable directories that are not copied.
 * @throws ComposeError if the original has its data in one of them, because two database servers on one directory destroy it
 */
export function checkSharedFiles(
  services: readonly Pick<ServicePlan, 'name' | 'container' | 'workload'>[],
  { project, copy, imageVolumes, isNew, note }: SharedFilesCheck,
): void {
  const ownRoot = resolve(project.directory, relative(locateInWorktree(project.directory)?.path ?? '', ''));
  for (const { name, container, workload } of services) {
    const context = new ServiceContext({ project, note, target: { namespace: '', isManaged: true } }, name);
    const dataPaths = (imageVolumes.get(name) ?? []).map((path) => posix.resolve('/', path));
    for (const { name: volumeName, mountPath, readOnly } of container.volumeMounts ?? []) {
      const volume = workload.spec?.template.spec?.volumes?.find((one) => one.name === volumeName);
      const source = volume?.hostPath?.path ?? (volume?.nfs && `${volume.nfs.server}:${volume.nfs.path}`);
      if (source === undefined || readOnly === true || volume?.hostPath?.type === 'Socket') continue;
      const isShared = !copy.ownsDirectory || !isWithin(followLinks(source), followLinks(ownRoot));
      // Since PostgreSQL 18, the VOLUME is the parent of the directory that Compose files mount.
      const hasData = dataPaths.some((path) => [path, `${path}/data`].includes(mountPath));
      if (isShared && (hasData || mountsDatabase(project, name, source, mountPath)))
        throw context.error(
          'volumes',
          `the copy would write to the data of the original in ${source}; use a named volume, or a directory inside another worktree`,
        );
      if (isNew && isShared) context.note('volumes', `the copy shares the files in ${source} with the original`);
      else if (isNew && hasData)
        context.note('volumes', `${source} is not a volume, so it gets no data from the original`);
    }
  }
}

/** A symbolic link in the copy's worktree may lead to the original's files. The end of the path need not exist yet. */
function followLinks(path: string): string {
  if (existsSync(path)) return realpathSync(path);
  return dirname(path) === path ? path : join(followLinks(dirname(path)), basename(path));
}

function mountsDatabase({ services, directory }: Project, name: string, source: string, mountPath: string): boolean {
  const isInMount = (path: string): boolean => path === mountPath || path.startsWith(`${mountPath}/`);
  const { PGDATA: postgresData, ...variables } = services[name]?.environment ?? {};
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
