import { Injectable } from '@nestjs/common';
import {
  type ClusterRole,
  type ClusterRoleBinding,
  type RbacSubject,
  resources,
  type Role,
  type RoleBinding,
  type RoleRef,
} from '#api';
import { type UserInfo } from '#kinds';
import { type DeepReadonly, getOrCreate, goQuote } from '#machinery';
import { type ResourceCache } from '../../core/cache/resource-cache';
import { ResourceTable } from '../../core/resources/resource-table';
import { type Attributes, type Authorizer, type Verdict } from './attributes';
import { allPermissions, type Rule, ruleAllows } from './rules';

type Binding = DeepReadonly<RoleBinding | ClusterRoleBinding>;

/** The rules that a user has through one binding; `error` if the binding references a missing role. */
interface Grant {
  readonly rules: readonly Rule[];
  /** Of a request that these rules allow. */
  readonly reason: string;
  readonly error?: string;
}

/** What is derived from one state of the ClusterRoles and ClusterRoleBindings. */
interface ClusterGrants {
  /** The sum of `changes` of both caches. */
  readonly changes: number;
  readonly index: BindingIndex;
  /** A connection or token has the same user object for all of its requests. */
  readonly byUser: WeakMap<UserInfo, readonly Grant[]>;
}

/** Upstream's `RBAC` authorization mode on the watch caches. It does no I/O and is as fresh as the caches. */
@Injectable()
export class RbacAuthorizer implements Authorizer {
  private readonly roles: ResourceCache;
  private readonly roleBindings: ResourceCache;
  private readonly clusterRoles: ResourceCache;
  private readonly clusterRoleBindings: ResourceCache;
  private clusterGrants: ClusterGrants | undefined;

  constructor(table: ResourceTable) {
    this.roles = table.require(resources.roles).cache;
    this.roleBindings = table.require(resources.roleBindings).cache;
    this.clusterRoles = table.require(resources.clusterRoles).cache;
    this.clusterRoleBindings = table.require(resources.clusterRoleBindings).cache;
  }

  authorize(attributes: Attributes): Verdict {
    if (attributes.user.groups.includes('system:masters')) return { allowed: true, reason: '' };
    const errors: string[] = [];
    for (const grant of this.grants(attributes.user, attributes.namespace)) {
      if (grant.error !== undefined) errors.push(grant.error);
      if (grant.rules.some((rule) => ruleAllows(rule, attributes))) return { allowed: true, reason: grant.reason };
    }
    if (errors.length === 0) return { allowed: false, reason: '' };
    const distinct = [...new Set(errors)];
    return {
      allowed: false,
      reason: `RBAC: ${distinct.length === 1 ? (distinct[0] ?? '') : `[${distinct.join(', ')}]`}`,
    };
  }

  /** Every rule that applies to a user, cluster-wide and in a namespace ('' for none). */
  rulesFor(user: UserInfo, namespace: string): Rule[] {
    if (user.groups.includes('system:masters')) return [...allPermissions];
    return [...this.grants(user, namespace)].flatMap(({ rules }) => [...rules]);
  }

  /** The rules of the role that a binding in `namespace` refers to; undefined if it does not exist. */
  rulesOfRole(reference: DeepReadonly<RoleRef>, namespace: string): readonly Rule[] | undefined {
    const { clusterRoles, roles } = this;
    const found =
      reference.kind === 'ClusterRole'
        ? clusterRoles.get(`${clusterRoles.prefix}${reference.name}`)
        : roles.get(`${roles.prefix}${namespace}/${reference.name}`);
    return found === undefined ? undefined : ((found.object as DeepReadonly<ClusterRole | Role>).rules ?? []);
  }

  private *grants(user: UserInfo, namespace: string): Generator<Grant> {
    const { index, byUser } = this.currentClusterGrants();
    yield* getOrCreate(byUser, user, () => index.of(user).flatMap((binding) => this.grantOf(binding, user, '') ?? []));
    if (namespace === '') return;
    const { roleBindings } = this;
    for (const { object } of roleBindings.range(`${roleBindings.prefix}${namespace}/`)) {
      const grant = this.grantOf(object as Binding, user, namespace);
      if (grant !== undefined) yield grant;
    }
  }

  private currentClusterGrants(): ClusterGrants {
    const { clusterRoles, clusterRoleBindings } = this;
    const changes = clusterRoles.changes + clusterRoleBindings.changes;
    if (this.clusterGrants?.changes !== changes) {
      const bindings = clusterRoleBindings.range(clusterRoleBindings.prefix).map(({ object }) => object as Binding);
      this.clusterGrants = { changes, index: new BindingIndex(bindings), byUser: new WeakMap() };
    }
    return this.clusterGrants;
  }

  /** Undefined if the binding does not apply to the user. */
  private grantOf(binding: Binding, user: UserInfo, namespace: string): Grant | undefined {
    const subject = binding.subjects?.find((candidate) => appliesTo(candidate, user, namespace));
    if (subject === undefined) return undefined;
    const { roleRef, metadata: { name = '' } = {} } = binding;
    const rules = this.rulesOfRole(roleRef, namespace);
    if (rules === undefined) {
      const kind = roleRef.kind === 'ClusterRole' ? 'clusterrole' : 'role';
      return { rules: [], reason: '', error: `${kind}.rbac.authorization.k8s.io ${goQuote(roleRef.name)} not found` };
    }
    const source =
      namespace === '' ? `ClusterRoleBinding ${goQuote(name)}` : `RoleBinding ${goQuote(`${name}/${namespace}`)}`;
    const role = `${roleRef.kind} ${goQuote(roleRef.name)}`;
    return { rules, reason: `RBAC: allowed by ${source} of ${role} to ${describeSubject(subject, namespace)}` };
  }
}

/** Finds the ClusterRoleBindings of a user, since every request asks for them and most bindings are for others. */
class BindingIndex {
  /** Positions in `bindings`, by the name of a user or group. */
  private readonly users = new Map<string, Set<number>>();
  private readonly groups = new Map<string, Set<number>>();

  constructor(private readonly bindings: readonly Binding[]) {
    for (const [position, { subjects = [] }] of bindings.entries()) {
      for (const { kind, namespace, name } of subjects) {
        const subject = kind === 'ServiceAccount' ? `system:serviceaccount:${namespace}:${name}` : name;
        const index = kind === 'Group' ? this.groups : this.users;
        const positions = index.get(subject) ?? new Set();
        index.set(subject, positions.add(position));
      }
    }
  }

  /** The bindings that apply to a user, in their original order. */
  of({ name, groups }: UserInfo): readonly Binding[] {
    const found = new Set(this.users.get(name));
    for (const group of groups) for (const position of this.groups.get(group) ?? []) found.add(position);
    return [...found].sort((a, b) => a - b).flatMap((position) => this.bindings[position] ?? []);
  }
}

function appliesTo(subject: DeepReadonly<RbacSubject>, user: UserInfo, namespace: string): boolean {
  switch (subject.kind) {
    case 'User':
      return user.name === subject.name;
    case 'Group':
      return user.groups.includes(subject.name);
    case 'ServiceAccount': {
      const home = subject.namespace ?? namespace;
      return home !== '' && user.name === `system:serviceaccount:${home}:${subject.name}`;
    }
    default:
      return false;
  }
}

function describeSubject(subject: DeepReadonly<RbacSubject>, namespace: string): string {
  if (subject.kind !== 'ServiceAccount') return `${subject.kind} ${goQuote(subject.name)}`;
  return `ServiceAccount ${goQuote(`${subject.name}/${subject.namespace ?? namespace}`)}`;
}
