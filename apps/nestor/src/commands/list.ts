import { existsSync, realpathSync } from 'node:fs';
import { kubeconfigPaths } from '#client';
import { readKubeconfigDocument } from '../contexts/kubeconfig-files';
import { namedDirectories } from '../data-directory/cluster-names';
import { type DataDirectory, dataDirectory } from '../data-directory/data-directory';
import { alignColumns } from '../terminal/columns';
import { printJson } from '../terminal/output';
import { terminalText } from '../terminal/terminal-text';
import { inspectCluster } from '../up/summary';

/** Prints the clusters of this user, running or not. */
export async function listClusters({ output }: { readonly output?: 'json' | 'name' }): Promise<void> {
  const clusters = await Promise.all((await findClusters()).map(inspectCluster));
  if (output === 'json') return printJson(clusters);
  if (output === 'name') return clusters.flatMap(({ name }) => name ?? []).forEach((name) => console.log(name));
  if (clusters.length === 0) return console.error('No clusters found. Start one with: nestor up');
  const rows = clusters.map(({ name, status, runtime, nodes, server, context, dataDir }) =>
    [name, status, runtime, nodes, server, context, dataDir].map((cell) => terminalText(String(cell ?? '-'))),
  );
  console.log(alignColumns([['NAME', 'STATUS', 'RUNTIME', 'NODES', 'SERVER', 'CONTEXT', 'DATA DIRECTORY'], ...rows]));
}

/** A cluster of `--data-dir` is found by its context. */
async function findClusters(): Promise<DataDirectory[]> {
  // A broken kubeconfig must not hide the named clusters.
  const kubeconfigs = await Promise.allSettled(kubeconfigPaths(process.env).map(readKubeconfigDocument));
  const merged = kubeconfigs.flatMap((read) => (read.status === 'fulfilled' ? read.value.dataDirs() : []));
  const byRealPath = new Map<string, DataDirectory>();
  for (const directory of [...(await namedDirectories()), ...merged].map(dataDirectory)) {
    if (!existsSync(directory.clusterFile)) continue;
    const real = realpathSync(directory.root);
    if (!byRealPath.has(real)) byRealPath.set(real, directory);
  }
  return [...byRealPath.values()];
}
