import { createHash } from 'node:crypto';
import fs from 'node:fs/promises';
import path from 'node:path';
import { counted, decompress } from '../layers/decompress';
import { type ImageLimits } from '../options';
import { ContentError } from '../registry/registry-error';
import { readTar } from '../tar/tar-reader';

export interface SpooledFile {
  readonly path: string;
  /** The SHA-256 digest of its content. */
  readonly digest: string;
  readonly size: number;
}

const maxEntries = 10_000;
const maxLinks = 8;

/**
 * The extracted files of an image archive, which may come in any order. They are stored under generated names, and links are
 * resolved in memory, so that a malicious archive cannot write anywhere else.
 */
export class Spool {
  private readonly files = new Map<string, SpooledFile>();
  private readonly links = new Map<string, string>();

  private constructor() {}

  /**
   * Extracts an archive, which may be compressed, into a new directory. The caller must remove the directory, even if this
   * rejects.
   */
  static async read(
    source: AsyncIterable<Buffer>,
    directory: string,
    limits: ImageLimits,
    progress: (bytes: number) => void,
  ): Promise<Spool> {
    await fs.mkdir(directory, { mode: 0o700 });
    const spool = new Spool();
    let entries = 0;
    for await (const { header, content } of readTar(decompress(counted(source, progress)))) {
      if (++entries > maxEntries) throw new ContentError(`the archive has more than ${maxEntries} entries`);
      if (header.size > limits.layerBytes)
        throw new ContentError(`the archive has a file larger than ${limits.layerBytes} bytes`);
      const name = normalize(header.path);
      if (header.type === 'file') spool.files.set(name, await store(path.join(directory, `${entries}`), content));
      else if (header.type === 'symlink') {
        spool.links.set(name, normalize(path.posix.join(path.posix.dirname(name), header.linkPath)));
      } else if (header.type === 'hardlink') spool.links.set(name, normalize(header.linkPath));
    }
    return spool;
  }

  find(name: string): SpooledFile | undefined {
    let at = normalize(name);
    for (let links = 0; links < maxLinks; links++) {
      const file = this.files.get(at);
      if (file !== undefined) return file;
      at = this.links.get(at) ?? at;
    }
    return undefined;
  }

  get(name: string): SpooledFile {
    const file = this.find(name);
    if (file === undefined) throw new ContentError(`the archive has no ${name}`);
    return file;
  }

  /** A blob of an OCI image layout. Throws if its content does not match the digest. */
  blob(digest: string): SpooledFile {
    const file = this.get(`blobs/${digest.replace(':', '/')}`);
    if (file.digest !== digest) throw new ContentError(`unexpected digest ${file.digest}, expected ${digest}`);
    return file;
  }

  async content(file: SpooledFile, most: number): Promise<Buffer> {
    if (file.size > most)
      throw new ContentError(`the archive has a manifest or configuration larger than ${most} bytes`);
    return fs.readFile(file.path);
  }
}

/** Writes a stream to a new file, and computes its digest. */
export async function store(file: string, content: AsyncIterable<Buffer>): Promise<SpooledFile> {
  const hash = createHash('sha256');
  let size = 0;
  const handle = await fs.open(file, 'wx', 0o600);
  try {
    for await (const chunk of content) {
      hash.update(chunk);
      size += chunk.length;
      await handle.appendFile(chunk);
    }
  } finally {
    await handle.close();
  }
  return { path: file, digest: `sha256:${hash.digest('hex')}`, size };
}

function normalize(name: string): string {
  return path.posix.join('/', name).slice(1);
}
