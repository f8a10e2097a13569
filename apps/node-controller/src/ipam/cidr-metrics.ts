import { ipFamily, type NodeCidrAllocator } from '#network';
import { type Counter, metricsIn, type Registry } from '#telemetry';

/** Upstream's metrics of the node IPAM controller. */
export class CidrMetrics {
  private readonly allocations: Counter<'clusterCIDR'>;
  private readonly releases: Counter<'clusterCIDR'>;

  /** @param allocators one of each IP family */
  constructor(
    registry: Registry,
    private readonly allocators: () => readonly NodeCidrAllocator[],
  ) {
    const labelNames = ['clusterCIDR'] as const;
    const { counter, scraped } = metricsIn(registry, 'node_ipam_controller_', labelNames);
    this.allocations = counter('cidrset_cidrs_allocations_total', 'Total number of CIDR allocations');
    this.releases = counter('cidrset_cidrs_releases_total', 'Total number of CIDR releases');
    scraped('cidrset_usage_cidrs', 'Share of the CIDRs that is allocated', labelNames, (metric) => {
      for (const { clusterCidr, used, count } of allocators()) metric.set({ clusterCIDR: clusterCidr }, used / count);
    });
    // The spelling `cirdset` is upstream's.
    scraped('cirdset_max_cidrs', 'Maximum number of CIDRs that can be allocated', labelNames, (metric) => {
      for (const { clusterCidr, count } of allocators()) metric.set({ clusterCIDR: clusterCidr }, count);
    });
  }

  allocated(blocks: readonly string[]): void {
    this.count(this.allocations, blocks);
  }

  released(blocks: readonly string[]): void {
    this.count(this.releases, blocks);
  }

  private count(counter: Counter<'clusterCIDR'>, blocks: readonly string[]): void {
    for (const block of blocks) {
      const family = familyOf(block);
      const allocator = this.allocators().find(({ clusterCidr }) => familyOf(clusterCidr) === family);
      if (allocator !== undefined) counter.inc({ clusterCIDR: allocator.clusterCidr });
    }
  }
}

function familyOf(cidr: string): string | undefined {
  return ipFamily(cidr.replace(/\/.*/, ''));
}
