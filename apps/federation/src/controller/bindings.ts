import { findKind, parseGroupVersion } from '#api';
import { type ObjectClient } from '#client';
import { deepEqualSemantic, type Informer, type Watches, writeStatus } from '#controller';
import { type DeepReadonly, ignoring } from '#machinery';
import { clusterResourceBindings, resourceBindings } from '../api/resources';
import { type ResourceBinding } from '../api/types';
import { type Claim } from '../placement/choose-policy';
import { type Counts } from '../placement/divide';
import { bindingName, formatReference, type ObjectReference } from './object-reference';
import { type PlacingPolicy } from './references';

type BindingView = DeepReadonly<ResourceBinding>;

/** Where a template is, and where copies of it are left. */
export interface Placed {
  readonly counts: Counts;
  /** Clusters whose copy is to be deleted. */
  readonly leaving: ReadonlySet<string>;
}

const fieldManager = 'nestor-federation';
/** Karmada's annotations for the policy that has placed an object. */
const claimedBy = {
  namespace: 'propagationpolicy.karmada.io/namespace',
  name: 'propagationpolicy.karmada.io/name',
  clusterWide: 'clusterpropagationpolicy.karmada.io/name',
};
/** Marks the binding of an object that is only placed because workloads refer to it. */
const followsAnnotation = 'federation.nestor.dev/follows-workloads';

/** Records in the API where each template is placed, so that copies are found again after a restart, and after the template is gone. */
export class Bindings {
  private readonly informers: readonly Informer<ResourceBinding>[];

  constructor(
    watches: Watches,
    private readonly client: ObjectClient,
  ) {
    const keys = ({ spec }: BindingView): string[] => [formatReference(spec.resource)];
    // Updates need no further pass, since only this controller makes them.
    const options = [keys, () => false] as const;
    this.informers = [resourceBindings, clusterResourceBindings].map((each) => watches.mapped(each, ...options));
  }

  list(): readonly BindingView[] {
    return this.informers.flatMap(({ lister }) => lister.list());
  }

  get(reference: ObjectReference): BindingView | undefined {
    const { informer, key } = this.locate(reference);
    return informer.lister.get(key.namespace, key.name);
  }

  /** Writes the record if it has changed. Resolves when the cache shows it. */
  async record(
    reference: ObjectReference,
    policy: PlacingPolicy,
    replicas: number | undefined,
    placed: Placed,
  ): Promise<void> {
    const spec: ResourceBinding['spec'] = {
      resource: { ...reference },
      ...(replicas === undefined ? {} : { replicas }),
      clusters: [...placed.counts].map(([name, count]) => ({
        name,
        ...(replicas === undefined ? {} : { replicas: count }),
      })),
      gracefulEvictionTasks: evictions(placed.leaving),
      preserveResourcesOnDeletion: policy.spec.preserveResourcesOnDeletion ?? false,
    };
    await this.apply(reference, {
      metadata: {
        annotations: { ...annotationsFor(policy), ...(policy.isFollowed && { [followsAnnotation]: 'true' }) },
      },
      spec,
    });
  }

  /** Records which copies are left of a template that is not placed any more. */
  async recordLeaving(binding: BindingView, leaving: ReadonlySet<string>): Promise<void> {
    const { annotations } = binding.metadata ?? {};
    const spec = { ...binding.spec, clusters: [], gracefulEvictionTasks: evictions(leaving) };
    await this.apply(binding.spec.resource, { metadata: { annotations }, spec });
  }

  async writeStatus(reference: ObjectReference, status: ResourceBinding['status']): Promise<void> {
    const binding = this.get(reference);
    if (binding === undefined || deepEqualSemantic(binding.status, status)) return;
    const { informer } = this.locate(reference);
    await this.wait(informer, await writeStatus(this.client, informer.resource, binding, status ?? {}));
  }

  async remove({ metadata, spec }: BindingView): Promise<void> {
    const { informer, key } = this.locate(spec.resource);
    await ignoring(this.client.delete(informer.resource, key, { preconditions: { uid: metadata?.uid } }), 'NotFound');
  }

  private async apply(reference: ObjectReference, next: Pick<BindingView, 'metadata' | 'spec'>): Promise<void> {
    const current = this.get(reference);
    const isCurrent =
      deepEqualSemantic(current?.spec, next.spec) &&
      deepEqualSemantic(current?.metadata?.annotations, next.metadata?.annotations);
    if (isCurrent) return;
    const { informer, key } = this.locate(reference);
    const { group, version, kind } = informer.resource;
    const body = { apiVersion: `${group}/${version}`, kind, ...next, metadata: { ...next.metadata, ...named(key) } };
    const options = { fieldManager, force: true };
    await this.wait(informer, await this.client.patch(informer.resource, key, 'apply', body, options));
  }

  /** Later steps decide by the cache, which must not be older than this write. */
  private wait(informer: Informer<ResourceBinding>, { metadata }: Pick<BindingView, 'metadata'>): Promise<void> {
    return informer.waitFor(Number(metadata?.resourceVersion ?? 0));
  }

  private locate(reference: ObjectReference): {
    readonly informer: Informer<ResourceBinding>;
    readonly key: { readonly namespace: string; readonly name: string };
  } {
    const { apiVersion, kind, namespace = '' } = reference;
    const { group, version } = parseGroupVersion(apiVersion);
    const name = bindingName(reference, findKind(group, version, kind) !== undefined);
    return { informer: this.informers[namespace === '' ? 1 : 0]!, key: { namespace, name } };
  }
}

function named({ namespace, name }: { readonly namespace: string; readonly name: string }): object {
  return namespace === '' ? { name } : { namespace, name };
}

export function placedOf({ spec }: BindingView): Placed {
  return {
    counts: new Map(spec.clusters?.map(({ name, replicas = 0 }) => [name, replicas])),
    leaving: new Set(spec.gracefulEvictionTasks?.map(({ fromCluster }) => fromCluster)),
  };
}

export function followsWorkloads({ metadata }: BindingView): boolean {
  return metadata?.annotations?.[followsAnnotation] === 'true';
}

/** The policy that placed the template. */
export function claimOf({ metadata }: BindingView): Claim | undefined {
  const { annotations = {} } = metadata ?? {};
  const clusterWide = annotations[claimedBy.clusterWide];
  if (clusterWide !== undefined) return { namespace: '', name: clusterWide };
  const name = annotations[claimedBy.name];
  return name === undefined ? undefined : { namespace: annotations[claimedBy.namespace] ?? '', name };
}

function annotationsFor({ metadata: { namespace = '', name = '' } = {} }: PlacingPolicy): Record<string, string> {
  return namespace === ''
    ? { [claimedBy.clusterWide]: name }
    : { [claimedBy.namespace]: namespace, [claimedBy.name]: name };
}

function evictions(clusters: ReadonlySet<string>): ResourceBinding['spec']['gracefulEvictionTasks'] {
  return [...clusters].map((fromCluster) => ({ fromCluster, reason: 'Rescheduled', producer: fieldManager }));
}
