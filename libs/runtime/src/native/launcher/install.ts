import { copyFile, chmod, mkdir, readdir, readFile, rename } from 'node:fs/promises';
import path from 'node:path';
import { exists } from '#host';

const source = path.join(__dirname, 'perl');

/** The path of a program in this installation. Only for processes that do not outlive this one. */
export function perlProgram(name: string): string {
  return path.join(source, name);
}

export interface LauncherPrograms {
  readonly launcher: string;
  readonly supervisor: string;
  /** Runs crun on machines whose cgroup mounts it would reject. */
  readonly crun: string;
}

/**
 * Copies the programs to the runtime's directory, because supervisors run them even after this installation has been removed or
 * updated.
 */
export async function installLauncher(directory: string): Promise<LauncherPrograms> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  for (const name of await readdir(source)) {
    // Needs no space if nothing has changed, so that containers can be removed from a full disk.
    if (await isSame(path.join(source, name), path.join(directory, name))) continue;
    const temporary = path.join(directory, `${name}.new`);
    await copyFile(path.join(source, name), temporary);
    await chmod(temporary, 0o700);
    await rename(temporary, path.join(directory, name));
  }
  const installed = (name: string): string => path.join(directory, `${name}.pl`);
  return { launcher: installed('launcher'), supervisor: installed('supervisor'), crun: installed('crun') };
}

async function isSame(original: string, copy: string): Promise<boolean> {
  return (await exists(copy)) && (await readFile(copy)).equals(await readFile(original));
}
