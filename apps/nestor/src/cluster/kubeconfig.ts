import { commandFor, dataDirectory } from '#cluster';
import { readOptional } from '#host';
import { UserError } from '#machinery';

/** Prints the administrator's kubeconfig, or its path. */
export async function printKubeconfig(options: { dataDir: string; path: boolean }): Promise<void> {
  const directory = dataDirectory(options.dataDir);
  const { kubeconfig } = directory;
  const text = await readOptional(kubeconfig);
  if (text === undefined)
    throw new UserError(`there is no cluster in ${options.dataDir}; start one with: ${commandFor(directory, 'up')}`);
  process.stdout.write(options.path ? `${kubeconfig}\n` : text);
}
