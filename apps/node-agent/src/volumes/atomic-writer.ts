import { randomInt } from 'node:crypto';
import fs from 'node:fs/promises';
import path from 'node:path';
import { ignoreMissing } from '#host';
import { giveTo } from './fs-group';
import { linkAt } from './host-path';

export interface PayloadFile {
  readonly data: Buffer;
  readonly mode: number;
  readonly uid?: number;
}

/** Files by relative path. */
export type Payload = ReadonlyMap<string, PayloadFile>;

/**
 * Publishes a set of files atomically, like the kubelet's AtomicWriter: readers see either all old or all new files.
 * Files are written to a new directory `..<time>.<random>`. `..data` is a symbolic link to it, replaced by `rename`.
 * The visible names are links into `..data`.
 *
 * @param beforePublish called when the new files are written, but not visible yet, to set their owners
 * @returns whether anything changed
 */
export async function writePayload(
  target: string,
  payload: Payload,
  now: number,
  beforePublish: () => Promise<void> = () => Promise.resolve(),
): Promise<boolean> {
  for (const file of payload.keys()) assertPath(file);
  const link = path.join(target, dataLink);
  const current = await linkAt(link);
  if (current !== undefined && (await isSame(path.join(target, current), payload))) return false;

  const stamp = new Date(now).toISOString().slice(0, 19).replace(/[-T:]/g, '_');
  const fresh = `..${stamp}.${randomInt(2 ** 32)}`;
  await writeTree(path.join(target, fresh), payload);
  await beforePublish();
  const temporary = path.join(target, '..data_tmp');
  await fs.rm(temporary, { force: true });
  await fs.symlink(fresh, temporary);
  await fs.rename(temporary, link);

  const wanted = new Set([...payload.keys()].map((file) => file.split('/')[0]!));
  for (const name of wanted) {
    const visible = path.join(target, name);
    if ((await linkAt(visible)) !== undefined) continue;
    // A directory is here if a subPath named the file while it did not exist.
    await fs.rm(visible, { recursive: true, force: true });
    await fs.symlink(path.join(dataLink, name), visible);
  }
  for (const entry of await fs.readdir(target, { withFileTypes: true })) {
    const { name } = entry;
    // Visible entries other than links are mount points of nested volumes. Deleting one would unmount that volume in the container.
    const isStale = name.startsWith('..')
      ? name !== dataLink && name !== fresh
      : entry.isSymbolicLink() && !wanted.has(name);
    if (isStale) await fs.rm(path.join(target, name), { recursive: true, force: true });
  }
  return true;
}

const dataLink = '..data';

async function writeTree(root: string, payload: Payload): Promise<void> {
  const makeDirectory = async (directory: string): Promise<void> => {
    await fs.mkdir(directory, { recursive: true, mode: 0o755 });
    // mkdir applies the umask.
    await fs.chmod(directory, 0o755);
  };
  await makeDirectory(root);
  for (const [file, { data, mode, uid }] of payload) {
    const full = path.join(root, file);
    if (path.dirname(file) !== '.') await makeDirectory(path.dirname(full));
    await fs.writeFile(full, data, { mode: 0o600 });
    // Only root may change owners. Without root the mode of the file decides who can read it.
    if (uid !== undefined && process.getuid?.() === 0) await giveTo(full, uid, (await fs.stat(full)).gid);
    await fs.chmod(full, mode);
  }
}

function assertPath(file: string): void {
  const steps = file.split('/');
  if (file === '' || path.isAbsolute(file)) throw new Error(`invalid path: must be relative path: ${file}`);
  if (steps.includes('..')) throw new Error(`invalid path: must not contain '..': ${file}`);
  if (file.startsWith('..')) throw new Error(`invalid path: must not start with '..': ${file}`);
  if (Buffer.byteLength(file) > 4096) throw new Error('invalid path: must be less than or equal to 4096 characters');
}

async function isSame(root: string, payload: Payload): Promise<boolean> {
  const found = await listFiles(root);
  if (found.length !== payload.size) return false;
  for (const file of found) {
    const wanted = payload.get(file);
    if (wanted === undefined) return false;
    const full = path.join(root, file);
    const { mode } = await fs.stat(full);
    if (((mode & 0o777) | 0o440) !== ((wanted.mode & 0o777) | 0o440)) return false;
    if (!(await fs.readFile(full)).equals(wanted.data)) return false;
  }
  return true;
}

async function listFiles(root: string, prefix = ''): Promise<string[]> {
  const found: string[] = [];
  const entries = (await fs.readdir(path.join(root, prefix), { withFileTypes: true }).catch(ignoreMissing)) ?? [];
  for (const entry of entries) {
    const name = path.join(prefix, entry.name);
    if (entry.isDirectory()) found.push(...(await listFiles(root, name)));
    else found.push(name);
  }
  return found;
}
