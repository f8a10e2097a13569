import { credentialsNamespace } from '#api/federation';
import { type DeepReadonly, type KubernetesObject } from '#machinery';

/**
 * Objects that no policy places: objects of the control plane itself, the credentials of member clusters, and what every cluster creates on its
 * own. A policy for all Secrets would otherwise give each member the credentials of the others.
 */
export function isReserved(object: DeepReadonly<KubernetesObject>): boolean {
  const { apiVersion = '', kind = '', metadata: { namespace = '', name = '' } = {} } = object;
  if (namespace === credentialsNamespace || namespace.startsWith('kube-')) return true;
  if (/^[^/]+\.karmada\.io\//.test(apiVersion)) return true;
  if (apiVersion !== 'v1') return false;
  const { type } = object as { readonly type?: string };
  return (
    (kind === 'ConfigMap' && name === 'kube-root-ca.crt') ||
    (kind === 'Secret' && type === 'kubernetes.io/service-account-token') ||
    (kind === 'Service' && namespace === 'default' && name === 'kubernetes') ||
    (kind === 'ServiceAccount' && name === 'default') ||
    (kind === 'Namespace' && (name === credentialsNamespace || name === 'default' || name.startsWith('kube-')))
  );
}
