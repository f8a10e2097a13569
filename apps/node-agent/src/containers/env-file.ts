import { constants } from 'node:fs';
import fs from 'node:fs/promises';
import { type FileKeySelector } from '#api';
import { type DeepReadonly, goQuote } from '#machinery';
import { type Logger } from '#telemetry';
import { configError } from '../pod-model/errors';
import { openInside } from '../volumes/sub-path';
import { type MountedVolume } from '../volumes/volume';

/** Largest file that is read. Containers write these files, so their size is not trusted. */
const maximumBytes = 1 << 20;

/**
 * The value of a variable in a file of a volume (KEP-3721). Undefined if it is optional, and missing or empty.
 * @throws ContainerError with upstream's message; the cause is logged
 */
export async function valueFromFile(
  { volumeName, path, key, optional }: DeepReadonly<FileKeySelector>,
  volumes: ReadonlyMap<string, MountedVolume>,
  logger: Logger,
): Promise<string | undefined> {
  const volume = volumes.get(volumeName);
  if (volume === undefined) throw configError(`cannot find the volume ${goQuote(volumeName)} referenced by FileKeyRef`);
  let value: string;
  try {
    value = variableOf(await readInside(volume.hostPath, path), key);
  } catch (error) {
    logger.error({ err: error, volume: volumeName, path }, 'cannot read variables from a file');
    throw configError("couldn't parse env file");
  }
  if (value !== '') return value;
  if (optional === true) return undefined;
  throw configError(`environment variable key ${goQuote(key)} not found in file ${goQuote(path)}`);
}

/** Reads a regular file without following links out of the volume. */
async function readInside(root: string, relative: string): Promise<string> {
  const found = await openInside(root, relative);
  try {
    const stat = await found.stat();
    if (!stat.isFile()) throw new Error('it is not a regular file');
    if (stat.size > maximumBytes) throw new Error(`it is larger than ${maximumBytes} bytes`);
    // The handle of `openInside` cannot be read.
    const file = await fs.open(`/proc/self/fd/${found.fd}`, constants.O_RDONLY);
    try {
      const { buffer, bytesRead } = await file.read(Buffer.alloc(stat.size), 0, stat.size, 0);
      return buffer.toString('utf8', 0, bytesRead);
    } finally {
      await file.close();
    }
  } finally {
    await found.close();
  }
}

const restOfLine = /[ \t\r]*(?:#[^\n]*)?(?:\n|$)/y;
const nameAndSign = /[ \t]*([^=\n]*[^=\s])=/y;
const quotedValue = /'([^']*)'/y;
const spaceAndWord = /[ \t][^\n]*(?:\n|$)/y;

/**
 * Finds a variable in a subset of shell syntax: values are in single quotes, may contain newlines, and are taken literally. As in a shell,
 * what follows a space is not the value. Returns '' if there is no such variable.
 * @throws Error if the text is invalid up to the variable
 */
export function variableOf(text: string, key: string): string {
  let at = 0;
  const take = (pattern: RegExp): RegExpExecArray | undefined => {
    pattern.lastIndex = at;
    const match = pattern.exec(text) ?? undefined;
    if (match !== undefined) at = pattern.lastIndex;
    return match;
  };
  const expected = (what: string): Error => new Error(`line ${text.slice(0, at).split('\n').length}: expected ${what}`);
  while (at < text.length) {
    if (take(restOfLine) !== undefined) continue;
    const name = take(nameAndSign)?.[1];
    if (name === undefined) throw expected("NAME='value'");
    const isEmpty = take(spaceAndWord) !== undefined;
    const value = isEmpty ? '' : take(quotedValue)?.[1];
    if (value === undefined) throw expected('a value in single quotes');
    if (!isEmpty && take(restOfLine) === undefined) throw expected('the end of the line');
    if (name === key) return value;
  }
  return '';
}
