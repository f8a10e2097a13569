/**
 * `nestor/testing`: a cluster for tests. See docs/develop/testing.md.
 *
 * ```ts
 * await using cluster = await Cluster.start({ nodes: 2 });
 * await cluster.apply(yaml);
 * await cluster.waitFor('deployment/web', 'Available');
 * await cluster.advance('10m');
 * ```
 */
import { type HostModule } from './src/contract';
import { loadHost } from './src/load-host';

export { ApiError, hasReason, type Clock, type DeepReadonly, type KubernetesObject, type Timer } from '#machinery';
export { type ObjectClient } from '#client';
export { type Resource } from '#api';
export type * from '#api/types';
export { Cluster } from './src/cluster';
export {
  type Exploration,
  ExplorationError,
  type ExploredOperator,
  type FaultKind,
  type OperatorEnvironment,
  type Scenario,
} from './src/explore/types';
export { type ClusterMatchers, matchers } from './src/matchers';
export { type ObjectRef } from './src/object-ref';
export type * from './src/options';
export type * from './src/proxy/types';
export { type Fields, type ResourceClient } from './src/resource-client';
export { type Watch, type ObjectChange } from './src/watch';

/**
 * The built-in resources with their types: `cluster.client.get(resources.deployments, { namespace: 'default', name: 'web' })`.
 */
export const resources: HostModule['resources'] = loadHost().resources;
