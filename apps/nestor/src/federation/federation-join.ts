import { type Resource, resources } from '#api';
import { clusterFinalizer, clusters, credentialsNamespace, memberAccount } from '#api/federation';
import { type ObjectClient } from '#client';
import { type AdministratorOptions, asAdministrator, readCredentials, withCluster } from '#cluster';
import {
  type DeepReadonly,
  delay,
  ignoring,
  isDns1123Label,
  type KubernetesObject,
  systemClock,
  UserError,
} from '#machinery';
import { noFederation } from './no-federation';

export interface JoinOptions extends AdministratorOptions {
  readonly clusterKubeconfig: string;
  readonly label?: string;
  readonly region?: string;
}

const fieldManager = 'nestor-cli';
const controller = 'system:federation';
const rbac = 'rbac.authorization.k8s.io';
const tokenPollMs = 100;
const tokenPatienceMs = 30_000;

/**
 * Creates an account for the federation on the cluster that joins, and registers the cluster. The administrator's own credentials are not
 * stored.
 */
export async function joinFederation(name: string, options: JoinOptions): Promise<void> {
  if (!isDns1123Label(name)) throw new UserError('the name may have lower case letters, digits and hyphens');
  const labels = parseLabels(options.label);
  const member = await readCredentials({ dataDir: options.dataDir, kubeconfig: options.clusterKubeconfig });
  const { server, ca: caPem, servername, proxyUrl } = member;
  if (caPem === undefined)
    throw new UserError(
      `the kubeconfig ${options.clusterKubeconfig} has no certificate-authority, which the federation needs`,
    );
  if (servername !== undefined || proxyUrl !== undefined)
    console.error(
      `Warning: the federation connects to ${server} without a proxy or tls-server-name; the member is not ready unless that works.`,
    );
  await asAdministrator(options, async (client) => {
    if ((await ignoring(client.list(clusters, { limit: 1 }), 'NotFound')) === undefined)
      throw new UserError(noFederation);
    const token = await withCluster(member, (remote) => createAccount(remote, memberAccount(name)));
    await storeCredentials(client, name, { token, caBundle: caPem });
    await apply(client, clusters, {
      apiVersion: 'cluster.karmada.io/v1alpha1',
      kind: 'Cluster',
      metadata: { name, labels, finalizers: [clusterFinalizer] },
      spec: {
        syncMode: 'Push',
        apiEndpoint: server,
        secretRef: { namespace: credentialsNamespace, name },
        ...(options.region === undefined ? {} : { region: options.region }),
      },
    });
  });
  console.log(`cluster "${name}" joined the federation`);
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
  for (const deadline = Date.now() + tokenPatienceMs; Date.now() < deadline; await delay(systemClock, tokenPollMs)) {
    const { data } = await apply(client, resources.secrets, secret);
    if (data?.['token'] !== undefined) return Buffer.from(data['token'], 'base64').toString('utf8');
  }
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

function parseLabels(text = ''): Record<string, string> {
  const pairs = text.split(',').filter((pair) => pair !== '');
  return Object.fromEntries(
    pairs.map((pair) => {
      const [, key, value] = /^([^=]+)=(.*)$/.exec(pair) ?? [];
      if (key === undefined || value === undefined) throw new UserError(`"${pair}" is no label; write key=value`);
      return [key, value];
    }),
  );
}
