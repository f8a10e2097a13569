import { ByteReader } from '../byte-reader';
import { blockSize, parseHeader, parseSparseBlock, type RawHeader, TarError } from './header';
import { parsePax, paxNumber, type PaxRecord } from './pax';
import { type Extent, extentsOf, paxSparse, readSparseMap } from './sparse';

export type EntryType = 'file' | 'hardlink' | 'symlink' | 'character' | 'block' | 'directory' | 'fifo';

/**
 * An entry's metadata from its header and extended headers. Paths are untrusted, and each of their characters is a byte (latin1).
 */
export interface TarHeader extends Pick<RawHeader, 'mode' | 'uid' | 'gid' | 'major' | 'minor'> {
  readonly path: string;
  readonly linkPath: string;
  readonly type: EntryType;
  /** The size of the file. The archive stores only the extents of a sparse file. */
  readonly size: number;
  /** Seconds since the epoch, with a fraction. */
  readonly mtime: number;
  readonly xattrs: ReadonlyMap<string, Buffer>;
  readonly extents?: readonly Extent[];
}

export interface TarEntry {
  readonly header: TarHeader;
  /** The stored content. Need not be read, and is valid only until the next entry is requested. */
  readonly content: AsyncIterable<Buffer>;
}

const types: Readonly<Record<string, EntryType>> = {
  '0': 'file',
  '\0': 'file',
  '7': 'file',
  S: 'file',
  '1': 'hardlink',
  '2': 'symlink',
  '3': 'character',
  '4': 'block',
  '5': 'directory',
  '6': 'fifo',
};

const xattrPrefix = 'SCHILY.xattr.';
/** The largest extended header, which is read into memory. It contains names, and extended attributes of up to 64 KiB each. */
export const maxMetadataBytes = 1 << 20;
const maxMapBlocks = 5_000;

/**
 * Reads the entries of a tar archive: ustar, pax and GNU, with all four formats of sparse files. Reads the source to its end.
 * Throws `TarError`. Unlike common libraries it supports binary extended attributes, and never buffers more than one chunk and
 * `maxMetadataBytes`, whatever the archive contains.
 */
export async function* readTar(source: AsyncIterable<Buffer>): AsyncGenerator<TarEntry, void, undefined> {
  const bytes = new ByteReader(source, () => new TarError('the archive ends in the middle of an entry'));
  try {
    for (;;) {
      const found = await readHeader(bytes);
      if (found === undefined) break;
      const body = new Body(bytes, found.stored);
      yield { header: found.header, content: body };
      await body.finish();
      await bytes.skip(found.padding);
    }
    // The caller may hash the source, which includes padding after the end of the archive.
    await bytes.drain();
  } finally {
    await bytes.close();
  }
}

class Body implements AsyncIterable<Buffer> {
  constructor(
    private readonly bytes: ByteReader,
    private left: number,
  ) {}

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer, void, undefined> {
    while (this.left > 0) {
      const part = await this.bytes.some(this.left);
      if (part === undefined) throw new TarError('the archive ends in the middle of an entry');
      this.left -= part.length;
      yield part;
    }
  }

  async finish(): Promise<void> {
    const { left } = this;
    this.left = 0;
    await this.bytes.skip(left);
  }
}

interface EntryStart {
  readonly header: TarHeader;
  /** The size of the stored content. */
  readonly stored: number;
  /** The number of bytes from the end of the content to the next block. */
  readonly padding: number;
}

async function readHeader(bytes: ByteReader): Promise<EntryStart | undefined> {
  let records: PaxRecord[] = [];
  let longName: string | undefined;
  let longLink: string | undefined;
  for (;;) {
    const block = await bytes.read(blockSize);
    const raw = block === undefined ? undefined : parseHeader(block);
    if (raw === undefined) return undefined;
    if (raw.type === 'x') records = parsePax(await readMetadata(bytes, raw));
    // Global headers describe the archive itself. Like other container tools, ignore them.
    else if (raw.type === 'g') await readMetadata(bytes, raw);
    else if (raw.type === 'L') longName = upToZero(await readMetadata(bytes, raw));
    else if (raw.type === 'K') longLink = upToZero(await readMetadata(bytes, raw));
    else return entryOf(bytes, raw, records, longName, longLink);
  }
}

async function readMetadata(bytes: ByteReader, { size }: RawHeader): Promise<Buffer> {
  if (size < 0 || size > maxMetadataBytes) throw new TarError('an extended header is too large');
  const content = (await bytes.read(size)) ?? Buffer.alloc(0);
  if (content.length !== size) throw new TarError('the archive ends in the middle of an entry');
  await bytes.skip(paddingOf(size));
  return content;
}

async function entryOf(
  bytes: ByteReader,
  raw: RawHeader,
  records: readonly PaxRecord[],
  longName: string | undefined,
  longLink: string | undefined,
): Promise<EntryStart> {
  const pax = new Map(records);
  const number = (key: string, fallback: number): number => {
    const text = pax.get(key);
    return text === undefined ? fallback : paxNumber(text);
  };
  const size = number('size', raw.size);
  if (size < 0) throw new TarError('an entry has a negative size');
  const path = pax.get('path') ?? longName ?? raw.name;
  const type = typeOf(raw, path);
  const hasContent = types[raw.type] === 'file';
  const common = {
    linkPath: pax.get('linkpath') ?? longLink ?? raw.linkName,
    type,
    mode: raw.mode,
    uid: number('uid', raw.uid),
    gid: number('gid', raw.gid),
    mtime: number('mtime', raw.mtime),
    major: raw.major,
    minor: raw.minor,
    xattrs: xattrsOf(records),
  };
  const sparse = hasContent ? await sparseOf(bytes, raw, records, size) : undefined;
  const stored = hasContent ? size - (sparse?.mapBytes ?? 0) : 0;
  const header: TarHeader =
    sparse === undefined
      ? { ...common, path, size: stored }
      : {
          ...common,
          path: sparse.name ?? path,
          size: sparse.realSize,
          extents: extentsOf(sparse.map, sparse.realSize, stored),
        };
  return { header, stored, padding: hasContent ? paddingOf(size) : 0 };
}

function typeOf({ type }: RawHeader, path: string): EntryType {
  const known = types[type];
  if (known === undefined) throw new TarError(`entries of type ${JSON.stringify(type)} are not supported`);
  // Archives from before POSIX mark directories only with a slash at the end of the name.
  return known === 'file' && path.endsWith('/') ? 'directory' : known;
}

interface Sparse {
  readonly map: readonly number[];
  readonly mapBytes: number;
  readonly realSize: number;
  readonly name?: string;
}

async function sparseOf(
  bytes: ByteReader,
  raw: RawHeader,
  records: readonly PaxRecord[],
  size: number,
): Promise<Sparse | undefined> {
  if (raw.sparse !== undefined) {
    const map = [...raw.sparse.map];
    let { hasMore } = raw.sparse;
    for (let count = 0; hasMore; count++) {
      if (count >= maxMapBlocks) throw new TarError('a sparse map is too large');
      const next = parseSparseBlock(await readBlock(bytes));
      map.push(...next.map);
      ({ hasMore } = next);
    }
    return { map, mapBytes: 0, realSize: raw.sparse.realSize };
  }
  const pax = paxSparse(records);
  if (pax === undefined) return undefined;
  if (pax.map !== undefined) return { ...pax, map: pax.map, mapBytes: 0 };
  let left = size;
  const read = await readSparseMap(() => {
    left -= blockSize;
    if (left < 0) throw new TarError('a sparse map is larger than its entry');
    return readBlock(bytes);
  });
  return { ...pax, map: read.numbers, mapBytes: read.bytes };
}

async function readBlock(bytes: ByteReader): Promise<Buffer> {
  const block = await bytes.read(blockSize);
  if (block === undefined) throw new TarError('the archive ends in the middle of an entry');
  return block;
}

function xattrsOf(records: readonly PaxRecord[]): ReadonlyMap<string, Buffer> {
  const found = new Map<string, Buffer>();
  for (const [key, value] of records) {
    if (key.startsWith(xattrPrefix)) found.set(key.slice(xattrPrefix.length), Buffer.from(value, 'latin1'));
  }
  return found;
}

function paddingOf(size: number): number {
  return (blockSize - (size % blockSize)) % blockSize;
}

function upToZero(content: Buffer): string {
  const end = content.indexOf(0);
  return content.toString('latin1', 0, end < 0 ? content.length : end);
}
