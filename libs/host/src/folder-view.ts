import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { removeDirectory } from './directory-trees';

/** Folders of this machine, by their relative path in the view. */
export type ViewContents = ReadonlyMap<string, string>;

/** How to start a program that sees the view in its working directory. */
export interface FolderView {
  /** Goes before the program and its arguments. */
  readonly launcher: readonly string[];
  readonly cwd: string;
}

/** With `nosymfollow`, a container cannot lead the program out of its volume by replacing a folder with a link. */
const MOUNT_OPTIONS = 'rbind,ro,nodev,nosymfollow';
const MOUNT_AND_RUN = 'mount --all --no-mtab --fstab "$0" && exec "$@"';

/**
 * Lets programs read folders under other paths. The mounts exist only in each program's own mount namespace, so they end with it, and the
 * program ends with this process.
 * @param place a folder that is replaced, and removed afterwards
 */
export async function withFolderView<T>(
  place: string,
  contents: ViewContents,
  use: (view: FolderView) => Promise<T>,
): Promise<T> {
  const cwd = join(place, 'root');
  const table = join(place, 'fstab');
  await removeDirectory(place);
  for (const path of ['.', ...contents.keys()]) await mkdir(join(cwd, path), { recursive: true, mode: 0o700 });
  const lines = [...contents].map(
    ([path, source]) => `${escapeField(source)} ${escapeField(join(cwd, path))} none ${MOUNT_OPTIONS} 0 0\n`,
  );
  await writeFile(table, lines.join(''));
  // As a slave, the namespace does not keep the mounts of pods that end meanwhile.
  const isolation = ['setpriv', '--pdeathsig', 'INT', 'unshare', '--mount', '--propagation', 'slave'];
  try {
    return await use({ launcher: [...isolation, 'sh', '-c', MOUNT_AND_RUN, table], cwd });
  } finally {
    await removeDirectory(place);
  }
}

function escapeField(path: string): string {
  return path.replace(/[ \t\n\\]/g, (character) => `\\${character.charCodeAt(0).toString(8).padStart(3, '0')}`);
}
