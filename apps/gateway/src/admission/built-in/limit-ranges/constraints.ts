import { type LimitRangeItem, type PersistentVolumeClaim, type Pod } from '#api';
import {
  compareQuantities,
  type DeepReadonly,
  formatQuantity,
  milliValue,
  parseQuantity,
  type Quantity,
} from '#machinery';
import { containerResources } from '#pods';

type Item = DeepReadonly<LimitRangeItem>;
type Amounts = ReadonlyMap<string, Quantity>;

/** What is constrained: the resources of one container, of a whole pod, or of a claim. */
interface Usage {
  readonly requests: Amounts;
  readonly limits: Amounts;
}

export function podViolations(item: Item, pod: DeepReadonly<Pod>): string[] {
  const { spec } = pod;
  if (spec === undefined) return [];
  if (item.type === 'Pod') {
    const usage = { requests: podResources(spec, 'requests'), limits: podResources(spec, 'limits') };
    return usageViolations(item, usage);
  }
  if (item.type !== 'Container') return [];
  return [...(spec.containers ?? []), ...(spec.initContainers ?? [])].flatMap(({ resources }) =>
    usageViolations(item, { requests: amounts(resources?.requests), limits: amounts(resources?.limits) }),
  );
}

/** A claim has only requests, so its maximum applies to them. */
export function claimViolations(item: Item, { spec }: DeepReadonly<PersistentVolumeClaim>): string[] {
  if (item.type !== 'PersistentVolumeClaim') return [];
  const requests = amounts(spec?.resources?.requests);
  return [
    ...each(item.min, (name, minimum) => belowMinimum(item, name, minimum, { requests, limits: new Map() })),
    ...each(item.max, (name, maximum) => {
      const request = requests.get(name);
      const rule = `maximum ${name} usage per ${item.type} is ${formatQuantity(maximum)}`;
      if (request === undefined) return `${rule}.  No request is specified`;
      return compareQuantities(request, maximum) > 0 ? `${rule}, but request is ${formatQuantity(request)}` : undefined;
    }),
  ];
}

function usageViolations(item: Item, usage: Usage): string[] {
  return [
    ...each(item.min, (name, minimum) => belowMinimum(item, name, minimum, usage)),
    ...each(item.max, (name, maximum) => aboveMaximum(item, name, maximum, usage)),
    ...each(item.maxLimitRequestRatio, (name, ratio) => aboveRatio(item, name, ratio, usage)),
  ];
}

function belowMinimum(item: Item, name: string, minimum: Quantity, { requests, limits }: Usage): string | undefined {
  const [request, limit] = [requests.get(name), limits.get(name)];
  const rule = `minimum ${name} usage per ${item.type} is ${formatQuantity(minimum)}`;
  if (request === undefined) return `${rule}.  No request is specified`;
  if (compareQuantities(request, minimum) < 0) return `${rule}, but request is ${formatQuantity(request)}`;
  if (limit !== undefined && compareQuantities(limit, minimum) < 0) {
    return `${rule}, but limit is ${formatQuantity(limit)}`;
  }
  return undefined;
}

function aboveMaximum(item: Item, name: string, maximum: Quantity, { requests, limits }: Usage): string | undefined {
  const [request, limit] = [requests.get(name), limits.get(name)];
  const rule = `maximum ${name} usage per ${item.type} is ${formatQuantity(maximum)}`;
  if (limit === undefined) return `${rule}.  No limit is specified`;
  if (compareQuantities(limit, maximum) > 0) return `${rule}, but limit is ${formatQuantity(limit)}`;
  if (request !== undefined && compareQuantities(request, maximum) > 0) {
    return `${rule}, but request is ${formatQuantity(request)}`;
  }
  return undefined;
}

function aboveRatio(item: Item, name: string, maximum: Quantity, { requests, limits }: Usage): string | undefined {
  const [request, limit] = [requests.get(name), limits.get(name)];
  const rule = `${name} max limit to request ratio per ${item.type} is ${formatQuantity(maximum)}`;
  if (request === undefined || request.nanos === 0n) return `${rule}, but no request is specified or request is 0`;
  if (limit === undefined || limit.nanos === 0n) return `${rule}, but no limit is specified or limit is 0`;
  const ratio = Number(milliValue(limit)) / Number(milliValue(request));
  return ratio * 1000 > Number(milliValue(maximum)) ? `${rule}, but provided ratio is ${ratio.toFixed(6)}` : undefined;
}

/** Pod-level requests and limits take precedence over the containers' requests and limits (KEP-2837). */
function podResources(spec: NonNullable<DeepReadonly<Pod>['spec']>, list: 'requests' | 'limits'): Amounts {
  const podLevel = [...amounts(spec.resources?.[list])].filter(([name]) => name === 'cpu' || name === 'memory');
  return new Map([...containerResources({ spec }, list), ...podLevel]);
}

function amounts(list: DeepReadonly<Record<string, string>> | undefined): Amounts {
  return new Map(Object.entries(list ?? {}).map(([name, amount]) => [name, parseQuantity(amount)]));
}

function each(
  list: DeepReadonly<Record<string, string>> | undefined,
  check: (name: string, amount: Quantity) => string | undefined,
): string[] {
  return [...amounts(list)].flatMap(([name, amount]) => check(name, amount) ?? []);
}
