/** Keeps a Cluster until the controller has moved its workloads to others. Karmada uses the same name. */
export const clusterFinalizer = 'karmada.io/cluster-controller';

/** The namespace for the credentials of member clusters. Only the federation controller may read its Secrets. */
export const credentialsNamespace = 'nestor-federation';

/** The name of the federation's ServiceAccount and ClusterRoleBinding on a member. @param cluster name of the member */
export function memberAccount(cluster: string): string {
  return `nestor-federation-${cluster}`;
}
