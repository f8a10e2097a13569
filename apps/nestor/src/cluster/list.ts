import { existsSync, realpathSync } from 'node:fs';
import { kubeconfigPaths } from '#client';
import { dataDirectory, type DataDirectory, namedDirectories } from '#cluster';
import { alignColumns, printJson } from '#terminal';
import { inspectCluster, readKubeconfigDocument } from '../../../local';

/** Prints the clusters of this user, running or not. */
export async function listClusters({ output }: { readonly output?: 'json' | 'name' }): Promise<void> {
  const clusters = await Promise.all((await findClusters()).map(inspectCluster));
  if (output === 'json') return printJson(clusters);
  if (output === 'name') return clusters.flatMap(({ name }) => name ?? []).forEach((name) => console.log(name));
  if (clusters.length === 0) return console.error('No clusters found. Start one with: nestor up');
  const rows = clusters.map(({ name, status, runtime, nodes, server, context, dataDir }) =>
    [name, status, runtime, nodes, server, context, dataDir].map((cell) => String(cell ?? '-')),
  );
  console.log(alignColumns([['NAME', 'STATUS', 'RUNTIME', 'NODES', 'SERVER', 'CONTEXT', 'DATA DIRECTORY'], ...rows]));
}

/** A cluster of `--data-dir` is found by its context. */
export async function findClusters(): Promise<DataDirectory[]> {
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
