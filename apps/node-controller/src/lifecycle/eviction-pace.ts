import { type Node } from '#api';
import { type DeepReadonly, isConditionTrue } from '#machinery';

type NodeView = DeepReadonly<Node>;

/** How many nodes a zone has. */
export interface ZoneSize {
  readonly all: number;
  /** Those that are not ready. */
  readonly failed: number;
}

/** Upstream's `--node-eviction-rate`: a node each ten seconds. */
const normalMs = 10_000;
/** `--secondary-node-eviction-rate`, for large zones in which most nodes have failed. */
const reducedMs = 100_000;
/** `--large-cluster-size-threshold` */
const largeZone = 50;
/** `--unhealthy-zone-threshold` */
const unhealthyShare = 0.55;

export function isNodeReady({ status }: NodeView): boolean {
  return isConditionTrue(status, 'Ready');
}

/** Region and zone, as upstream's `GetZoneKey` formats them for metrics. Empty for nodes without these labels. */
export function zoneOf({ metadata }: NodeView): string {
  const label = (name: string): string => metadata?.labels?.[`topology.kubernetes.io/${name}`] ?? '';
  const [region, zone] = [label('region'), label('zone')];
  return region === '' && zone === '' ? '' : `${region}:\0:${zone}`;
}

/**
 * The minimum time between two failed nodes of a zone whose pods are evicted. If most nodes of a zone have failed, its network probably has, and
 * the pods still run. Infinity: no pods are evicted.
 */
export function evictionIntervalMs({ all, failed }: ZoneSize): number {
  const isMostlyFailed = failed < all && failed > 2 && failed / all >= unhealthyShare;
  if (!isMostlyFailed) return normalMs;
  return all > largeZone ? reducedMs : Infinity;
}
