/** Membership in a federation, for the commands that change it and the controller that follows it. */
export { type Cluster, type ClusterStatus, clusters, type Condition } from './src/cluster';
export { clusterFinalizer, credentialsNamespace, memberAccount } from './src/membership';
