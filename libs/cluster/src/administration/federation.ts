import { type Resource, resources } from '#api';
import { type Cluster, clusterFinalizer, clusters, credentialsNamespace, memberAccount } from '#api/federation';
import { type ClusterAccess, type ObjectClient } from '#client';
import {
  type DeepReadonly,
  hasReason,
  ignoring,
  type KubernetesObject,
  pollUntil,
  systemClock,
  UserError,
} from '#machinery';
import { withCluster } from '../administrator';

const noFederation =
  'the cluster is no federation; start one with nestor up --federation, and select it with --data-dir or --kubeconfig';
const fieldManager = 'nestor-cli';
const controller = 'system:federation';
const rbac = 'rbac.authorization.k8s.io';
const tokenPollMs = 100;
const tokenPatienceMs = 30_000;

/** What policies select a member by. */
interface Placement {
  readonly labels: Record<string, string>;
  readonly region?: string;
}

/** The member clusters of a federation. Each method throws a `UserError` if the client's cluster is no federation. */
export class FederationMembers {
  constructor(private readonly client: ObjectClient) {}

  /**
   * Creates an account for the federation on the cluster that joins, and registers the cluster.
   * @param member the credentials of that cluster's administrator, which are not stored
   */
  async join(
    name: string,
    member: ClusterAccess & { readonly ca: string },
    { labels, region }: Placement,
  ): Promise<void> {
    const { client } = this;
    if ((await ignoring(client.list(clusters, { limit: 1 }), 'NotFound')) === undefined)
      throw new UserError(noFederation);
    const token = await withCluster(member, (remote) => createAccount(remote, memberAccount(name)));
    await storeCredentials(client, name, { token, caBundle: member.ca });
    await apply(client, clusters, {
      apiVersion: 'cluster.karmada.io/v1alpha1',
      kind: 'Cluster',
      metadata: { name, labels, finalizers: [clusterFinalizer] },
      spec: {
        syncMode: 'Push',
        apiEndpoint: member.server,
        secretRef: { namespace: credentialsNamespace, name },
        ...(region === undefined ? {} : { region }),
      },
    });
  }

  async list(): Promise<readonly DeepReadonly<Cluster>[]> {
    const members = await ignoring(this.client.list(clusters), 'NotFound');
    if (members === undefined) throw new UserError(noFederation);
    return members.items;
  }

  /** The federation controller first moves the cluster's workloads to the other members. */
  async remove(name: string): Promise<void> {
    await this.list();
    try {
      await this.client.delete(clusters, { namespace: '', name });
    } catch (error) {
      if (hasReason(error, 'NotFound')) throw new UserError(`there is no cluster ${name} in the federation`);
      throw error;
    }
  }
}

/** Creates a ServiceAccount with all permissions, and resolves with its token. Everything is deleted with the ClusterRoleBinding. */
async function createAccount(client: ObjectClient, name: string): Promise<string> {
  const namespace = 'kube-system';
  const binding = await apply(client, resources.clusterRoleBindings, {
    apiVersion: `${rbac}/v1`,
    kind: 'ClusterRoleBinding',
    metadata: { name },
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: 'cluster-admin' },
    subjects: [{ kind: 'ServiceAccount', namespace, name }],
  });
  const owner = { apiVersion: `${rbac}/v1`, kind: 'ClusterRoleBinding', name, uid: binding.metadata?.uid ?? '' };
  const metadata = { namespace, name, ownerReferences: [owner] };
  await apply(client, resources.serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata });
  const annotations = { 'kubernetes.io/service-account.name': name };
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { ...metadata, annotations },
    type: 'kubernetes.io/service-account-token',
  };
  const token = await pollUntil(
    systemClock,
    { timeoutMs: tokenPatienceMs, intervalMs: tokenPollMs },
    async () => (await apply(client, resources.secrets, secret)).data?.['token'],
  );
  if (token !== undefined) return Buffer.from(token, 'base64').toString('utf8');
  throw new UserError('the cluster that joins issues no token for its ServiceAccount; look at its controller manager');
}

/** Stores credentials where only the federation controller may read them. */
async function storeCredentials(
  client: ObjectClient,
  name: string,
  credentials: Readonly<Record<string, string>>,
): Promise<void> {
  const metadata = { namespace: credentialsNamespace, name: 'member-credentials' };
  await apply(client, resources.namespaces, {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: credentialsNamespace },
  });
  await apply(client, resources.roles, {
    apiVersion: `${rbac}/v1`,
    kind: 'Role',
    metadata,
    rules: [{ apiGroups: [''], resources: ['secrets'], verbs: ['get', 'delete'] }],
  });
  await apply(client, resources.roleBindings, {
    apiVersion: `${rbac}/v1`,
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: rbac, kind: 'Role', name: metadata.name },
    subjects: [{ apiGroup: rbac, kind: 'User', name: controller }],
  });
  const data = Object.entries(credentials).map(([key, text]) => [key, Buffer.from(text).toString('base64')]);
  await apply(client, resources.secrets, {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace: credentialsNamespace, name },
    data: Object.fromEntries(data) as Record<string, string>,
  });
}

function apply<T extends KubernetesObject>(
  client: ObjectClient,
  resource: Resource<T>,
  object: T,
): Promise<DeepReadonly<T>> {
  const { namespace = '', name = '' } = object.metadata ?? {};
  return client.patch(resource, { namespace, name }, 'apply', object, { fieldManager, force: true });
}
