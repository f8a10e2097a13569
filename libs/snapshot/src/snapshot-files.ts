import { createReadStream, existsSync, statSync } from 'node:fs';
import { readdir, rm, unlink } from 'node:fs/promises';
import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { identify } from '#cluster';
import { ignoreCodes, ignoreMissing } from '#host';
import { UserError } from '#machinery';
import { peekManifest } from './archive';

const extension = '.tar';

/** Where snapshots with a name are: outside of all data directories, so that no purge deletes them. */
export function snapshotsDirectory({ XDG_DATA_HOME: data = '' }: NodeJS.ProcessEnv = process.env): string {
  return join(isAbsolute(data) ? data : join(homedir(), '.local', 'share'), 'nestor', 'snapshots');
}

/** Anything with a dot or a slash is a path. */
export function isSnapshotName(text: string): boolean {
  return /^\w[\w-]{0,99}$/.test(text);
}

/** The file of a name or a path. */
export function snapshotFile(snapshot: string): string {
  if (isSnapshotName(snapshot)) return join(snapshotsDirectory(), `${snapshot}${extension}`);
  if (/[./\\]/.test(snapshot)) return resolve(snapshot);
  throw new UserError(
    `${JSON.stringify(snapshot)} is not a name of up to 100 letters, digits, - and _; for a file, write ./${snapshot}`,
  );
}

/** @throws UserError if there is none */
export async function existingSnapshotFile(snapshot: string): Promise<string> {
  const file = snapshotFile(snapshot);
  if (existsSync(file)) return file;
  if (!isSnapshotName(snapshot)) throw new UserError(`${file} does not exist`);
  const names = await snapshotNames();
  const others = names.length === 0 ? 'nestor snapshot save creates one' : `there are ${names.join(', ')}`;
  const advice = existsSync(snapshot) ? `for the file, write ./${snapshot}` : others;
  throw new UserError(`there is no snapshot ${snapshot}; ${advice}`);
}

async function snapshotNames(): Promise<string[]> {
  const files = (await readdir(snapshotsDirectory()).catch(ignoreMissing)) ?? [];
  const names = files.filter((file) => file.endsWith(extension)).map((file) => file.slice(0, -extension.length));
  return names.filter(isSnapshotName).sort();
}

/** The snapshots that have a name. Of an unreadable one, only the name, size and file are known. */
export async function describeSnapshots() {
  const snapshots = [];
  for (const name of await snapshotNames()) {
    const file = snapshotFile(name);
    const { createdAt, runtime, volumes, images } =
      (await peekManifest(createReadStream(file, { highWaterMark: 2 ** 20 }))) ?? {};
    snapshots.push({ name, createdAt, bytes: statSync(file).size, runtime, volumes, images, file });
  }
  return snapshots;
}

/** The files of snapshots that have a name. @throws UserError if one does not exist */
export async function findNamedSnapshots(names: readonly string[]): Promise<string[]> {
  const path = names.find((name) => !isSnapshotName(name));
  if (path !== undefined) throw new UserError(`${path} is not the name of a snapshot; nestor snapshot list shows them`);
  return [...new Set(await Promise.all(names.map(existingSnapshotFile)))];
}

/** Deletes files of `findNamedSnapshots`, and the drafts that killed saves have left beside them. */
export async function deleteSnapshots(files: readonly string[], onDeleted: (file: string) => void): Promise<void> {
  for (const file of files) {
    await rm(file);
    onDeleted(file);
  }
  await removeAbandonedDrafts(snapshotsDirectory());
}

/** The path under which this process writes a snapshot. */
export function draftFile(file: string): string {
  return `${file}.nestor-${process.pid}.part`;
}

/** Removes the drafts that killed processes of this user have left in a folder. */
export async function removeAbandonedDrafts(folder: string): Promise<void> {
  for (const name of (await readdir(folder).catch(ignoreMissing)) ?? []) {
    const pid = Number(/\.nestor-(\d+)\.part$/.exec(name)?.[1]);
    // In a container, each run may get the same process ID.
    if (pid === process.pid || (pid > 0 && identify(pid) === undefined))
      await unlink(join(folder, name)).catch(ignoreCodes('ENOENT', 'EPERM', 'EACCES'));
  }
}
