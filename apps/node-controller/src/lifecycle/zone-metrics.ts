import { type Node } from '#api';
import { type DeepReadonly } from '#machinery';
import { type Counter, metricsIn, type Registry } from '#telemetry';
import { type ZoneSize, zoneOf } from './eviction-pace';

/** Upstream's metrics of the node lifecycle controller. */
export class ZoneMetrics {
  private readonly evictions: Counter<'zone'>;

  /** @param zones is called whenever the metrics are read */
  constructor(registry: Registry, zones: () => ReadonlyMap<string, ZoneSize>) {
    const labelNames = ['zone'] as const;
    const { counter, scraped } = metricsIn(registry, 'node_collector_', labelNames);
    const gauge = (name: string, help: string, valueOf: (size: number, unhealthy: number) => number): void => {
      scraped(name, help, labelNames, (metric) => {
        metric.reset();
        for (const [zone, { all, failed }] of zones()) metric.set({ zone }, valueOf(all, failed));
      });
    };
    gauge('zone_size', 'Number of registered Nodes per zone', (size) => size);
    gauge('unhealthy_nodes_in_zone', 'Number of not Ready Nodes per zone', (_, unhealthy) => unhealthy);
    const health = (size: number, unhealthy: number): number => (100 * (size - unhealthy)) / size;
    gauge('zone_health', 'Percentage of healthy nodes per zone', health);
    this.evictions = counter('evictions_total', 'Number of Nodes whose pods were to be evicted');
  }

  /** The pods of a failed node will be evicted. */
  evicted(node: DeepReadonly<Node>): void {
    this.evictions.inc({ zone: zoneOf(node) });
  }
}
