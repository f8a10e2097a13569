import { declareCustomResource, type Taint } from '#api';
import { type KubernetesObject } from '#machinery';

/** `metav1.Condition`. */
export interface Condition {
  type: string;
  status: 'True' | 'False' | 'Unknown';
  reason: string;
  message: string;
  lastTransitionTime: string;
}

/** A member cluster: `cluster.karmada.io/v1alpha1`. */
export interface Cluster extends KubernetesObject {
  spec: {
    syncMode: 'Push';
    apiEndpoint?: string;
    secretRef?: { namespace: string; name: string };
    provider?: string;
    region?: string;
    zones?: string[];
    taints?: Taint[];
  };
  status?: ClusterStatus;
}

export interface ClusterStatus {
  kubernetesVersion?: string;
  conditions?: Condition[];
  nodeSummary?: { totalNum: number; readyNum: number };
  resourceSummary?: { allocatable: Record<string, string>; allocated: Record<string, string> };
}

/** The federation controller installs the definition. */
export const clusters = declareCustomResource<Cluster>('cluster.karmada.io/v1alpha1', 'Cluster', {
  categories: ['karmada-io'],
  namespaced: false,
  hasStatus: true,
});
