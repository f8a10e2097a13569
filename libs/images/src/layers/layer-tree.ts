/** An entry of a layer is invalid, for example because its path leads outside of the layer. */
export class UnsafeLayerError extends Error {
  override readonly name = 'UnsafeLayerError';
}

export interface Attributes {
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** Seconds since the epoch. */
  readonly mtime: number;
}

interface Common {
  readonly name: string;
  readonly parent: DirectoryNode | undefined;
  xattrs?: ReadonlyMap<string, Buffer>;
}

export interface DirectoryNode extends Common {
  readonly kind: 'directory';
  readonly children: Map<string, LayerNode>;
  /** Absent if the layer has no entry for the directory itself. It then inherits the attributes of the lower layers. */
  attributes?: Attributes;
  /** Whether the directory hides the content of lower layers. */
  isOpaque: boolean;
}

export interface LinkNode extends Common {
  readonly kind: 'symlink';
  readonly target: string;
}

export interface LeafNode extends Common {
  readonly kind: 'file' | 'special' | 'whiteout';
}

export type LayerNode = DirectoryNode | LinkNode | LeafNode;

/** The resolved path of an entry: a directory and a name in it. */
export interface Place {
  readonly parent: DirectoryNode;
  readonly name: string;
  /** Missing parent directories that were added to the tree, outermost first. The caller must create them on disk. */
  readonly made: readonly DirectoryNode[];
}

/** The kernel's limit of symbolic links in a path (path_resolution(7)). */
const maxLinks = 40;
const maxNameLength = 255;
/** The kernel's limit is 4096 bytes, including the path of the layer's directory. */
export const maxPathLength = 3000;

/**
 * The files of a layer that have been unpacked so far. The tree is complete, because a layer starts as an empty directory to
 * which only this process writes. Paths are resolved in this tree, with the layer's directory as root, so that the kernel never
 * follows a symbolic link from an image, and no entry can escape. Each character of a path is a byte (latin1).
 */
export class LayerTree {
  readonly root: DirectoryNode = {
    kind: 'directory',
    name: '',
    parent: undefined,
    children: new Map(),
    isOpaque: false,
  };

  /** Resolves the path of a new entry, and adds missing parent directories to the tree. Undefined for the root. */
  place(path: string): Place | undefined {
    const components = componentsOf(path);
    const name = components.pop();
    if (name === undefined) return undefined;
    const made: DirectoryNode[] = [];
    const parent = this.walk(components, (directory, missing) => {
      const child = newDirectory(directory, missing);
      made.push(child);
      return child;
    });
    if (parent === undefined)
      throw new Error(`internal error: the directory ${show(components)} was not added to the layer`);
    return { parent, name, made };
  }

  /** Finds an existing entry, without following a link at the end of the path. Undefined if this layer has none. */
  find(path: string): LayerNode | undefined {
    const components = componentsOf(path);
    const name = components.pop();
    if (name === undefined) return this.root;
    return this.walk(components, () => undefined)?.children.get(name);
  }

  private walk(
    components: readonly string[],
    missing: (directory: DirectoryNode, name: string) => DirectoryNode | undefined,
  ): DirectoryNode | undefined {
    const left = [...components].reverse();
    let current = this.root;
    let links = 0;
    for (let name = left.pop(); name !== undefined; name = left.pop()) {
      if (name === '..') {
        current = current.parent ?? current;
        continue;
      }
      const child: LayerNode | undefined = current.children.get(name);
      if (child === undefined || child.kind === 'whiteout') {
        const made = missing(current, name);
        if (made === undefined) return undefined;
        current = made;
      } else if (child.kind === 'directory') current = child;
      else if (child.kind === 'symlink') {
        if (++links > maxLinks) throw new UnsafeLayerError(`too many symbolic links on the way to ${show(components)}`);
        if (child.target.startsWith('/')) current = this.root;
        left.push(...child.target.split('/').filter(isStep).reverse());
      } else throw new UnsafeLayerError(`${show(components)} leads through a file that is not a directory`);
    }
    return current;
  }
}

/** Adds an empty directory to the tree. */
export function newDirectory(parent: DirectoryNode, name: string): DirectoryNode {
  const covered = parent.children.get(name);
  const node: DirectoryNode = {
    kind: 'directory',
    name: checkedName(name),
    parent,
    children: new Map(),
    // A directory that replaces a whiteout must hide the one of the lower layers.
    isOpaque: covered?.kind === 'whiteout',
  };
  pathOf(node);
  parent.children.set(name, node);
  return node;
}

/** The path relative to the layer's root, which is `''`. Throws if it is too long for the kernel. */
export function pathOf(node: LayerNode): string {
  const names: string[] = [];
  for (let at: LayerNode | undefined = node; at?.parent !== undefined; at = at.parent) names.push(at.name);
  const path = names.reverse().join('/');
  if (path.length > maxPathLength) throw new UnsafeLayerError(`the path ${show([path.slice(0, 100)])}… is too long`);
  return path;
}

export function checkedName(name: string): string {
  if (name === '' || name === '.' || name === '..' || name.includes('/') || name.includes('\0')) {
    throw new UnsafeLayerError(`${show([name])} is not a valid file name`);
  }
  if (name.length > maxNameLength) throw new UnsafeLayerError(`the name ${show([name.slice(0, 100)])}… is too long`);
  return name;
}

/** The components of an entry's path. Absolute paths start at the layer's root. Rejects `..`, which no real image contains. */
function componentsOf(path: string): string[] {
  const components = path.split('/').filter(isStep);
  if (components.includes('..')) throw new UnsafeLayerError(`the path ${show(components)} leads out of its directory`);
  if (path.includes('\0')) throw new UnsafeLayerError(`the path ${show(components)} has a zero byte`);
  return components;
}

function isStep(component: string): boolean {
  return component !== '' && component !== '.';
}

function show(components: readonly string[]): string {
  return JSON.stringify(Buffer.from(components.join('/'), 'latin1').toString('utf8').slice(0, 200));
}
