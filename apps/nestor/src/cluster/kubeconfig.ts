import { readFile } from 'node:fs/promises';
import { commandFor, dataDirectory } from '#cluster';
import { UserError } from '#terminal';

/** Prints the administrator's kubeconfig, or its path. */
export async function printKubeconfig(options: { dataDir: string; path: boolean }): Promise<void> {
  const directory = dataDirectory(options.dataDir);
  const { kubeconfig } = directory;
  try {
    const text = await readFile(kubeconfig, 'utf8');
    process.stdout.write(options.path ? `${kubeconfig}\n` : text);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    throw new UserError(`there is no cluster in ${options.dataDir}; start one with: ${commandFor(directory, 'up')}`);
  }
}
