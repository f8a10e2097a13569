// The tar archives of `cp` and `watch`.
import { createWriteStream, lstatSync, readdirSync, readlinkSync } from 'node:fs';
import { link, lutimes, mkdir, open, rm, symlink } from 'node:fs/promises';
import { dirname, join, posix, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { encodeHeader, endOfArchive, paddingAfter, readTar } from '#images/tar';
import { UserError } from '#machinery';
import { type Reporter } from '../state/session';

/** A path in the archive, and the path on this machine. */
export type FileMapping = readonly [name: string, file: string];

export interface Owner {
  readonly uid: number;
  readonly gid: number;
}

export function* walkTree(name: string, file: string): Generator<FileMapping> {
  if (name !== '.') yield [name, file];
  if (lstatSync(file).isDirectory())
    for (const child of readdirSync(file)) yield* walkTree(posix.join(name, child), join(file, child));
}

/** Leaves out special files, and files that have gone. A directory stands only for itself. */
export async function* packFiles(
  files: Iterable<FileMapping>,
  owner?: Owner | 'as on this machine',
): AsyncGenerator<Buffer> {
  for (const [name, file] of files) {
    const stats = lstatSync(file, { throwIfNoEntry: false });
    if (stats === undefined) continue;
    const { uid, gid, size } = stats;
    const header = {
      path: Buffer.from(name).toString('latin1'),
      mode: stats.mode & 0o777,
      mtime: Math.floor(stats.mtimeMs / 1000),
      ...(owner === 'as on this machine' ? { uid, gid } : owner),
    };
    if (stats.isDirectory()) yield encodeHeader({ ...header, type: 'directory' });
    if (stats.isSymbolicLink())
      yield encodeHeader({ ...header, type: 'symlink', linkPath: readlinkSync(file, 'latin1') });
    if (!stats.isFile()) continue;
    const content = size === 0 ? undefined : (await open(file)).createReadStream({ end: size - 1 });
    yield encodeHeader({ ...header, type: 'file', size });
    yield* content ?? [];
    if ((content?.bytesRead ?? 0) !== size) throw new UserError(`${file} has changed while it was read`);
    yield paddingAfter(size);
  }
  yield endOfArchive;
}

/** Writes the archive's entry `root`, and what is below it, to `destination`. No entry can write elsewhere, also not through a link. */
export async function unpackFiles(
  archive: AsyncIterable<Buffer>,
  root: string,
  destination: string,
  reporter: Pick<Reporter, 'escape' | 'sayProblem'>,
): Promise<void> {
  const directories = new Set<string>();
  const locate = (bytes: string): string => {
    const name = Buffer.from(bytes, 'latin1').toString();
    const file = join(destination, posix.relative(posix.join('/', root), posix.join('/', name)));
    if (file === destination || (file.startsWith(join(destination, sep)) && directories.has(dirname(file))))
      return file;
    throw new UserError(`the container has sent ${reporter.escape(name)}, which is outside the copied directory`);
  };
  for await (const { header, content } of readTar(archive)) {
    const { type, linkPath, mtime } = header;
    const [file, mode] = [locate(header.path), header.mode & 0o777];
    if (type === 'directory') {
      if (lstatSync(file, { throwIfNoEntry: false })?.isDirectory() !== true) await mkdir(file, mode | 0o700);
      directories.add(file);
    } else if (['file', 'symlink', 'hardlink'].includes(type)) {
      await rm(file, { force: true });
      if (type === 'file') await pipeline(content, createWriteStream(file, { flags: 'wx', mode }));
      else await (type === 'symlink' ? symlink(Buffer.from(linkPath, 'latin1'), file) : link(locate(linkPath), file));
      await lutimes(file, mtime, mtime);
    } else reporter.sayProblem(`Note: ${reporter.escape(file)} is left out, because it is a special file`);
  }
}
