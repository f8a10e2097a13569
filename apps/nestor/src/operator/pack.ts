import { createWriteStream } from 'node:fs';
import { readdir, readFile, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { pack } from 'tar-stream';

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
  const tar = pack();
  const addFiles = async (): Promise<void> => {
    for (const [name, source] of sources)
      if ((await stat(source)).isFile()) tar.entry({ name }, await readFile(source));
    tar.finalize();
  };
  await Promise.all([pipeline(tar, createGzip(), createWriteStream(archive)), addFiles()]);
}
