import { createWriteStream } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { encodeHeader, endOfArchive, paddingAfter } from '#images/tar';

/**
 * Writes a built package as an archive that npm can install.
 * @param folders directories by their paths in the package; if two have the same file, the later directory wins
 */
export async function packFolders(folders: Readonly<Record<string, string>>, archive: string): Promise<void> {
  const sources = new Map<string, string>();
  for (const [folder, directory] of Object.entries(folders)) {
    for (const path of await readdir(directory, { recursive: true }))
      sources.set(join('package', folder, path).replaceAll(sep, '/'), join(directory, path));
  }
  await pipeline(packFiles(sources), createGzip(), createWriteStream(archive));
}

async function* packFiles(sources: ReadonlyMap<string, string>): AsyncGenerator<Buffer> {
  const mtime = Math.floor(Date.now() / 1000);
  for (const [name, source] of sources) {
    if (!(await stat(source)).isFile()) continue;
    const content = await readFile(source);
    const path = Buffer.from(name).toString('latin1');
    yield encodeHeader({ path, type: 'file', mode: 0o644, size: content.length, mtime });
    yield content;
    yield paddingAfter(content.length);
  }
  yield endOfArchive;
}
