import { Injectable } from '@nestjs/common';
import { resources } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';
import { CacheFeed } from '../../../core/cache/cache-feed';
import { type CacheEvent, type ResourceCache } from '../../../core/cache/resource-cache';
import { ResourceTable } from '../../../core/resources/resource-table';
import { type ContributingKind, contributions, canAffectGraph, vertexOf } from './graph-builder';
import { NodeGraph } from './node-graph';

/** Keeps the graph in step with the watch caches. Rebuilds it after the caches have been reloaded. */
@Injectable()
export class GraphFeed {
  private readonly caches: Readonly<Record<ContributingKind, ResourceCache>>;
  private isStale = true;

  constructor(
    private readonly graph: NodeGraph,
    table: ResourceTable,
    feed: CacheFeed,
  ) {
    this.caches = {
      pods: table.require(resources.pods).cache,
      persistentvolumes: table.require(resources.persistentVolumes).cache,
      volumeattachments: table.require(resources.volumeAttachments).cache,
      resourceslices: table.require(resources.resourceSlices).cache,
    };
    for (const kind of Object.keys(this.caches) as ContributingKind[]) {
      this.caches[kind].subscribe({
        onEvents: (events) => {
          for (const event of events) this.apply(kind, event);
        },
        // Objects loaded after a reset come without events. All of them are present when the next revision is
        // announced.
        onReset: () => {
          this.isStale = true;
        },
      });
    }
    feed.onRevision(() => this.refresh());
  }

  private refresh(): void {
    if (!this.isStale) return;
    this.isStale = false;
    this.graph.clear();
    for (const kind of Object.keys(this.caches) as ContributingKind[]) {
      const cache = this.caches[kind];
      for (const { object } of cache.range(cache.prefix)) this.add(kind, object);
    }
  }

  private apply(kind: ContributingKind, { type, object, previous }: CacheEvent): void {
    if (type === 'DELETED') this.graph.remove(vertexOf(kind, object.object));
    else if (canAffectGraph(kind, object.object, previous?.object)) this.add(kind, object.object);
  }

  private add(kind: ContributingKind, object: DeepReadonly<KubernetesObject>): void {
    contributions[kind](this.graph, object);
  }
}
