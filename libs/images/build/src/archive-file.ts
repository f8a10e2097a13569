import { createReadStream, statSync } from 'node:fs';
import { access, stat } from 'node:fs/promises';
import { type Readable } from 'node:stream';
import { UserError } from '#machinery';
import { normalizeImage } from '../../src/normalize-image';

/** Whether the user means an archive, and not an image of the builder. */
export function isArchiveName(source: string): boolean {
  return (
    statSync(source, { throwIfNoEntry: false })?.isDirectory() === false ||
    normalizeImage(source) === undefined ||
    /\.(tar|t?gz|zst)$/.test(source)
  );
}

/** @param stdin what the file name `-` stands for */
export async function openArchive(file: string, stdin?: Readable & { readonly isTTY?: boolean }): Promise<Readable> {
  if (file === '-') {
    if (stdin === undefined || stdin.isTTY)
      throw new UserError('name an archive file, or pipe the archive to standard input');
    return stdin;
  }
  await access(file).catch((error: NodeJS.ErrnoException) => {
    throw new UserError(error.code === 'ENOENT' ? `${file} does not exist` : error.message);
  });
  if ((await stat(file)).isDirectory()) throw new UserError(`${file} is a directory, not an archive`);
  return createReadStream(file, { highWaterMark: 256 * 1024 });
}
