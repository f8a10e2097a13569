import fs from 'node:fs/promises';
import sync, { constants, type PathLike } from 'node:fs';
import { type Extent } from '../tar/sparse';
import { type Attributes } from './layer-tree';
import { canChown } from './owners';

/** Flags to create a file. Fails if the path exists, even as a symbolic link. */
const exclusive = constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_NOFOLLOW;

/** The path of a file in a layer as bytes, because names need not be UTF-8. @param path each character is a byte (latin1) */
export function kernelPath(root: string, path: string): Buffer {
  return Buffer.concat([Buffer.from(`${root}/`), Buffer.from(path, 'latin1')]);
}

export async function writeFile(
  path: PathLike,
  content: AsyncIterable<Buffer> | Iterable<Buffer>,
  attributes: Attributes,
  sparse?: { readonly size: number; readonly extents: readonly Extent[] },
): Promise<void> {
  const handle = await fs.open(path, exclusive, 0o600);
  try {
    if (sparse === undefined) for await (const chunk of content) await writeAll(handle, chunk);
    else {
      await handle.truncate(sparse.size);
      await writeExtents(handle, content, sparse.extents);
    }
    if (canChown(attributes)) await handle.chown(attributes.uid, attributes.gid);
    // After chown(2), which clears the set-user-ID and set-group-ID bits.
    await handle.chmod(modeOf(attributes));
    await handle.utimes(...fileTimes(attributes));
  } finally {
    await handle.close();
  }
}

/** `writeFile` for a process that serves nobody meanwhile. It is several times faster without the round trips to the thread pool. */
export function writeFileSync(path: PathLike, content: Buffer, attributes: Attributes): void {
  const fd = sync.openSync(path, exclusive, 0o600);
  try {
    sync.writeFileSync(fd, content);
    if (canChown(attributes)) sync.fchownSync(fd, attributes.uid, attributes.gid);
    sync.fchmodSync(fd, modeOf(attributes));
    sync.futimesSync(fd, ...fileTimes(attributes));
  } finally {
    sync.closeSync(fd);
  }
}

/** Sets owner, mode and times. Not for symbolic links, because chmod(2) follows them. */
export async function setAttributes(path: PathLike, attributes: Attributes): Promise<void> {
  if (canChown(attributes)) await fs.lchown(path, attributes.uid, attributes.gid);
  await fs.chmod(path, modeOf(attributes));
  await fs.lutimes(path, ...fileTimes(attributes));
}

export async function makeSymlink(path: PathLike, target: string, attributes: Attributes): Promise<void> {
  await fs.symlink(Buffer.from(target, 'latin1'), path);
  if (canChown(attributes)) await fs.lchown(path, attributes.uid, attributes.gid);
  await fs.lutimes(path, ...fileTimes(attributes));
}

/** Access and modification time. Node replaces a negative number by the current time, but not a numeric string. */
function fileTimes({ mtime }: Attributes): [string, string] {
  return [String(mtime), String(mtime)];
}

/** The mode without set-user-ID and set-group-ID bits if the file cannot get its owner. */
function modeOf(attributes: Attributes): number {
  const { mode } = attributes;
  return canChown(attributes) ? mode : mode & 0o1777;
}

async function writeAll(handle: fs.FileHandle, chunk: Buffer, position?: number): Promise<void> {
  for (let at = 0; at < chunk.length;) {
    const { bytesWritten } = await handle.write(
      chunk,
      at,
      chunk.length - at,
      position === undefined ? null : position + at,
    );
    at += bytesWritten;
  }
}

async function writeExtents(
  handle: fs.FileHandle,
  content: AsyncIterable<Buffer> | Iterable<Buffer>,
  extents: readonly Extent[],
): Promise<void> {
  let index = 0;
  let written = 0;
  for await (let chunk of content) {
    while (chunk.length > 0) {
      const extent = extents[index];
      if (extent === undefined) throw new Error('not reached: extents add up to what is stored');
      const part = chunk.subarray(0, extent.length - written);
      await writeAll(handle, part, extent.offset + written);
      chunk = chunk.subarray(part.length);
      written += part.length;
      if (written === extent.length) {
        index++;
        written = 0;
      }
    }
  }
}
