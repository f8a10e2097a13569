// Decides whether a command means a project or one of its copies.
import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { ComposeError, locateDirectory, locateFiles, objectName, projectNameOf, type ProjectOptions } from '#compose';
import { UserError } from '#machinery';
import { type CopyRecord, namespaceOfCopy, type WorktreePlace } from '../state/copy-host';
import { type ProjectObjects } from '../state/project-objects';
import {
  findDirectoryAbove,
  findMovedDirectory,
  identifyDirectory,
  isInPlace,
  type WorkingDirectory,
} from '../state/working-directory';
import { findRoot, findWorktrees, locateInWorktree, resolvePlace } from '../state/worktrees';

const MAX_NAMESPACE_LENGTH = 63;

export interface CopyFlags {
  /** False with `--no-copy`. */
  readonly copy?: string | false;
  readonly namespace?: string;
}

/** The name that the project has in one worktree. */
interface Candidate {
  readonly project: string;
  readonly isMainWorktree: boolean;
}

/**
 * The copy that the flags name, or that owns the project's directory. Undefined if there is no record of it.
 * @throws UserError if several copies own the directory
 */
export function findCopy(
  records: readonly CopyRecord[],
  given: ProjectOptions,
  { copy, namespace }: CopyFlags,
): CopyRecord | undefined {
  const inNamespace = records.find((one) => namespaceOfCopy(one) === namespace && one.name === (copy || one.name));
  if (inNamespace !== undefined) return inNamespace;
  const possible = records
    .filter((one) => (copy === undefined ? one.ownsDirectory : one.name === copy))
    .filter((one) => one.originalNamespace === (namespace ?? one.originalNamespace));
  if (possible.length === 0) return undefined;
  const source = { ...given, note: () => undefined };
  const directory = findDirectory(source);
  const here = possible.filter(
    (one) => directory !== undefined && belongsTo(one, directory) && one.projectNames.includes(projectNameOf(source)),
  );
  if (here.length > 1)
    throw new UserError(
      `${directory} has the copies ${here.map(({ name }) => name).join(' and ')}; select one with --copy NAME, or the original with --no-copy`,
    );
  if (here.length > 0 || copy === undefined) return here[0];
  const projects = listCandidates(source).map(({ project }) => project);
  return possible.find(
    (one) => projects.includes(one.project) && one.originalNamespace === (namespace ?? objectName(one.project)),
  );
}

/** The copies that commands in the project's directory would mean without a flag. */
export function listOwningCopies(
  records: readonly CopyRecord[],
  source: ProjectOptions,
  { namespace }: CopyFlags,
): CopyRecord[] {
  return records.filter((one) => findCopy([one], source, { namespace }) !== undefined);
}

/**
 * What `--no-copy` means in the directory of a copy, which may give the project another name than the original has.
 * Undefined in other directories, and if the command names a project itself.
 */
export function findOriginal(
  records: readonly CopyRecord[],
  source: ProjectOptions,
  flags: CopyFlags,
): { source: ProjectOptions; namespace: string } | undefined {
  const [copy] =
    flags.copy === false && source.projectName === undefined ? listOwningCopies(records, source, flags) : [];
  if (copy === undefined) return undefined;
  // A name without files would select all that the project has, also the services and volumes of other files.
  const files = locateFiles({ ...source, note: () => undefined });
  return { source: { ...source, projectName: copy.project, files }, namespace: copy.originalNamespace };
}

/** Whether the directory is the copy's, or another one in its worktree, which may have further files of the project. */
export function belongsTo({ directory: own, worktree }: CopyRecord, directory: string): boolean {
  const isSameWorktree = worktree !== undefined && worktree.gitDirectory === locateInWorktree(directory)?.gitDirectory;
  return own === directory || isSameWorktree;
}

/**
 * The record for a copy that has none yet. Its original is the project as this or another worktree has started it.
 * @param open the objects of a project. Absent for commands that start nothing, which need not know where the original runs from
 */
export async function describeNewCopy(
  given: ProjectOptions,
  { copy: name, namespace }: { readonly copy: string; readonly namespace?: string },
  open?: (project: string, namespace: string, files: readonly string[]) => ProjectObjects,
): Promise<CopyRecord> {
  const source = { ...given, note: () => undefined };
  const candidates = listCandidates(source);
  const started =
    open && (await findStarted(candidates, (one) => open(one, namespace ?? objectName(one), locateFiles(source))));
  const main = candidates.find(({ isMainWorktree }) => isMainWorktree);
  const project = started?.project ?? main?.project ?? projectNameOf(source);
  const originalNamespace = namespace ?? objectName(project);
  const room = MAX_NAMESPACE_LENGTH - namespaceOfCopy({ originalNamespace, name: '' }).length;
  if (name.length > room) throw new UserError(`a copy of ${project} can have a name of at most ${room} characters`);
  const directory = findDirectory(source);
  const derivedName = directory && projectNameOf({ ...source, projectName: undefined });
  return {
    name,
    project,
    originalNamespace,
    directory: directory ?? '',
    worktree: directory === undefined ? undefined : locateInWorktree(directory),
    projectNames: [...new Set([project, projectNameOf(source), derivedName ?? project])],
    // If this worktree has replaced the main worktree's services, it has done so by mistake.
    ownsDirectory: started?.isFromHere !== true || project === main?.project,
    images: [],
  };
}

/**
 * The record with its present directory, if that has moved. Commands there would otherwise mean the original, and `prune` would delete the copy.
 * @param cwd the real path of the shell's directory. From inside, a directory is found after a move of any distance
 */
export function followWorktree(copy: CopyRecord, cwd: string): CopyRecord {
  const recorded = { path: copy.directory, id: copy.directoryId };
  if (isInPlace(recorded)) return copy;
  const directory =
    findDirectoryAbove(cwd, recorded.id) ??
    findMovedDirectory(recorded) ??
    (copy.worktree && (resolvePlace(copy.worktree) ?? findInWorktreeOf(cwd, copy.worktree)));
  if (directory === undefined) return copy;
  const name = unlessInvalid(() => projectNameOf({ cwd: directory, env: {}, note: () => undefined }));
  return { ...copy, directory, projectNames: [...new Set([...copy.projectNames, name ?? copy.project])] };
}

/** After `mv`, git no longer knows where a worktree is, but the worktree still names its repository. */
function findInWorktreeOf(cwd: string, { gitDirectory, path }: WorktreePlace): string | undefined {
  const root = locateInWorktree(cwd)?.gitDirectory === gitDirectory ? findRoot(cwd) : undefined;
  return root !== undefined && existsSync(join(root, path)) ? join(root, path) : undefined;
}

async function findStarted(
  candidates: readonly Candidate[],
  open: (project: string) => ProjectObjects,
): Promise<{ project: string; isFromHere: boolean } | undefined> {
  for (const project of new Set(candidates.map((one) => one.project))) {
    const objects = open(project);
    const owned = await objects.owned();
    if (owned.length > 0) return { project, isFromHere: owned.some((one) => objects.sharesFileWith(one)) };
  }
  return undefined;
}

/** The project's name here, and then in the other worktrees. Without a top-level `name`, it is that of each directory. */
function listCandidates(source: ProjectOptions): Candidate[] {
  const own = { project: projectNameOf(source), isMainWorktree: false };
  if (findDirectory(source) === undefined) return [own];
  const directory = locateDirectory(source);
  const others = (findWorktrees(directory)?.others ?? []).flatMap((worktree) => {
    const files = locateFiles(source)
      .map((file) => worktree.translate(file))
      .filter((file) => existsSync(file));
    const there = { ...source, files, projectDirectory: worktree.translate(directory) };
    const project = files.length === 0 ? undefined : unlessInvalid(() => projectNameOf(there));
    return project === undefined ? [] : [{ project, isMainWorktree: worktree.isMain }];
  });
  return [own, ...others];
}

/** Where the command runs. `--no-copy` says that it means the original, whichever directory has created that. */
export function describeWorkingDirectory(source: ProjectOptions, { copy }: CopyFlags): WorkingDirectory {
  const directory = findDirectory({ ...source, note: () => undefined });
  const identity = identifyDirectory(directory ?? realpathSync(source.cwd));
  return { ...identity, hasFiles: directory !== undefined, mayTakeOver: copy === false };
}

/** The real path of the project's directory. Undefined if the command has only a project's name, and no files. */
export function findDirectory(source: ProjectOptions): string | undefined {
  const directory = unlessInvalid(() => locateDirectory(source));
  return directory !== undefined && existsSync(directory) ? realpathSync(directory) : undefined;
}

/** A command that needs these files reports their mistakes when it reads them. */
function unlessInvalid<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof ComposeError) return undefined;
    throw error;
  }
}
