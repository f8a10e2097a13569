import { statSync } from 'node:fs';
import { join } from 'node:path';
import { hasOnlyVolumes } from '#cluster';
import { UserError } from '#machinery';
import { KubeletFiles } from '../../../../../composition';

/** @throws UserError if a kubelet cannot work here, or if it and the node agent would both have the pods of one node */
export function checkKubeletMode(
  { dataDir, kubelet = false }: { readonly dataDir: string; readonly kubelet?: boolean },
  variables: Readonly<Record<string, string>>,
): void {
  const reset = 'drain the node and run nestor node reset first';
  const hasKubelet = new KubeletFiles(dataDir).exist();
  if (hasKubelet && !kubelet) throw new UserError(`a kubelet runs the pods of this worker; add --kubelet, or ${reset}`);
  if (!kubelet) return;
  if (!hasKubelet && !hasOnlyVolumes(join(dataDir, 'nodes')))
    throw new UserError(`Nestor's node agent has pods in ${dataDir}; omit --kubelet, or ${reset}`);
  if ((variables['CLUSTER_CIDR'] ?? process.env['CLUSTER_CIDR'])?.includes(':'))
    throw new UserError('--kubelet does not support dual-stack clusters; omit it to join as an ordinary worker');
}

/** Empty if the node agent has written the kubelet's files after `since`. */
export function kubeletFileProblems(dataDir: string, since: number): string[] {
  const { flags } = new KubeletFiles(dataDir);
  const writtenAt = statSync(flags, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  return writtenAt > since ? [] : [`its node agent has not written ${flags}`];
}
