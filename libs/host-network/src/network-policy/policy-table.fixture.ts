import { type Namespace, type NetworkPolicy, type Pod } from '#api';
import { type DeepReadonly } from '#machinery';
import { type NftTable } from '#network';
import { CompiledPolicies, type PolicyTableOptions } from './policy-table';

/** The table for NetworkPolicies on one host. */
export function computePolicyTable(
  policies: readonly DeepReadonly<NetworkPolicy>[],
  namespaces: readonly DeepReadonly<Namespace>[],
  pods: readonly DeepReadonly<Pod>[],
  options: PolicyTableOptions,
): NftTable {
  return new CompiledPolicies(policies, namespaces, options).table(pods, 'ip');
}
