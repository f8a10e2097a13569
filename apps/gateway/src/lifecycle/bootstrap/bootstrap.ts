import { Inject, Injectable } from '@nestjs/common';
import {
  type ClusterRole,
  type ClusterRoleBinding,
  type CustomResourceDefinition,
  type DeclaredRole,
  type RbacSubject,
  type ResourceDefinition,
  type Role,
  type RoleBinding,
  defaultClusterRoleBindings,
  defaultClusterRoles,
  defaultFlowSchemas,
  defaultNamespaces,
  defaultPriorityClasses,
  defaultPriorityLevelConfigurations,
  defaultRoleBindings,
  defaultRoles,
  joinClusterRoleBindings,
  joinClusterRoles,
  joinRoleBindings,
  joinRoles,
  resources,
} from '#api';
import { type DeepReadonly, ignoring, type KubernetesObject, decodeValue, hasReason, jsonEquals } from '#machinery';
import { type Logger } from '#telemetry';
import { covers } from '../../auth/authz/rules';
import { systemContext } from '../../core/request/write-context';
import { ResourceTable } from '../../core/resources/resource-table';
import { LOGGER } from '../../core/tokens';
import { serversRoles } from '../../extensions/servers/roles';
import { releaseDefinition, releaseRoles } from '../../extensions/releases/objects';
import { uploadRoleBindings, uploadRoles } from '../../extensions/uploads/objects';
import { Writer } from '../../storage/registry/writer';

const autoUpdate = 'rbac.authorization.kubernetes.io/autoupdate';
const obsoleteBinding = 'nestor:node';

/** Creates and reconciles the default objects of every cluster, as the API server's own identity. */
@Injectable()
export class Bootstrap {
  constructor(
    private readonly table: ResourceTable,
    private readonly writer: Writer,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /**
   * Creates the namespaces first, since some default objects are in them. The rest is written concurrently, so that the
   * store can commit in groups.
   */
  async run(roles: readonly DeclaredRole[] = []): Promise<void> {
    await this.ensureNamespaces();
    await Promise.all([
      this.ensureAll(resources.clusterRoles, [...defaultClusterRoles(roles), ...joinClusterRoles()], reconcileRole),
      this.ensureAll(
        resources.clusterRoleBindings,
        [...defaultClusterRoleBindings(roles), ...joinClusterRoleBindings()],
        reconcileBinding,
      ),
      this.removeObsolete(),
      this.ensureAll(resources.roles, [...defaultRoles(roles), ...joinRoles()], reconcileRole),
      this.ensureAll(resources.roleBindings, [...defaultRoleBindings(roles), ...joinRoleBindings()], reconcileBinding),
      this.ensureAll(resources.priorityClasses, defaultPriorityClasses()),
      this.ensureAll(resources.priorityLevelConfigurations, defaultPriorityLevelConfigurations()),
      this.ensureAll(resources.flowSchemas, defaultFlowSchemas()),
    ]);
  }

  /** Creates the roles for what only the gateways of `nestor server` offer. */
  async ensureServerRoles(): Promise<void> {
    await this.ensureAll(resources.clusterRoles, [...uploadRoles, ...serversRoles], reconcileRole);
    await this.ensureAll(resources.clusterRoleBindings, uploadRoleBindings, reconcileBinding);
  }

  /** Creates the roles for Releases. Their CRD comes with the first Release, and only gets this version's schema here. */
  async ensureReleaseObjects(): Promise<void> {
    await this.ensureAll(resources.clusterRoles, releaseRoles, reconcileRole);
    const definitions = this.table.require(resources.customResourceDefinitions);
    if (definitions.cache.get(definitions.key('', releaseDefinition.metadata?.name ?? '')) !== undefined)
      await this.ensure(resources.customResourceDefinitions, releaseDefinition, reconcileVersions);
  }

  /** Creates the default namespaces. */
  ensureNamespaces(): Promise<void> {
    return this.ensureAll(resources.namespaces, defaultNamespaces());
  }

  /**
   * Removes the binding with which clusters without a Node authorizer gave every node access to the objects of all
   * nodes.
   */
  private async removeObsolete(): Promise<void> {
    const resource = this.table.require(resources.clusterRoleBindings);
    const existing = resource.cache.get(resource.key('', obsoleteBinding))?.object;
    if (existing === undefined || isProtected(existing)) return;
    await this.remove(resources.clusterRoleBindings, '', obsoleteBinding);
  }

  /** Creates missing objects. For existing ones `reconcile` returns an updated object, or undefined to keep it. */
  async ensureAll<T extends KubernetesObject>(
    definition: ResourceDefinition,
    wanted: readonly T[],
    reconcile?: (existing: DeepReadonly<T>, wanted: T) => T | undefined,
  ): Promise<void> {
    await Promise.all(wanted.map((object) => this.ensure(definition, object, reconcile)));
  }

  /** Deletes an object if it exists. */
  async remove(definition: ResourceDefinition, namespace: string, name: string): Promise<void> {
    const resource = this.table.require(definition);
    if (resource.cache.get(resource.key(namespace, name)) === undefined) return;
    await ignoring(this.writer.delete(resource, name, {}, systemContext(namespace, name)), 'NotFound');
  }

  private async ensure<T extends KubernetesObject>(
    definition: ResourceDefinition,
    wanted: T,
    reconcile?: (existing: DeepReadonly<T>, wanted: T) => T | undefined,
  ): Promise<void> {
    const resource = this.table.require(definition);
    const { name = '', namespace = '' } = wanted.metadata ?? {};
    const existing = resource.cache.get(resource.key(namespace, name))?.object;
    try {
      if (existing === undefined) {
        const { value } = decodeValue(JSON.parse(JSON.stringify(wanted)) as never, resource.schema);
        const object = value as KubernetesObject;
        object.kind = definition.kind;
        object.apiVersion = resource.apiVersion;
        resource.strategy.setDefaults?.(object);
        await this.writer.create(resource, object, systemContext(namespace, ''));
        return;
      }
      const better = reconcile?.(existing as DeepReadonly<T>, wanted);
      if (better === undefined) return;
      this.logger.info({ kind: definition.kind, name }, 'reconciling a default object');
      await this.writer.update(resource, name, { next: () => better }, systemContext(namespace, name));
    } catch (error) {
      // Another gateway has written it at the same time.
      if (!hasReason(error, 'AlreadyExists', 'Conflict')) throw error;
    }
  }
}

function isProtected(object: DeepReadonly<KubernetesObject>): boolean {
  return object.metadata?.annotations?.[autoUpdate] === 'false';
}

/** Adds missing rules, labels and annotations. Removes none, since administrators may have added them. */
function reconcileRole<T extends ClusterRole | Role>(existing: DeepReadonly<T>, wanted: T): T | undefined {
  if (isProtected(existing)) return undefined;
  const rules = existing.rules ?? [];
  const aggregation = (wanted as ClusterRole).aggregationRule;
  // The rules of aggregated roles come from other roles.
  const missing = aggregation === undefined ? (wanted.rules ?? []).filter((rule) => !covers(rules, rule)) : [];
  const metadata = mergeMetadata(existing, wanted);
  if (missing.length === 0 && metadata === undefined) return undefined;
  const copy = structuredClone(existing) as T;
  copy.rules = [...(copy.rules ?? []), ...missing];
  if (metadata !== undefined) copy.metadata = { ...copy.metadata, ...metadata };
  return copy;
}

function reconcileVersions(
  existing: DeepReadonly<CustomResourceDefinition>,
  { spec: { versions } }: CustomResourceDefinition,
): CustomResourceDefinition | undefined {
  if (jsonEquals(existing.spec.versions, versions)) return undefined;
  const copy = structuredClone(existing) as CustomResourceDefinition;
  copy.spec.versions = structuredClone(versions);
  return copy;
}

/** Adds missing subjects. */
function reconcileBinding<T extends ClusterRoleBinding | RoleBinding>(
  existing: DeepReadonly<T>,
  wanted: T,
): T | undefined {
  if (isProtected(existing)) return undefined;
  const same = (a: DeepReadonly<RbacSubject>, b: RbacSubject): boolean =>
    a.kind === b.kind && a.name === b.name && (a.namespace ?? '') === (b.namespace ?? '');
  const subjects = existing.subjects ?? [];
  const missing = (wanted.subjects ?? []).filter((subject) => !subjects.some((other) => same(other, subject)));
  const metadata = mergeMetadata(existing, wanted);
  if (missing.length === 0 && metadata === undefined) return undefined;
  const copy = structuredClone(existing) as T;
  copy.subjects = [...(copy.subjects ?? []), ...missing];
  if (metadata !== undefined) copy.metadata = { ...copy.metadata, ...metadata };
  return copy;
}

function mergeMetadata(
  existing: DeepReadonly<KubernetesObject>,
  wanted: KubernetesObject,
): { labels: Record<string, string>; annotations: Record<string, string> } | undefined {
  const labels = { ...wanted.metadata?.labels, ...existing.metadata?.labels };
  const annotations = { ...wanted.metadata?.annotations, ...existing.metadata?.annotations };
  const isSame =
    Object.keys(labels).length === Object.keys(existing.metadata?.labels ?? {}).length &&
    Object.keys(annotations).length === Object.keys(existing.metadata?.annotations ?? {}).length;
  return isSame ? undefined : { labels, annotations };
}
