import { constants } from 'node:fs';
import fs from 'node:fs/promises';
import path from 'node:path';
import { pipeline } from 'node:stream/promises';
import { HttpFailure } from './http-failure';
import { type PlainRequest } from './routes';

const failures: Readonly<Record<string, number>> = {
  ENOENT: 404,
  ENOTDIR: 404,
  ELOOP: 404,
  ENAMETOOLONG: 404,
  EACCES: 403,
};

/** GET /logs/…: the files in the machine's /var/log. Links that lead out of it are not followed. */
export async function serveSystemLogs(
  systemLogs: string | undefined,
  { parameters, query, response, signal }: PlainRequest,
): Promise<void> {
  const name = parameters['rest'] ?? '';
  if (systemLogs === undefined || name.includes('\0')) throw notFound();
  if (query.has('query')) throw new HttpFailure(400, 'the logs of services cannot be queried; request a file instead');
  const file = await openWithin(systemLogs, name).catch((error: NodeJS.ErrnoException) => {
    const code = failures[error.code ?? ''];
    throw code === undefined ? error : code === 404 ? notFound() : new HttpFailure(code, '403 Forbidden');
  });
  try {
    const stats = await file.stat();
    if (stats.isDirectory() && name !== '' && !name.endsWith('/')) {
      response.writeHead(301, { location: `${encodeURIComponent(path.basename(name))}/` }).end();
    } else if (stats.isDirectory()) {
      const page = await listing(pathOf(file));
      response.writeHead(200, { 'content-type': 'text/html; charset=utf-8' }).end(page);
    } else if (stats.isFile()) {
      response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8', 'x-content-type-options': 'nosniff' });
      await pipeline(file.createReadStream({ autoClose: false }), response, { signal });
    } else throw notFound();
  } finally {
    await file.close();
  }
}

/** Checks where the open file really is, since a pod that mounts the directory may replace links at any time. */
async function openWithin(root: string, name: string): Promise<fs.FileHandle> {
  const realRoot = await fs.realpath(root);
  const isWithin = (real: string): boolean => real === realRoot || real.startsWith(`${realRoot}/`);
  const target = await fs.realpath(path.join(realRoot, name));
  if (!isWithin(target)) throw notFound();
  const stats = await fs.stat(target);
  // Opening a device file can have side effects.
  if (!stats.isFile() && !stats.isDirectory()) throw notFound();
  // The file may have been replaced by a named pipe since, which would block.
  const file = await fs.open(target, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOFOLLOW);
  let isAccepted = false;
  try {
    isAccepted = isWithin(await fs.readlink(pathOf(file)));
  } finally {
    if (!isAccepted) await file.close();
  }
  if (!isAccepted) throw notFound();
  return file;
}

function pathOf({ fd }: fs.FileHandle): string {
  return `/proc/self/fd/${fd}`;
}

async function listing(directory: string): Promise<string> {
  const entries = await fs.readdir(directory, { withFileTypes: true });
  const links = entries
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .map((entry) => {
      const suffix = entry.isDirectory() ? '/' : '';
      const text = entry.name.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);
      return `<a href="${encodeURIComponent(entry.name)}${suffix}">${text}${suffix}</a>\n`;
    });
  return `<!doctype html>\n<pre>\n${links.join('')}</pre>\n`;
}

function notFound(): HttpFailure {
  return new HttpFailure(404, '404 page not found');
}
