import { isUtf8 } from 'node:buffer';
import { existsSync, lstatSync, type Stats } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { dataDirectory, nameOf } from '#cluster';
import { ignoreCodes, ignoreMissing, renameOver } from '#host';
import { pollUntil, systemClock, UserError } from '#machinery';
import { KubeconfigDocument } from './kubeconfig-document';
import fs from 'node:fs/promises';

const LOCK_WAIT_MS = 2_000;
const LOCK_POLL_MS = 20;

/** Whether the file is not for contexts: `/dev/null`, or the kubeconfig in a data directory, which its cluster rewrites. */
export async function isReserved(path: string, env: NodeJS.ProcessEnv): Promise<boolean> {
  // Errors are reported when the file is edited.
  const real = await fs.realpath(path).catch(() => path);
  const directory = dataDirectory(dirname(real));
  // A directory with a name may get its cluster later.
  if (real === directory.kubeconfig) return existsSync(directory.clusterFile) || nameOf(directory, env) !== undefined;
  return /^(\/dev\/null|.*\\nul\\?)$/i.test(real);
}

/** A missing file counts as empty. @throws UserError if it is not a kubeconfig */
export async function readKubeconfigDocument(path: string): Promise<KubeconfigDocument> {
  return new KubeconfigDocument(await readText(path));
}

/**
 * Edits a kubeconfig under the lock that kubectl and kind take. Readers see the old or the new file, with the same owner and mode; a
 * symbolic link stays one. `edit` runs twice if it changes something, because a file that needs no change is not locked.
 * @throws UserError or an error of the file system; the file is unchanged then
 */
export async function editKubeconfig<T>(path: string, edit: (document: KubeconfigDocument) => T): Promise<T> {
  const apply = async (): Promise<{ before: string; after: string; result: T }> => {
    const before = await readText(path);
    const document = new KubeconfigDocument(before);
    const result = edit(document);
    return { before, result, after: document.toString() };
  };
  const trial = await apply();
  if (trial.after === trial.before) return trial.result;
  const real = await followLinks(path);
  const existing = await statIfExists(real);
  if (existing !== undefined) await checkWritable(real, existing);
  const access = existing ?? { ...(await makeDirectory(dirname(real))), mode: 0o600 };
  await lock(`${path}.lock`);
  try {
    const { before, after, result } = await apply();
    if (existing !== undefined)
      await backUp(`${path}.nestor.bak`, before, { uid: access.uid, gid: access.gid, mode: 0o600 });
    await replace(real, after, access);
    return result;
  } finally {
    await fs.rm(`${path}.lock`, { force: true });
  }
}

type Access = Pick<Stats, 'uid' | 'gid' | 'mode'>;

async function readText(path: string): Promise<string> {
  const stats = await statIfExists(path);
  if (stats === undefined) return '';
  if (!stats.isFile()) throw new UserError('it is not a regular file');
  const bytes = await fs.readFile(path);
  if (!isUtf8(bytes)) throw new UserError('it is not encoded in UTF-8');
  return bytes.toString('utf8');
}

function statIfExists(path: string): Promise<Stats | undefined> {
  return fs.stat(path).catch(ignoreMissing);
}

/** Unlike `realpath`, also for a link to a file that does not exist yet. Reading has failed before if the links form a loop. */
async function followLinks(path: string): Promise<string> {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return path;
  return followLinks(resolve(await fs.realpath(dirname(path)), await fs.readlink(path)));
}

/** A rename ignores the permissions of the file that it replaces, and root ignores them anyway. */
async function checkWritable(path: string, { mode }: Access): Promise<void> {
  if ((mode & 0o200) === 0) throw new UserError('it is read-only');
  await fs.access(path, fs.constants.W_OK);
}

/** Creates a directory with the owner of its parent, so that `sudo -E` leaves no `~/.kube` that belongs to root. */
async function makeDirectory(path: string): Promise<Access> {
  const existing = await statIfExists(path);
  if (existing !== undefined) return existing;
  const parent = await makeDirectory(dirname(path));
  await fs.mkdir(path, { recursive: true, mode: 0o700 });
  if (process.getuid?.() === 0 && parent.uid !== 0) await fs.chown(path, parent.uid, parent.gid);
  return parent;
}

async function lock(path: string): Promise<void> {
  const create = () => fs.writeFile(path, '', { flag: 'wx' }).then(() => true, ignoreCodes('EEXIST'));
  if (await pollUntil(systemClock, { timeoutMs: LOCK_WAIT_MS, intervalMs: LOCK_POLL_MS }, create)) return;
  throw new UserError(`another program has locked it; delete ${path} if none is running`);
}

/** Keeps the older backup if only Nestor has changed entries since, so that it shows the file as the user left it. */
async function backUp(path: string, text: string, access: Access): Promise<void> {
  const older = existsSync(path) ? await readKubeconfigDocument(path).catch(() => undefined) : undefined;
  if (older?.hasSameForeignEntries(new KubeconfigDocument(text)) !== true) await replace(path, text, access);
}

async function replace(path: string, text: string, { uid, gid, mode }: Access): Promise<void> {
  const temporary = `${path}.${process.pid}.tmp`;
  await fs.rm(temporary, { force: true });
  try {
    const file = await fs.open(temporary, 'wx', 0o600);
    try {
      await file.writeFile(text);
      await file.chown(uid, gid).catch((error: NodeJS.ErrnoException) => {
        // Only root can give a file away, and a user namespace does not know all IDs.
        if (error.code !== 'EPERM' && error.code !== 'EINVAL') throw error;
      });
      await file.chmod(mode & 0o777);
      await file.sync();
    } finally {
      await file.close();
    }
    await renameOver(temporary, path);
  } finally {
    await fs.rm(temporary, { force: true });
  }
}
