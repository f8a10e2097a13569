import { readFileSync, statSync } from 'node:fs';
import { sep } from 'node:path';
import { errorMessage } from '#machinery';
import { ComposeError, type Position } from '../problems';

/** The name under which `-f -` appears. */
export const standardInput = '-';

const reasons: Readonly<Record<string, string>> = {
  ENOENT: 'it does not exist',
  EISDIR: 'it is a directory',
  EACCES: 'permission denied',
};

/** @param position where the project names the file @throws ComposeError */
export function readBytes(file: string, position?: Position): Buffer {
  try {
    return readFileSync(file === standardInput ? 0 : file);
  } catch (error) {
    const reason = reasons[(error as NodeJS.ErrnoException).code ?? ''] ?? errorMessage(error);
    throw new ComposeError(position, `cannot read ${file}: ${reason}`);
  }
}

/** Reads UTF-8, or the UTF-16 that PowerShell writes. Removes the byte order mark, and ends lines with a line feed. */
export function readText(file: string, position?: Position): string {
  const content = readBytes(file, position);
  const encoding = { fffe: 'utf-16le', feff: 'utf-16be' }[content.toString('hex', 0, 2)] ?? 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(content).replace(/\r\n?/g, '\n');
  } catch {
    throw new ComposeError(position, `${file} is not valid ${encoding.toUpperCase()}; save it as UTF-8`);
  }
}

/** Also true for a named pipe, in which password managers provide `.env`. */
export function isReadableAsFile(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() === false;
}

export function isWithin(path: string, directory: string, separator: string = sep): boolean {
  return path === directory || path.startsWith(directory.endsWith(separator) ? directory : directory + separator);
}
