import { Inject } from '@nestjs/common';
import { resources } from '#api';
import { type ObjectClient } from '#client';
import {
  deepEqualSemantic,
  InjectClient,
  InjectClock,
  type Lister,
  InjectLister,
  InjectLogger,
  InjectWatches,
  Reconciler,
  type ReconcileResult,
  type Watches,
  writeStatus,
} from '#controller';
import { type Cluster, clusters } from '#api/federation';
import {
  type Clock,
  type Stored,
  formatKey,
  hasReason,
  type ObjectKey,
  ignoring,
  isConditionTrue,
  keyOf,
  objectKey,
  parseKey,
  withCondition,
} from '#machinery';
import { serviceNameLabel } from '#network';
import { type Logger } from '#telemetry';
import { resourceBindings, serviceImports } from '../api/resources';
import { type ResourceBinding, type ServiceImport } from '../api/types';
import { type Members, MembersService, type MemberView } from '../members/members.service';
import { entrances, isExposed, nodesWithEndpoints } from './entrances';
import { derivedName, derivedService, importedSlice, sourceLabel } from './derived-objects';
import { type ExportedEndpoints, findOverlaps, type Overlap, readyCondition } from './ready-condition';

const fieldManager = 'nestor-federation-services';
const retryMs = 5_000;
/** Maximum number of nodes through which other clusters reach a Service, and of nodes whose pod networks are compared. */
const maxNodes = 50;

/**
 * Lets clusters with a ServiceImport reach the endpoints of the clusters with a ServiceExport of the same name. Propagation policies decide which
 * clusters have them. Its keys name ServiceImports.
 */
@Reconciler({ for: serviceImports, name: 'federation_services', workers: 4, retryDelayMs: 500 })
export class ServiceImportReconciler implements Reconciler<ServiceImport> {
  /** The clusters whose EndpointSlices are watched, by key. */
  private readonly followed = new Map<string, readonly Stored<Cluster>[]>();

  constructor(
    @Inject(MembersService) private readonly members: Members,
    @InjectClient() private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectLogger() private readonly logger: Logger,
    @InjectLister(serviceImports) private readonly imports: Lister<ServiceImport>,
    @InjectLister(resourceBindings) private readonly bindings: Lister<ResourceBinding>,
    @InjectLister(clusters) private readonly clusterLister: Lister<Cluster>,
    @InjectWatches() private readonly watches: Watches,
  ) {
    watches.mapped(resourceBindings, ({ spec: { resource } }) =>
      resource.apiVersion.startsWith('multicluster.x-k8s.io/')
        ? [formatKey(resource.namespace ?? '', resource.name)]
        : [],
    );
    const all = (): string[] => this.imports.list().map(keyOf);
    watches.mapped(clusters, all, (cluster, old) => isReady(cluster) !== isReady(old));
  }

  async reconcile(object: Stored<ServiceImport>): Promise<ReconcileResult | void> {
    const key = keyOf(object);
    const { namespace, name } = objectKey(object);
    const exporters = this.clustersWith('ServiceExport', { namespace, name });
    await this.follow(key, exporters);
    const sources = new Map<string, ExportedEndpoints>();
    /** Exporting clusters that did not respond. Endpoints that were imported from them are kept. */
    const silent = new Set<string>();
    for (const cluster of exporters) {
      const source = cluster.metadata.name;
      const endpoints = await this.attempt(source, () => this.exported(cluster, object));
      if (endpoints === undefined) silent.add(source);
      else sources.set(source, endpoints);
    }
    let hasFailed = silent.size > 0;
    const overlaps: Overlap[] = [];
    for (const cluster of this.clustersWith('ServiceImport', { namespace, name })) {
      const importer = cluster.metadata.name;
      const isDone = await this.attempt(importer, async () => {
        const member = await this.members.connect(cluster);
        await provide(member, { namespace, name }, sources, silent);
        if ([...sources.values()].some(({ arePods }) => arePods)) {
          const { items: nodes } = await member.client.list(resources.nodes, { limit: maxNodes });
          overlaps.push(...findOverlaps(importer, nodes, sources));
        }
        return true;
      });
      hasFailed ||= isDone !== true;
    }
    const names = exporters.map(({ metadata }) => metadata.name);
    const ready = readyCondition(names, sources, overlaps);
    const status = {
      clusters: names.map((cluster) => ({ cluster })),
      // While clusters do not respond, the reason may be unknown.
      conditions: hasFailed ? (object.status?.conditions ?? []) : withCondition(object.status, ready, this.clock.now()),
    };
    if (!deepEqualSemantic(object.status, status)) {
      await writeStatus(this.client, serviceImports, object, status);
    }
    return hasFailed ? { requeueAfterMs: retryMs } : undefined;
  }

  gone(key: string): Promise<void> {
    return this.follow(key, []);
  }

  /** The clusters that are ready and have a copy of the object. */
  private clustersWith(kind: string, { namespace, name }: ObjectKey): Stored<Cluster>[] {
    const binding = this.bindings
      .list(namespace)
      .find(({ spec }) => spec.resource.kind === kind && spec.resource.name === name);
    return (binding?.spec.clusters ?? [])
      .map((placed) => this.clusterLister.get('', placed.name))
      .filter((cluster) => cluster !== undefined)
      .filter(isReady);
  }

  /** Endpoints that lead to the pods of a cluster with a ServiceExport. */
  private async exported(cluster: Stored<Cluster>, object: Stored<ServiceImport>): Promise<ExportedEndpoints> {
    const { client } = await this.members.connect(cluster);
    const { namespace = '', name } = object.metadata;
    const { items: slices } = await client.list(resources.endpointSlices, endpointsOf({ namespace, name }));
    // Clients of a headless Service need the addresses of the pods themselves.
    const service =
      object.spec.type === 'Headless'
        ? undefined
        : await ignoring(client.get(resources.services, { namespace, name }), 'NotFound');
    if (!isExposed(service)) return { slices, arePods: true };
    const names = nodesWithEndpoints(slices).slice(0, maxNodes);
    const found = await Promise.all(
      names.map((node) => ignoring(client.get(resources.nodes, { namespace: '', name: node }), 'NotFound')),
    );
    // A node may be deleted before its pods.
    const nodes = found.filter((node) => node !== undefined);
    return { slices: entrances(service, slices, nodes), arePods: false };
  }

  /** Changes of the Service and its endpoints on these clusters, and on no others, lead to another pass. */
  private async follow(key: string, exporters: readonly Stored<Cluster>[]): Promise<void> {
    const { namespace, name } = parseKey(key);
    const followed = [
      [resources.endpointSlices, endpointsOf({ namespace, name })],
      [resources.services, { namespace, fieldSelector: `metadata.name=${name}` }],
    ] as const;
    const names = new Set(exporters.map(({ metadata }) => metadata.name));
    const former = (this.followed.get(key) ?? []).filter(({ metadata }) => !names.has(metadata.name));
    if (exporters.length === 0) this.followed.delete(key);
    else this.followed.set(key, exporters);
    const each = async (cluster: Stored<Cluster>, act: (member: MemberView) => void): Promise<void> => {
      await this.attempt(cluster.metadata.name, async () => act(await this.members.connect(cluster)));
    };
    for (const cluster of exporters) {
      await each(cluster, (member) => {
        for (const [resource, selection] of followed)
          member.follow(resource, () => this.watches.queue.add(key), selection);
      });
    }
    // The connections to clusters that have left the federation are closed, and their watches with them.
    for (const cluster of former.filter(({ metadata }) => this.clusterLister.get('', metadata.name) !== undefined)) {
      await each(cluster, (member) => {
        for (const [resource, selection] of followed) member.unfollow(resource, selection);
      });
    }
  }

  /** @returns undefined if the cluster does not respond, or has no copy yet */
  private async attempt<T>(cluster: string, action: () => Promise<T>): Promise<T | undefined> {
    try {
      return await action();
    } catch (error) {
      if (!hasReason(error, 'NotFound')) {
        this.logger.warn({ err: error, cluster }, 'cannot connect the Services of a member cluster yet');
      }
      return undefined;
    }
  }
}

function endpointsOf({ namespace, name }: ObjectKey): { readonly namespace: string; readonly labelSelector: string } {
  return { namespace, labelSelector: `${serviceNameLabel}=${name}` };
}

/** Creates and updates the derived Service and its endpoints on a cluster. */
async function provide(
  { client }: MemberView,
  key: ObjectKey,
  sources: ReadonlyMap<string, ExportedEndpoints>,
  silent: ReadonlySet<string>,
): Promise<void> {
  const { namespace } = key;
  const copy = await client.get(serviceImports, key);
  const options = { fieldManager, force: true };
  const serviceKey = { namespace, name: derivedName(key.name) };
  const service = await client.patch(resources.services, serviceKey, 'apply', derivedService(copy), options);
  const { items } = await client.list(resources.endpointSlices, endpointsOf(serviceKey));
  const known = new Map(items.map((slice) => [slice.metadata?.name ?? '', slice]));
  for (const [source, { slices }] of sources) {
    for (const slice of slices) {
      const wanted = importedSlice(copy, source, slice);
      const name = wanted.metadata?.name ?? '';
      const current = known.get(name);
      known.delete(name);
      const isCurrent = deepEqualSemantic([current?.endpoints, current?.ports], [wanted.endpoints, wanted.ports]);
      if (!isCurrent) await client.patch(resources.endpointSlices, { namespace, name }, 'apply', wanted, options);
    }
  }
  for (const [name, { metadata }] of known) {
    if (!silent.has(metadata?.labels?.[sourceLabel] ?? ''))
      await client.delete(resources.endpointSlices, { namespace, name });
  }
  // CoreDNS's plugin `multicluster` finds the address here.
  const ips = copy.spec.type === 'Headless' ? [] : [service.spec?.clusterIP ?? ''].filter((ip) => ip !== '');
  if (!deepEqualSemantic(copy.spec.ips, ips)) await client.patch(serviceImports, key, 'merge', { spec: { ips } });
}

function isReady({ status }: Stored<Cluster>): boolean {
  return isConditionTrue(status, 'Ready');
}
