import { declareCustomResource } from '#api';
import {
  type OverridePolicy,
  type PropagationPolicy,
  type ResourceBinding,
  type ServiceExport,
  type ServiceImport,
} from './types';

const policies = 'policy.karmada.io/v1alpha1';
const work = 'work.karmada.io/v1alpha2';
const multicluster = 'multicluster.x-k8s.io/v1alpha1';
const categories = ['karmada-io'];

export const propagationPolicies = declareCustomResource<PropagationPolicy>(policies, 'PropagationPolicy', {
  plural: 'propagationpolicies',
  shortNames: ['pp'],
  namespaced: true,
  categories,
});
export const clusterPropagationPolicies = declareCustomResource<PropagationPolicy>(
  policies,
  'ClusterPropagationPolicy',
  { plural: 'clusterpropagationpolicies', shortNames: ['cpp'], namespaced: false, categories },
);
export const overridePolicies = declareCustomResource<OverridePolicy>(policies, 'OverridePolicy', {
  plural: 'overridepolicies',
  shortNames: ['op'],
  namespaced: true,
  categories,
});
export const clusterOverridePolicies = declareCustomResource<OverridePolicy>(policies, 'ClusterOverridePolicy', {
  plural: 'clusteroverridepolicies',
  shortNames: ['cop'],
  namespaced: false,
  categories,
});
export const resourceBindings = declareCustomResource<ResourceBinding>(work, 'ResourceBinding', {
  shortNames: ['rb'],
  namespaced: true,
  hasStatus: true,
  categories,
});
export const clusterResourceBindings = declareCustomResource<ResourceBinding>(work, 'ClusterResourceBinding', {
  shortNames: ['crb'],
  namespaced: false,
  hasStatus: true,
  categories,
});
/** The Multi-Cluster Services API. */
export const serviceExports = declareCustomResource<ServiceExport>(multicluster, 'ServiceExport', {
  shortNames: ['svcex'],
  namespaced: true,
  hasStatus: true,
});
export const serviceImports = declareCustomResource<ServiceImport>(multicluster, 'ServiceImport', {
  shortNames: ['svcim'],
  namespaced: true,
  hasStatus: true,
});
