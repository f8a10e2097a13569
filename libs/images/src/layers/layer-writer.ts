import fs from 'node:fs/promises';
import { asError } from '#machinery';
import { type TarEntry, type TarHeader } from '../tar/tar-reader';
import { kernelPath, makeSymlink, setAttributes, writeFile, writeFileSync } from './layer-files';
import {
  checkedName,
  type DirectoryNode,
  type LayerNode,
  LayerTree,
  newDirectory,
  pathOf,
  UnsafeLayerError,
} from './layer-tree';
import { lowerDirectory, lowerEntries, type LowerLayers } from './lower-layers';
import { type SpecialFiles } from './special-files';
import { isPreserved, isWanted, setXattrs } from './xattrs';

/** How to handle device nodes in images. Ignoring them is harmless, because every container gets its own /dev. */
export type DevicePolicy = 'ignore' | 'refuse' | 'create';

const whiteoutPrefix = '.wh.';
const opaqueMarker = '.wh..wh..opq';
/** Other names with this prefix are metadata of aufs, such as hard links. */
const metadataPrefix = '.wh..wh.';
/** Files up to this size are written concurrently with reading the next entries, at most `maxWrites` at a time. */
const smallFile = 64 * 1024;
const maxWrites = 8;
const smallFileOfTree = 4 * 2 ** 20;

/**
 * Unpacks the entries of a layer into an empty directory, in the format of overlayfs. `LayerTree` explains why nothing is written
 * outside of it. Rejects with `UnsafeLayerError` if an entry is invalid. The directory is then incomplete.
 */
export class LayerWriter {
  private readonly tree = new LayerTree();
  private readonly writes = new Set<Promise<void>>();
  private readonly ignored = new Set<string>();
  private failure: Error | undefined;

  constructor(
    /** Neither this directory nor its parents may be writable for other users. */
    private readonly root: string,
    private readonly special: SpecialFiles,
    private readonly devices: DevicePolicy,
    /**
     * `tree`: an archive of `packTree`, which has whiteouts as overlayfs has them. Names that begin with `.wh.` are ordinary files. Like
     * `packTree`, this blocks the event loop for each small file.
     */
    private readonly source: 'layer' | 'tree' = 'layer',
  ) {}

  async add({ header, content }: TarEntry): Promise<void> {
    if (this.failure !== undefined) throw this.failure;
    const place = this.tree.place(header.path);
    if (place === undefined) {
      if (header.type !== 'directory') throw new UnsafeLayerError('the root of the layer is not a directory');
      this.describe(this.tree.root, header);
      return;
    }
    for (const made of place.made) await this.clearAndMake(made);
    if (this.source === 'layer' && place.name.startsWith(whiteoutPrefix))
      return this.addWhiteout(place.parent, place.name);
    await this.addNode(place.parent, checkedName(place.name), header, content);
  }

  /**
   * Completes the layer: sets the attributes of directories and extended attributes, and hides the content of lower layers in
   * opaque directories. For this it creates a whiteout for each hidden name. overlayfs's attribute for opaque directories would
   * need root, or a newer kernel.
   * @returns a message for the log if extended attributes could not be set
   */
  async finish(lowers: LowerLayers): Promise<string | undefined> {
    await this.settle();
    const xattrs = new Map<string, ReadonlyMap<string, Buffer>>();
    await this.finishDirectory(this.tree.root, lowers, xattrs);
    return xattrs.size === 0 ? undefined : setXattrs(this.root, xattrs);
  }

  /** Waits for pending writes, so that the directory can be removed after an error. Does not reject. */
  async abandon(): Promise<void> {
    await Promise.allSettled(this.writes);
  }

  private async addNode(
    parent: DirectoryNode,
    name: string,
    header: TarHeader,
    content: AsyncIterable<Buffer>,
  ): Promise<void> {
    const existing = parent.children.get(name);
    if (header.type === 'directory') {
      if (existing?.kind === 'directory') return this.describe(existing, header);
      const directory = newDirectory(parent, name);
      this.describe(directory, header);
      return this.clearAndMake(directory, existing);
    }
    if (header.type === 'hardlink') return this.addHardLink(parent, name, header, existing);
    const isDevice = header.type === 'character' || header.type === 'block';
    if (isDevice && this.devices !== 'create') {
      if (this.devices === 'ignore') {
        this.ignored.add(withoutRoot(header.path));
        return;
      }
      throw new UnsafeLayerError(`${JSON.stringify(header.path)} is a device, and devices are not allowed`);
    }
    const node = nodeOf(parent, name, header, this.xattrsOf(header));
    const path = this.pathOf(node);
    await this.replace(existing, path);
    parent.children.set(name, node);
    if (header.type === 'symlink') await makeSymlink(path, header.linkPath, header);
    else if (header.type === 'file') await this.addFile(path, header, content);
    else {
      // overlayfs would treat this device as a whiteout.
      if (header.type === 'character' && header.major === 0 && header.minor === 0) {
        if (this.source === 'tree') return this.special.makeWhiteout(path);
        throw new UnsafeLayerError(
          `${JSON.stringify(header.path)} is a device 0/0, which overlayfs uses for whiteouts`,
        );
      }
      await this.special.make(path, { type: header.type, major: header.major, minor: header.minor });
      await setAttributes(path, header);
    }
  }

  private async addFile(path: Buffer, header: TarHeader, content: AsyncIterable<Buffer>): Promise<void> {
    const sparse = header.extents === undefined ? undefined : { size: header.size, extents: header.extents };
    const limit = this.source === 'tree' ? smallFileOfTree : smallFile;
    if (sparse !== undefined || header.size > limit) return writeFile(path, content, header, sparse);
    const chunks: Buffer[] = [];
    for await (const chunk of content) chunks.push(chunk);
    if (this.source === 'tree') return writeFileSync(path, Buffer.concat(chunks), header);
    if (this.writes.size >= maxWrites) await Promise.race(this.writes);
    const write: Promise<void> = writeFile(path, chunks, header)
      .catch((error: unknown) => {
        this.failure ??= asError(error);
      })
      .finally(() => this.writes.delete(write));
    this.writes.add(write);
  }

  private async addHardLink(
    parent: DirectoryNode,
    name: string,
    header: TarHeader,
    existing: LayerNode | undefined,
  ): Promise<void> {
    const target = this.tree.find(header.linkPath);
    if (target === undefined || target.kind === 'directory' || target.kind === 'whiteout') {
      if (this.ignored.has(withoutRoot(header.linkPath))) return;
      throw new UnsafeLayerError(
        `${JSON.stringify(header.path)} is a hard link to ${JSON.stringify(header.linkPath)}, which is not a file of the layer`,
      );
    }
    if (target === existing) return;
    if (existing !== undefined && isIn(target, existing)) {
      throw new UnsafeLayerError(
        `${JSON.stringify(header.path)} is a hard link that replaces the directory of its target`,
      );
    }
    await this.settle();
    const node: LayerNode = { ...target, name, parent };
    const path = this.pathOf(node);
    const source = this.pathOf(target);
    await this.replace(existing, path);
    await fs.link(source, path);
    parent.children.set(name, node);
  }

  private async addWhiteout(parent: DirectoryNode, name: string): Promise<void> {
    if (name === opaqueMarker) {
      parent.isOpaque = true;
      return;
    }
    if (name.startsWith(metadataPrefix)) return;
    const hidden = checkedName(name.slice(whiteoutPrefix.length));
    const existing = parent.children.get(hidden);
    // A whiteout hides only names in lower layers, not entries of its own layer (OCI image specification, "Whiteouts").
    if (existing?.kind === 'directory') existing.isOpaque = true;
    if (existing === undefined) await this.makeWhiteout(parent, hidden);
  }

  private async makeWhiteout(parent: DirectoryNode, name: string): Promise<void> {
    const node: LayerNode = { kind: 'whiteout', name, parent };
    await this.special.makeWhiteout(this.pathOf(node));
    parent.children.set(name, node);
  }

  private describe(directory: DirectoryNode, header: TarHeader): void {
    directory.attributes = { mode: header.mode, uid: header.uid, gid: header.gid, mtime: header.mtime };
    directory.xattrs = this.xattrsOf(header);
  }

  /** Creates a directory with mode 0700, which `finish` changes to the final one. Removes what it replaces. */
  private async clearAndMake(directory: DirectoryNode, existing?: LayerNode): Promise<void> {
    const path = this.pathOf(directory);
    await this.replace(existing, path, existing !== undefined || directory.isOpaque);
    await fs.mkdir(path, 0o700);
  }

  /** Removes an existing entry at a path, without following links. */
  private async replace(
    existing: LayerNode | undefined,
    path: Buffer,
    isThere = existing !== undefined,
  ): Promise<void> {
    if (!isThere) return;
    await this.settle();
    if (existing?.kind === 'directory') await removeTree(this.root, existing);
    else await fs.unlink(path);
  }

  private async settle(): Promise<void> {
    await Promise.allSettled(this.writes);
    if (this.failure !== undefined) throw this.failure;
  }

  private async finishDirectory(
    directory: DirectoryNode,
    lowers: LowerLayers,
    xattrs: Map<string, ReadonlyMap<string, Buffer>>,
  ): Promise<void> {
    const path = pathOf(directory);
    if (directory.isOpaque) await this.hideLower(directory, path, lowers);
    for (const child of directory.children.values()) {
      if (child.kind === 'directory') await this.finishDirectory(child, lowers, xattrs);
      else if (child.xattrs !== undefined && child.xattrs.size > 0) xattrs.set(pathOf(child), child.xattrs);
    }
    if (directory.xattrs !== undefined && directory.xattrs.size > 0) xattrs.set(path, directory.xattrs);
    await setAttributes(this.pathOf(directory), directory.attributes ?? (await inherited(lowers, path)));
  }

  private async hideLower(directory: DirectoryNode, path: string, lowers: LowerLayers): Promise<void> {
    for (const [name, isDirectory] of await lowerEntries(lowers, path)) {
      const own = directory.children.get(name);
      if (own === undefined) await this.makeWhiteout(directory, name);
      else if (own.kind === 'directory' && isDirectory) own.isOpaque = true;
    }
  }

  private xattrsOf({ xattrs }: TarHeader): LayerNode['xattrs'] {
    const wanted = [...xattrs].filter(([name]) => (this.source === 'tree' ? isPreserved(name) : isWanted(name)));
    return wanted.length === 0 ? undefined : new Map(wanted);
  }

  private pathOf(node: LayerNode): Buffer {
    return kernelPath(this.root, pathOf(node));
  }
}

function nodeOf(parent: DirectoryNode, name: string, header: TarHeader, xattrs: LayerNode['xattrs']): LayerNode {
  const common = { name, parent, xattrs };
  if (header.type === 'symlink') {
    if (header.linkPath === '' || header.linkPath.includes('\0') || header.linkPath.length > 4095) {
      throw new UnsafeLayerError(`${JSON.stringify(header.path)} is a symbolic link with an invalid target`);
    }
    return { ...common, kind: 'symlink', target: header.linkPath };
  }
  return { ...common, kind: header.type === 'file' ? 'file' : 'special' };
}

function isIn(node: LayerNode, directory: LayerNode): boolean {
  for (let at = node.parent; at !== undefined; at = at.parent) if (at === directory) return true;
  return false;
}

function withoutRoot(path: string): string {
  return path.replace(/^(\.?\/)+/, '');
}

/** The attributes of a directory without an entry of its own: those that it has in the lower layers, or else defaults. */
async function inherited(lowers: LowerLayers, path: string) {
  const stats = await lowerDirectory(lowers, path);
  if (stats === undefined) return { mode: 0o755, uid: 0, gid: 0, mtime: 0 };
  return { mode: stats.mode & 0o7777, uid: stats.uid, gid: stats.gid, mtime: stats.mtimeMs / 1000 };
}

/**
 * Removes a directory by the names in `LayerTree`. Unlike a recursive `rm`, this works for names that are not UTF-8. Follows no
 * links.
 */
async function removeTree(root: string, directory: DirectoryNode): Promise<void> {
  for (const child of directory.children.values()) {
    if (child.kind === 'directory') await removeTree(root, child);
    else await fs.unlink(kernelPath(root, pathOf(child)));
  }
  await fs.rmdir(kernelPath(root, pathOf(directory)));
}
