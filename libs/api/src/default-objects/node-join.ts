// The roles and bindings that nodes need to join, with kubeadm's names.
import { type ClusterRole, type ClusterRoleBinding, type Role, type RoleBinding } from '../generated/types';
import { clusterRoleRef, group, roleRef, rule, user } from './rules';

const apiVersion = 'rbac.authorization.k8s.io/v1';
const bootstrappers = group('system:bootstrappers');
const nodes = group('system:nodes');
const signingRequests = 'system:certificates.k8s.io:certificatesigningrequests';
const getNodes = 'kubeadm:get-nodes';
const networkPolicies = 'nestor:network-policies';
const readClusterInfo = 'kubeadm:bootstrap-signer-clusterinfo';

export function joinClusterRoles(): ClusterRole[] {
  return [
    // A joining node checks whether its name is taken.
    { apiVersion, kind: 'ClusterRole', metadata: { name: getNodes }, rules: [rule('get', 'core', 'nodes')] },
    {
      apiVersion,
      kind: 'ClusterRole',
      metadata: { name: networkPolicies },
      rules: [
        rule('list watch', 'networking.k8s.io', 'networkpolicies'),
        rule('list watch', 'core', 'namespaces'),
        // Labels, addresses and ports of pods. The pods themselves are only readable on their own node.
        rule('list watch', 'network.nestor.dev', 'podaddresses'),
      ],
    },
  ];
}

/**
 * Requests for node certificates are approved for holders of a bootstrap token, and for nodes that renew their own certificate.
 */
export function joinClusterRoleBindings(): ClusterRoleBinding[] {
  return (
    [
      ['kubeadm:kubelet-bootstrap', 'system:node-bootstrapper', bootstrappers],
      ['kubeadm:node-autoapprove-bootstrap', `${signingRequests}:nodeclient`, bootstrappers],
      ['kubeadm:node-autoapprove-certificate-rotation', `${signingRequests}:selfnodeclient`, nodes],
      [getNodes, getNodes, bootstrappers],
      // The service proxy is part of the node agent. Upstream's kube-proxy has a ServiceAccount.
      ['nestor:node-proxier', 'system:node-proxier', nodes],
      // So is what applies NetworkPolicies. In other clusters, a network plugin does this.
      [networkPolicies, networkPolicies, nodes],
    ] as const
  ).map(([name, role, subject]) => ({
    apiVersion,
    kind: 'ClusterRoleBinding',
    metadata: { name },
    subjects: [subject],
    roleRef: clusterRoleRef(role),
  }));
}

/** Everyone can read `kube-public/cluster-info`, which has the cluster's CA certificate. */
export function joinRoles(): Role[] {
  return [
    {
      apiVersion,
      kind: 'Role',
      metadata: { namespace: 'kube-public', name: readClusterInfo },
      rules: [rule('get', 'core', 'configmaps', 'cluster-info')],
    },
  ];
}

export function joinRoleBindings(): RoleBinding[] {
  return [
    {
      apiVersion,
      kind: 'RoleBinding',
      metadata: { namespace: 'kube-public', name: readClusterInfo },
      subjects: [user('system:anonymous')],
      roleRef: roleRef(readClusterInfo),
    },
  ];
}
