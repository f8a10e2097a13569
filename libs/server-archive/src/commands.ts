import { spawnSync, type SpawnSyncOptions } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { join } from 'node:path';
import { packageRoot, version } from '#cluster';
import { errorMessage, formatBytes, UserError } from '#machinery';
import { type Dialog } from '#terminal';
import { makeServerArchive } from './make-archive';
import { type ServerArchitecture } from '../node';

/** `nestor server archive`. */
export async function saveServerArchive(
  dialog: Dialog,
  arch: ServerArchitecture,
  output = `nestor-${version}-linux-${arch}.tar.gz`,
): Promise<void> {
  const { path, sha256, bytes } = await makeServerArchive(dialog, arch);
  await copyFile(path, output).catch((error: unknown) => {
    throw new UserError(`cannot write ${output}: ${errorMessage(error)}. --output selects another file`);
  });
  dialog.say(`Wrote ${output} (${formatBytes(bytes)}, SHA-256 ${sha256})`);
}

/** `nestor compile`: stores V8's compiled code for this Node in the installation, unless it is there already. */
export function compileInstallation(): void {
  try {
    accessSync(join(packageRoot, 'dist/bundle'), constants.W_OK);
  } catch (error) {
    throw new UserError(
      `cannot store compiled code: ${errorMessage(error)}. Run this command as the owner of ${packageRoot}`,
    );
  }
  const program = join(packageRoot, 'dist/libs/process/bundle/compile.js');
  // To fill V8's code cache, the program runs nestor commands against a simulated cluster. Hide their output and their "Note:" lines,
  // which the user would take for messages about a real cluster.
  const options = { stdio: ['ignore', 'ignore', 'pipe'], encoding: 'utf8' } satisfies SpawnSyncOptions;
  const { status, signal, error, stderr } = spawnSync(process.execPath, [program], options);
  if (stderr) process.stderr.write(stderr.replaceAll(/^Note: .*\n/gm, ''));
  if (status === 0) return;
  const reason = error?.message ?? signal ?? `exit code ${status}`;
  throw new UserError(`cannot compile the bundle (${reason}). Nestor works without that, but starts more slowly`);
}
