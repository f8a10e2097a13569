import { type ClusterRoleBinding, type Resource, resources, type RoleBinding } from '#api';
import { type ObjectClient } from '#client';
import { type DeepReadonly, ignoring, isDns1123Subdomain, keyOf, UserError } from '#machinery';
import { nameRisk, type Risk } from '#plans';
import { teamOf, userNames } from '#teams';

/** A role, and where it applies. */
interface Grant {
  readonly role: string;
  /** Null: the whole cluster. */
  readonly namespace: string | null;
}

interface User {
  readonly name: string;
  /** The name in RBAC and in the audit log. */
  readonly username: string;
  readonly created: string;
  /** When the token of `add` expires. It is issued a moment after the user's creation, so this may be slightly early. */
  readonly expires: string;
  readonly roles: readonly Grant[];
}

type Binding = DeepReadonly<RoleBinding | ClusterRoleBinding>;

const { namespace: HOME, label: LABEL } = userNames;
const MAX_NAME_LENGTH = 63;
const TOKEN_SECONDS = 3650 * 86_400;
const RBAC = 'rbac.authorization.k8s.io';

/**
 * A user is a ServiceAccount with role bindings. Kubernetes cannot revoke a certificate, but a token names the UID of its
 * ServiceAccount, so it ends with that object and does not fit a later one of the same name.
 */
export class ClusterUsers {
  constructor(private readonly client: ObjectClient) {}

  /**
   * @param namespaces none: the whole cluster
   * @param seconds the token's lifetime, at least 600
   * @returns the user's token, which the cluster does not store
   * @throws UserError if the user exists, or the role or a namespace does not
   */
  async add(name: string, role: string, namespaces: readonly string[], seconds = TOKEN_SECONDS): Promise<string> {
    requireUserName(name);
    const scopes = namespaces.length === 0 ? [undefined] : [...new Set(namespaces)];
    const bindings = await Promise.all(scopes.map((namespace) => this.bindingFor(name, role, namespace)));
    const uid = await this.createAccount(name, seconds);
    try {
      // An interrupted removal may have left some.
      await this.deleteBindings(name);
      for (const binding of bindings) await this.client.create(resourceOf(binding), withUserUid(binding, uid));
      const { status } = await this.client.createSubresource<object, { status: { token: string } }>(
        resources.serviceAccounts,
        { namespace: HOME, name },
        'token',
        { apiVersion: 'authentication.k8s.io/v1', kind: 'TokenRequest', spec: { expirationSeconds: seconds } },
      );
      return status.token;
    } catch (error) {
      await this.remove(name);
      throw error;
    }
  }

  /** Gives an existing user a role in a further namespace. @throws UserError */
  async grant(name: string, role: string, namespace: string): Promise<void> {
    const { items } = await this.client.list(resources.serviceAccounts, { namespace: HOME, labelSelector: LABEL });
    const uid = items.find(({ metadata }) => metadata?.name === name)?.metadata?.uid;
    if (uid === undefined) throw new UserError(`there is no user ${name}; create one with nestor user add`);
    const binding = withUserUid(await this.bindingFor(name, role, namespace), uid);
    if (await ignoring(this.client.create(resources.roleBindings, binding), 'AlreadyExists')) return;
    throw new UserError(
      `${name} has a role in ${namespace}; end it with: kubectl delete rolebinding nestor-user:${name} -n ${namespace}`,
    );
  }

  /** What a user who may deploy to the namespace can reach beyond it. */
  async describeReach(name: string): Promise<string> {
    const namespace = await this.client.get(resources.namespaces, { namespace: '', name });
    const team = teamOf(namespace);
    if (team !== undefined) return `The limits of the team ${team} apply in ${name}.`;
    const level = namespace.metadata?.labels?.['pod-security.kubernetes.io/enforce'] ?? 'privileged';
    const takeover = level === 'privileged' ? "mount the machines' files and keys, " : '';
    return `${name} is not a team: whoever may deploy there can ${takeover}connect to pods of other namespaces, route any domain that no team has, and claim any storage. To prevent that, run: nestor team add ${name}`;
  }

  /**
   * A risk for each binding that names the user, but that `add` and `grant` did not create. Kubernetes applies such a binding to every user who
   * gets the name.
   */
  async findInheritedRoles(name: string): Promise<Risk[]> {
    const namesUser = ({ metadata, subjects = [] }: Binding): boolean =>
      subjects.some(({ kind, name: subject, namespace = metadata?.namespace }) =>
        kind === 'ServiceAccount'
          ? namespace === HOME && subject === name
          : kind === 'User' && subject === `system:serviceaccount:${HOME}:${name}`,
      );
    const others = (await this.bindings()).filter((one) => one.metadata?.labels?.[LABEL] !== name && namesUser(one));
    return others.map((binding) => {
      const kind = binding.metadata?.namespace === undefined ? 'ClusterRoleBinding' : 'RoleBinding';
      return {
        name: nameRisk('inherit-role', keyOf(binding)),
        harm: `The ${kind} ${keyOf(binding)} gives the role ${binding.roleRef?.name} to whoever has the name ${name}`,
        safeWay: 'Delete it if it was meant for somebody else',
      };
    });
  }

  async list(): Promise<User[]> {
    const [{ items }, bindings] = await Promise.all([
      this.client.list(resources.serviceAccounts, { namespace: HOME, labelSelector: LABEL }),
      this.bindings(LABEL),
    ]);
    return items.map(({ metadata: { name = '', creationTimestamp: created = '', annotations } = {} }) => ({
      name,
      username: `system:serviceaccount:${HOME}:${name}`,
      created,
      expires: computeExpiry(created, annotations?.[userNames.lifetimeAnnotation]),
      roles: bindings
        .filter(({ metadata }) => metadata?.labels?.[LABEL] === name)
        .map(({ metadata, roleRef }) => ({ role: roleRef?.name ?? '', namespace: metadata?.namespace ?? null })),
    }));
  }

  /** Can be repeated after an interruption. Throws a UserError if there is no such user. */
  async remove(name: string): Promise<void> {
    requireUserName(name);
    const key = { namespace: HOME, name };
    const { metadata } = (await ignoring(this.client.get(resources.serviceAccounts, key), 'NotFound')) ?? {};
    const exists = metadata?.labels?.[LABEL] === name;
    // First, because this ends the access.
    if (exists) await this.client.delete(resources.serviceAccounts, key, { preconditions: { uid: metadata.uid } });
    if ((await this.deleteBindings(name)) === 0 && !exists)
      throw new UserError(`there is no user ${name}; nestor user list prints the users`);
  }

  /** @returns its UID */
  private async createAccount(name: string, seconds: number): Promise<string> {
    const { client } = this;
    const home = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: HOME } } as const;
    await ignoring(client.create(resources.namespaces, home), 'AlreadyExists');
    const annotations = { [userNames.lifetimeAnnotation]: String(seconds) };
    const metadata = { namespace: HOME, name, labels: { [LABEL]: name }, annotations };
    const request = client.create(resources.serviceAccounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata });
    const account = await ignoring(request, 'AlreadyExists');
    if (account === undefined)
      throw new UserError(
        `the name ${name} is taken; choose another, add a namespace with nestor user grant, or run nestor user remove ${name} first`,
      );
    return account.metadata?.uid ?? '';
  }

  private async bindingFor(name: string, role: string, namespace: string | undefined): Promise<Binding> {
    if (namespace !== undefined && !(await this.has('namespaces', namespace)))
      throw new UserError(`there is no namespace "${namespace}"; create it with kubectl create namespace`);
    const isLocal = namespace !== undefined && (await this.has('roles', role, namespace));
    const roleName = isLocal ? role : await this.findClusterRole(role, namespace);
    return {
      apiVersion: `${RBAC}/v1`,
      kind: namespace === undefined ? 'ClusterRoleBinding' : 'RoleBinding',
      metadata: { namespace, name: `nestor-user:${name}`, labels: { [LABEL]: name } },
      roleRef: { apiGroup: RBAC, kind: isLocal ? 'Role' : 'ClusterRole', name: roleName },
      subjects: [{ kind: 'ServiceAccount', namespace: HOME, name }],
    };
  }

  /** `deploy` is short for Nestor's role, unless the cluster has a role of that name. */
  private async findClusterRole(role: string, namespace: string | undefined): Promise<string> {
    if (await this.has('clusterRoles', role)) return role;
    if (role !== 'deploy') {
      const where = namespace === undefined ? '' : `, and no such Role in the namespace ${namespace}`;
      throw new UserError(`there is no ClusterRole "${role}"${where}; the usual ones are view, edit and admin`);
    }
    if (!(await this.has('clusterRoles', userNames.deployRole)))
      throw new UserError('the role deploy needs a cluster of nestor server 0.4.0 or later; use the role edit here');
    if (namespace === undefined)
      throw new UserError(
        'the role deploy needs --namespace; without it, the user could read every Secret of the cluster',
      );
    return userNames.deployRole;
  }

  private async has(kind: 'namespaces' | 'roles' | 'clusterRoles', name: string, namespace = ''): Promise<boolean> {
    // These would change the path of the request.
    if (/^\.{0,2}$|[/%]/.test(name)) return false;
    const resource = resources[kind] as typeof resources.namespaces;
    return (await ignoring(this.client.get(resource, { namespace, name }), 'NotFound')) !== undefined;
  }

  private async bindings(labelSelector?: string): Promise<Binding[]> {
    const [local, global] = await Promise.all([
      this.client.list(resources.roleBindings, { labelSelector }),
      this.client.list(resources.clusterRoleBindings, { labelSelector }),
    ]);
    return [...global.items, ...local.items];
  }

  /** @returns how many there were */
  private async deleteBindings(user: string): Promise<number> {
    const bindings = await this.bindings(`${LABEL}=${user}`);
    for (const binding of bindings) {
      const { namespace = '', name = '' } = binding.metadata ?? {};
      await ignoring(this.client.delete(resourceOf(binding), { namespace, name }), 'NotFound');
    }
    return bindings.length;
  }
}

/** Users of earlier versions have no annotation, and the default lifetime. */
function computeExpiry(created: string, lifetime: string | undefined): string {
  const expiry = new Date(Date.parse(created) + Number(lifetime ?? TOKEN_SECONDS) * 1000);
  return Number.isNaN(expiry.getTime()) ? '' : expiry.toISOString().replace('.000Z', 'Z');
}

/** Admission refuses to create such a binding again, as a restore would, for a later user with the same name. */
function withUserUid(binding: Binding, uid: string): Binding {
  return { ...binding, metadata: { ...binding.metadata, annotations: { [userNames.uidAnnotation]: uid } } };
}

/** Both kinds have the same fields. */
function resourceOf({ metadata }: Binding): Resource<RoleBinding> {
  return metadata?.namespace === undefined ? resources.clusterRoleBindings : resources.roleBindings;
}

function requireUserName(name: string): void {
  // Kubernetes creates this ServiceAccount in every namespace.
  if (name === 'default') throw new UserError('the name default is reserved; choose another');
  if (name.length <= MAX_NAME_LENGTH && isDns1123Subdomain(name).length === 0) return;
  throw new UserError(
    `"${name}" is no valid user name: use up to ${MAX_NAME_LENGTH} lower-case letters, digits, hyphens and dots, such as ann.lee`,
  );
}
