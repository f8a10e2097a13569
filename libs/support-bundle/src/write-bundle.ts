import { existsSync, readdirSync } from 'node:fs';
import { open, rm } from 'node:fs/promises';
import { resolve } from 'node:path';
import { gzipSync } from 'node:zlib';
import { serverDirectory } from '#cluster';
import { endOfArchive, packFile } from '#images/tar';
import { errorMessage, UserError } from '#machinery';
import { collectBundle } from './collect';

/**
 * Writes an archive for a bug report. The cluster need not run.
 * @param output the file to create; default: a name with the time, in the working directory
 * @returns the absolute path of the archive, and what could not be collected
 */
export async function writeBundle(
  dataDir: string,
  output?: string,
): Promise<{ file: string; problems: readonly string[] }> {
  const directory = serverDirectory(dataDir);
  // Reading the directory reports a missing permission, which `existsSync` of a file in it would hide.
  if (!existsSync(directory.root) || readdirSync(directory.root).length === 0)
    throw new UserError(`there is no cluster in ${directory.root}; select one with --name or --data-dir`);
  const name = `nestor-support-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}`;
  const file = resolve(output ?? `${name}.tar.gz`);
  const { files, problems } = await collectBundle(directory);
  const entries = [...files].flatMap(([path, text]) => packFile(`${name}/${path}`, Buffer.from(text)));
  await writeNewFile(file, gzipSync(Buffer.concat([...entries, endOfArchive]))).catch((error: unknown) => {
    throw new UserError(`cannot write the bundle: ${errorMessage(error)}; choose another file with --output`);
  });
  return { file, problems };
}

async function writeNewFile(file: string, bytes: Buffer): Promise<void> {
  const handle = await open(file, 'wx', 0o600);
  try {
    await handle.writeFile(bytes);
  } catch (error) {
    await rm(file);
    throw error;
  } finally {
    await handle.close();
  }
}
