import { spawnSync } from 'node:child_process';
import fs, { type BigIntStats, constants } from 'node:fs';
import { promisify } from 'node:util';
import { errorMessage } from '#machinery';
import { type Extent, maxExtents } from '../tar/sparse';
import { maxMetadataBytes } from '../tar/tar-reader';
import { encodeHeader, paddingAfter, type WrittenHeader } from '../tar/tar-writer';
import { maxPathLength } from './layer-tree';
import { getXattrs, type XattrsByPath } from './xattrs';

const read = promisify(fs.read);
const chunkBytes = 1 << 20;
/** Looking for holes starts a process, so smaller ones are stored as zeros. */
const minHoleBytes = 256 * 1024;
/** How much of a file's holes may be stored as zeros, if it has more of them than an archive can describe. */
const maxFilledBytes = 64 * 2 ** 30;

/** Each character of a path is a byte (latin1). */
export interface PackListener {
  /** A device is left out. Whiteouts of overlayfs are packed. */
  readonly onDevice?: (path: string) => void;
  /** A file or directory cannot be read, or could not be unpacked. It is left out or incomplete. Absent: packing fails. */
  readonly onFailure?: (path: string, reason: string) => void;
}

interface OpenDirectory {
  readonly fd: number;
  readonly file: Buffer;
  readonly path: string;
  /** The names that are not packed yet, the next one last. */
  readonly names: string[];
}

/**
 * Yields the tar entries of a directory and everything in it, with owners, modes, times, links, holes and extended attributes.
 * Sockets are left out, since they are useless without their process. Reads metadata synchronously, which is several times faster.
 *
 * Others may change the tree meanwhile: what disappears is left out, and a file that shrinks is filled with zeros. On Linux, a
 * directory that is replaced by a symbolic link does not lead out of the tree.
 *
 * @param name the path of the directory in the archive
 */
export async function* packTree(directory: string, name: string, listener: PackListener = {}): AsyncGenerator<Buffer> {
  yield* new TreePacker(name, listener).pack(fs.realpathSync(directory));
}

class TreePacker {
  /** The first path of each file that has several, by device and inode. */
  private readonly linked = new Map<string, string>();
  /** The parents of the next entry. With recursion, each chunk would pass through a generator for each of them. */
  private readonly parents: OpenDirectory[] = [];
  private xattrs: XattrsByPath = new Map();

  constructor(
    private readonly name: string,
    private readonly listener: PackListener,
  ) {}

  async *pack(root: string): AsyncGenerator<Buffer> {
    const { parents, name } = this;
    await getXattrs(root).then(
      (xattrs) => (this.xattrs = xattrs),
      (error: unknown) => this.fail(name, `the extended attributes are left out: ${errorMessage(error)}`),
    );
    try {
      yield* this.packEntry(Buffer.from(root), name);
      for (let parent; (parent = parents.at(-1)) !== undefined;) {
        const child = parent.names.pop();
        if (child === undefined) {
          parents.pop();
          fs.closeSync(parent.fd);
          continue;
        }
        const path = `${parent.path}/${child}`;
        try {
          yield* this.packEntry(Buffer.concat([parent.file, Buffer.from(`/${child}`, 'latin1')]), path);
        } catch (error) {
          this.fail(path, errorMessage(error));
        }
      }
    } finally {
      for (const { fd } of parents) fs.closeSync(fd);
    }
  }

  private fail(path: string, reason: string): void {
    if (this.listener.onFailure === undefined) throw new Error(`cannot pack ${JSON.stringify(path)}: ${reason}`);
    this.listener.onFailure(path, reason);
  }

  /** Yields a whole entry or nothing, also if it throws. */
  private async *packEntry(file: Buffer, path: string): AsyncGenerator<Buffer> {
    if (path.length > maxPathLength) throw new Error(`its path in the archive has more than ${maxPathLength} bytes`);
    const stats = fs.lstatSync(file, { bigint: true, throwIfNoEntry: false });
    if (stats === undefined || stats.isSocket()) return;
    const seconds = Number(stats.mtimeNs / 1000n) / 1e6;
    const common = {
      path,
      mode: Number(stats.mode) & 0o7777,
      uid: Number(stats.uid),
      gid: Number(stats.gid),
      mtime: Math.sign(seconds) * Math.min(Math.abs(seconds), Number.MAX_SAFE_INTEGER),
      xattrs: this.fittingXattrs(path),
    };
    if (stats.isDirectory()) yield* this.packDirectory(file, { ...common, type: 'directory' });
    else if (stats.isFile()) yield* this.packFile(file, { ...common, type: 'file', size: Number(stats.size) }, stats);
    else if (stats.isFIFO()) yield encodeHeader({ ...common, type: 'fifo' });
    else if (stats.isCharacterDevice() && stats.rdev === 0n) yield encodeHeader({ ...common, type: 'character' });
    else if (stats.isSymbolicLink()) {
      const linkPath = unlessGone(() => fs.readlinkSync(file, 'latin1'));
      if (linkPath !== undefined) yield encodeHeader({ ...common, type: 'symlink', linkPath });
    } else this.listener.onDevice?.(path);
  }

  private fittingXattrs(path: string): WrittenHeader['xattrs'] {
    const xattrs = this.xattrs.get(path.slice(this.name.length + 1));
    if (xattrs === undefined) return undefined;
    // The other half is more than enough for the rest of the header.
    if (encodeHeader({ path: '', type: 'file', mode: 0, xattrs }).length <= maxMetadataBytes / 2) return xattrs;
    this.fail(path, 'its extended attributes are too large, and left out');
    return undefined;
  }

  private *packDirectory(file: Buffer, header: WrittenHeader): Generator<Buffer> {
    const fd = unlessGone(() => fs.openSync(file, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW));
    if (fd === undefined) return;
    const opened = process.platform === 'linux' ? Buffer.from(`/proc/self/fd/${fd}`) : file;
    try {
      this.parents.push({
        fd,
        file: opened,
        path: header.path,
        names: fs.readdirSync(opened, 'latin1').sort().reverse(),
      });
    } catch (error) {
      fs.closeSync(fd);
      throw error;
    }
    yield encodeHeader(header);
  }

  private async *packFile(file: Buffer, header: WrittenHeader, stats: BigIntStats): AsyncGenerator<Buffer> {
    const inode = `${stats.dev}:${stats.ino}`;
    const linkPath = this.linked.get(inode);
    if (linkPath !== undefined) {
      yield encodeHeader({ ...header, type: 'hardlink', size: 0, linkPath });
      return;
    }
    // O_NONBLOCK: the file may have become a FIFO.
    const fd = unlessGone(() => fs.openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK));
    if (fd === undefined) return;
    try {
      const size = Number(stats.size);
      const extents = size - Number(stats.blocks) * 512 >= minHoleBytes ? findExtents(fd, size) : undefined;
      if (stats.nlink > 1n) this.linked.set(inode, header.path);
      yield encodeHeader({ ...header, extents });
      let stored = 0;
      let failure: string | undefined;
      for (const { offset, length } of extents ?? [{ offset: 0, length: size }]) {
        for (let at = 0; at < length; at += chunkBytes) {
          const chunk = Buffer.alloc(Math.min(chunkBytes, length - at));
          try {
            if (chunk.length < chunkBytes) fs.readSync(fd, chunk, 0, chunk.length, offset + at);
            else await read(fd, chunk, 0, chunk.length, offset + at);
          } catch (error) {
            failure ??= errorMessage(error);
          }
          yield chunk;
        }
        stored += length;
      }
      yield paddingAfter(stored);
      if (failure !== undefined) throw new Error(`what cannot be read is filled with zeros: ${failure}`);
    } finally {
      fs.closeSync(fd);
    }
  }
}

/** Prints the start and end of each extent of standard input, with SEEK_DATA (3) and SEEK_HOLE (4) until ENXIO (6). */
const extentsProgram = `
  my $end = 0;
  while (my $start = sysseek STDIN, $end, 3) { $end = sysseek STDIN, $start, 4 or exit 1; printf "%d %d\\n", $start, $end }
  exit($! == 6 ? 0 : 1);`;

/** Asks the kernel through Perl, because Node has no lseek(2). Undefined if that fails: the holes are then stored as zeros. */
function findExtents(fd: number, size: number): Extent[] | undefined {
  if (process.platform !== 'linux') return undefined;
  const { status, stdout } = spawnSync('perl', ['-e', extentsProgram], {
    stdio: [fd, 'pipe', 'ignore'],
    encoding: 'latin1',
    maxBuffer: 64 * 2 ** 20,
  });
  if (status !== 0) return undefined;
  const found = [...stdout.matchAll(/(\d+) (\d+)/g)]
    .map(([, start, end]) => ({ offset: Number(start), length: Math.min(Number(end), size) - Number(start) }))
    .filter(({ length }) => length > 0);
  // The map has one more entry, for the end of the file.
  const last = found[maxExtents - 2];
  if (last === undefined) return found;
  const filled = found.slice(maxExtents - 2).reduce((rest, { length }) => rest - length, size - last.offset);
  if (filled > maxFilledBytes) throw new Error(`it has more than ${maxExtents} holes`);
  return [...found.slice(0, maxExtents - 2), { ...last, length: size - last.offset }];
}

/** Undefined if the file has been removed, or replaced by one of another type. */
function unlessGone<T>(access: () => T): T | undefined {
  try {
    return access();
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ELOOP', 'EINVAL'].includes((error as NodeJS.ErrnoException).code ?? ''))
      return undefined;
    throw error;
  }
}
