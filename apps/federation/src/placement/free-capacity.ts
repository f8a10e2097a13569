import { type PodTemplateSpec } from '#api';
import { type Cluster } from '#api/federation';
import { type DeepReadonly, parseQuantity, quantityToNumber } from '#machinery';
import { podRequests } from '#pods';

/**
 * How many more pods of a template a cluster has room for, by the sum of its nodes. The pods may still not fit on any single node.
 */
export function freeCapacity({ status }: DeepReadonly<Cluster>, template: DeepReadonly<PodTemplateSpec>): number {
  const { allocatable = {}, allocated = {} } = status?.resourceSummary ?? {};
  const free = (name: string): number => amount(allocatable[name]) - amount(allocated[name]);
  const limits = [...podRequests({ spec: template.spec })]
    .map(([name, quantity]) => ({ name, request: quantityToNumber(quantity) }))
    .filter(({ request }) => request > 0)
    .map(({ name, request }) => free(name) / request);
  return Math.max(0, Math.floor(Math.min(free('pods'), ...limits)));
}

function amount(text: string | undefined): number {
  return text === undefined ? 0 : quantityToNumber(parseQuantity(text));
}
