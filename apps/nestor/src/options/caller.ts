import { existsSync } from 'node:fs';
import { type ClusterAccess, kubeconfigPaths, loadKubeconfig } from '#client';
import { type AdministratorOptions, dataDirectory } from '#cluster';

/**
 * The cluster that kubectl would use. The cluster in the data directory takes its place if the command line selects it, or if
 * kubectl has no configuration.
 */
export function callerAccess(
  { dataDir, kubeconfig, context }: AdministratorOptions,
  isDataDirChosen: boolean,
): Promise<ClusterAccess> {
  const own = dataDirectory(dataDir).kubeconfig;
  const isConfigured = Boolean(process.env['KUBECONFIG']) || kubeconfigPaths(process.env).some(existsSync);
  const usesOwn = isDataDirChosen || (!isConfigured && existsSync(own));
  return loadKubeconfig({
    context,
    ...(kubeconfig === undefined && usesOwn ? { kubeconfig: own, isLocal: true } : { kubeconfig }),
  });
}
