import { type ConfigMap, resources } from '#api';
import { type DeepReadonly } from '#machinery';
import { type ClusterInfo, bootstrapTokens, clusterInfoKubeconfig, readClusterInfo } from '#pki';
import { type Bootstrap } from './bootstrap';

const { namespace, name, kubeconfigKey } = bootstrapTokens.clusterInfo;

/**
 * Maintains `kube-public/cluster-info`, from which joining nodes learn the cluster's address and certificate authority.
 * The bootstrap signer adds the signatures.
 */
export class ClusterInfoPublisher {
  private readonly wanted: ConfigMap;
  /**
   * Text of another gateway that was parsed and accepted. Comparing it is a hundred times cheaper than parsing it
   * again.
   */
  private accepted: string | undefined;

  constructor(private readonly info: ClusterInfo) {
    this.wanted = {
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace, name },
      data: { [kubeconfigKey]: clusterInfoKubeconfig(info) },
    };
  }

  /**
   * @param mayMove whether to replace a different address. Only at start: otherwise gateways would overwrite each
   * other's address forever.
   */
  async ensure(bootstrap: Bootstrap, mayMove: boolean): Promise<void> {
    await bootstrap.ensureAll(resources.configMaps, [this.wanted], (existing: DeepReadonly<ConfigMap>) => {
      if (this.isGood(existing.data?.[kubeconfigKey] ?? '', mayMove)) return undefined;
      const copy = structuredClone(existing) as ConfigMap;
      copy.data = { ...copy.data, ...this.wanted.data };
      return copy;
    });
  }

  private isGood(text: string, mayMove: boolean): boolean {
    if (text === this.wanted.data?.[kubeconfigKey] || (text === this.accepted && !mayMove)) return true;
    const known = readClusterInfo(text);
    if (known?.caPem !== this.info.caPem) return false;
    if (known.server !== this.info.server && mayMove) return false;
    this.accepted = text;
    return true;
  }
}
