import { type Node } from '#api';
import { type DeepReadonly } from '#machinery';
import { isNodeReady, type ZoneSize, zoneOf } from './eviction-pace';

const EMPTY: ZoneSize = { all: 0, failed: 0 };

/** Counts the nodes of each zone as they change, because counting all of them for each failed node takes long in large clusters. */
export class ZoneCensus {
  private readonly nodes = new Map<string, { readonly zone: string; readonly isReady: boolean }>();
  private readonly sizes = new Map<string, ZoneSize>();
  private ready = 0;

  get size(): number {
    return this.nodes.size;
  }

  get isAnyReady(): boolean {
    return this.ready > 0;
  }

  /** By the names that `zoneOf` returns. */
  get zones(): ReadonlyMap<string, ZoneSize> {
    return this.sizes;
  }

  zone(name: string): ZoneSize {
    return this.sizes.get(name) ?? EMPTY;
  }

  /** Adds or updates a node. */
  set(node: DeepReadonly<Node>): void {
    const name = node.metadata?.name ?? '';
    const [zone, isReady] = [zoneOf(node), isNodeReady(node)];
    const known = this.nodes.get(name);
    if (known?.zone === zone && known.isReady === isReady) return;
    this.remove(name);
    this.nodes.set(name, { zone, isReady });
    this.count(zone, isReady, 1);
  }

  remove(name: string): void {
    const known = this.nodes.get(name);
    if (known === undefined) return;
    this.nodes.delete(name);
    this.count(known.zone, known.isReady, -1);
  }

  private count(zone: string, isReady: boolean, change: 1 | -1): void {
    const { all, failed } = this.zone(zone);
    if (isReady) this.ready += change;
    if (all + change === 0) this.sizes.delete(zone);
    else this.sizes.set(zone, { all: all + change, failed: isReady ? failed : failed + change });
  }
}
