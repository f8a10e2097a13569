import { type EndpointSlice, type Node } from '#api';
import { type Condition } from '#api/federation';
import { type DeepReadonly } from '#machinery';
import { isInCidr } from '#network';

/** The endpoints of a Service on a cluster that exports it. */
export interface ExportedEndpoints {
  readonly slices: readonly DeepReadonly<EndpointSlice>[];
  /** Whether they are the pods themselves, not nodes or a load balancer. */
  readonly arePods: boolean;
}

/** Pods that a cluster cannot reach, since its own pods have addresses of the same range. */
export interface Overlap {
  readonly importer: string;
  readonly exporter: string;
  readonly cidr: string;
}

/** @param nodes of the cluster that imports the endpoints */
export function findOverlaps(
  importer: string,
  nodes: readonly DeepReadonly<Node>[],
  sources: ReadonlyMap<string, ExportedEndpoints>,
): readonly Overlap[] {
  const cidrs = nodes.flatMap(({ spec }) => spec?.podCIDRs ?? spec?.podCIDR ?? []);
  return [...sources].flatMap(([exporter, { slices, arePods }]) => {
    if (!arePods || exporter === importer) return [];
    const addresses = slices.flatMap(({ endpoints }) => (endpoints ?? []).flatMap((one) => one.addresses));
    const cidr = cidrs.find((range) => addresses.some((address) => isInCidr(address, range)));
    return cidr === undefined ? [] : [{ importer, exporter, cidr }];
  });
}

/**
 * The condition `Ready` of a ServiceImport, with the reasons of the Multi-Cluster Services API where it has one. Routes between clusters cannot
 * be checked from here, so the message names those that are needed.
 */
export function readyCondition(
  exporters: readonly string[],
  sources: ReadonlyMap<string, ExportedEndpoints>,
  overlaps: readonly Overlap[],
): Omit<Condition, 'lastTransitionTime'> {
  const type = 'Ready';
  const advice = 'export a Service of type NodePort or LoadBalancer instead';
  if (exporters.length === 0) {
    const message = 'No ready cluster has a ServiceExport of this name.';
    return { type, status: 'False', reason: 'Pending', message };
  }
  const [overlap] = overlaps;
  if (overlap !== undefined) {
    const { importer, exporter, cidr } = overlap;
    const message = `Pods of ${importer} cannot reach pods of ${exporter}, since both clusters have pods in ${cidr}: ${advice}.`;
    return { type, status: 'False', reason: 'PodNetworksOverlap', message };
  }
  const direct = [...sources].flatMap(([name, { arePods }]) => (arePods ? [name] : []));
  const message =
    direct.length === 0 ? '' : `Needs routes to the pods of ${direct.join(', ')}. Without them, ${advice}.`;
  return { type, status: 'True', reason: 'Ready', message };
}
