import { Inject, Injectable } from '@nestjs/common';
import { type Resource, resources } from '#api';
import { type ObjectClient } from '#client';
import { type ControllerDependencies, InjectDependencies } from '#controller';
import { type Cluster } from '#api/federation';
import { ApiError, type DeepReadonly, hasReason, type KubernetesObject, type ObjectKey, ignoring } from '#machinery';
import { serviceCrds } from '../api/crds';
import { installCrds } from '../api/install-crds';
import { rulesOf } from '../kinds/kind-rules';
import { type Members, MembersService } from '../members/members.service';
import { managedLabel } from '../overrides/manifest';

type ClusterView = DeepReadonly<Cluster>;
type Copy = DeepReadonly<KubernetesObject>;

const fieldManager = 'nestor-federation';
const multicluster = 'multicluster.x-k8s.io';

export interface CopyOptions {
  readonly cluster: ClusterView;
  readonly resource: Resource<KubernetesObject>;
  readonly manifest: KubernetesObject;
  /** Whether to take over an object that somebody else has created on the member. */
  readonly overwrites: boolean;
  /** Called when the copy, or another one of its kind on this cluster, changes later. */
  readonly onChange: (key: ObjectKey) => void;
}

/** Creates, updates and deletes copies of templates on member clusters. */
@Injectable()
export class CopiesService {
  /** Copies that this process has written. They need no check for a conflict. */
  private readonly own = new Set<string>();

  constructor(
    @Inject(MembersService) private readonly members: Members,
    @InjectDependencies() private readonly dependencies: Pick<ControllerDependencies, 'clock'>,
  ) {}

  /** Applies the manifest, and resolves with the copy and its current status. @throws Error if an object of somebody else is in the way */
  async apply({ cluster, resource, manifest, overwrites, onChange }: CopyOptions): Promise<Copy> {
    const member = await this.members.connect(cluster);
    const key = { namespace: manifest.metadata?.namespace ?? '', name: manifest.metadata?.name ?? '' };
    const id = idOf(cluster, resource, key);
    if (resource.group === multicluster && !this.own.has(id)) await this.provideServiceApi(member.client, resource);
    const rules = rulesOf(manifest);
    const retains = rules.retain !== undefined && rules.retains?.(manifest) !== false;
    const mayConflict = !this.own.has(id) && !overwrites;
    const observed = retains || mayConflict ? await ignoring(member.client.get(resource, key), 'NotFound') : undefined;
    if (mayConflict && observed !== undefined && observed.metadata?.labels?.[managedLabel] !== 'true') {
      throw new Error(
        `${resource.kind} ${key.name} exists on the cluster already; with conflictResolution: Overwrite the policy takes it over`,
      );
    }
    if (retains && observed !== undefined) rules.retain?.(manifest, observed);
    const copy = await applyWithNamespace(member.client, resource, key, manifest);
    this.own.add(id);
    member.follow(resource, onChange);
    return copy;
  }

  /** Installs the Multi-Cluster Services API on a member that does not have it. */
  private async provideServiceApi(client: ObjectClient, resource: Resource<KubernetesObject>): Promise<void> {
    const list = await ignoring(client.list(resource, { limit: 1 }), 'NotFound');
    if (list === undefined) await installCrds(client, this.dependencies.clock, serviceCrds);
  }

  /** Deletes a copy, if there is one. Objects that somebody else has created stay. */
  async remove(cluster: ClusterView, resource: Resource<KubernetesObject>, key: ObjectKey): Promise<void> {
    const { client } = await this.members.connect(cluster);
    this.own.delete(idOf(cluster, resource, key));
    try {
      const { metadata } = await client.get(resource, key);
      if (metadata?.labels?.[managedLabel] !== 'true') return;
      const uid = metadata.uid;
      await client.delete(resource, key, { propagationPolicy: 'Background', preconditions: { uid } });
    } catch (error) {
      if (!hasReason(error, 'NotFound')) throw error;
    }
  }
}

function idOf({ metadata }: ClusterView, { plural, group }: Resource<KubernetesObject>, key: ObjectKey): string {
  return [metadata?.name, plural, group, key.namespace, key.name].join('|');
}

/** Creates the namespace if the member does not have it. It stays when the copies are deleted. */
async function applyWithNamespace(
  client: ObjectClient,
  resource: Resource<KubernetesObject>,
  key: ObjectKey,
  manifest: KubernetesObject,
): Promise<Copy> {
  const options = { fieldManager, force: true };
  const apply = (): Promise<Copy> => client.patch(resource, key, 'apply', manifest, options);
  try {
    return await apply();
  } catch (error) {
    if (!(error instanceof ApiError) || error.status.details?.kind !== 'namespaces' || key.namespace === '')
      throw error;
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: key.namespace } };
    await client.patch(resources.namespaces, { namespace: '', name: key.namespace }, 'apply', namespace, options);
    return apply();
  }
}
