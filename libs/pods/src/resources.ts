import { type Container, type Pod, type ResourceRequirements } from '#api';
import {
  addQuantities,
  compareQuantities,
  type DeepReadonly,
  findCondition,
  parseQuantity,
  type Quantity,
  zeroQuantity,
} from '#machinery';

type PodView = DeepReadonly<Pod>;
type Kind = 'limits' | 'requests';
type Amounts = Map<string, Quantity>;

/** `v1.ResourceList` with parsed quantities. */
export type ResourceAmounts = ReadonlyMap<string, Quantity>;

export interface PodResourcesOptions {
  /**
   * Also count what the node has allocated and applied, according to the status. During an in-place resize (KEP-1287) the
   * largest amount counts; without this option only the spec does.
   */
  readonly includeStatus?: boolean;
  /** Requests to assume for containers that state none. An explicit zero remains zero. */
  readonly containerDefaults?: ResourceAmounts;
}

/**
 * What a pod requests of its node. Pod-level requests (KEP-2837) take precedence over the requests of the containers; the
 * overhead of the runtime class is added.
 */
export function podRequests(pod: PodView, options: PodResourcesOptions = {}): ResourceAmounts {
  const requests = containerAmounts(pod, 'requests', options);
  applyPodLevel(requests, pod, 'requests', options);
  add(requests, parse(pod.spec?.overhead));
  return requests;
}

/** The limits of a pod. The overhead is added to resources that have a limit. */
export function podLimits(pod: PodView, options: Pick<PodResourcesOptions, 'includeStatus'> = {}): ResourceAmounts {
  const limits = containerAmounts(pod, 'limits', { includeStatus: options.includeStatus });
  applyPodLevel(limits, pod, 'limits', options);
  for (const [name, amount] of parse(pod.spec?.overhead)) {
    const limit = limits.get(name);
    if (limit !== undefined && limit.nanos !== 0n) limits.set(name, addQuantities(limit, amount));
  }
  return limits;
}

/** What the containers of a pod request, or are limited to, together. Pod-level resources and overhead do not count. */
export function containerResources(pod: PodView, kind: Kind): ResourceAmounts {
  return containerAmounts(pod, kind, {});
}

/** Whether `spec.resources` may state the resource. */
export function isPodLevelResource(name: string): boolean {
  return name === 'cpu' || name === 'memory' || name.startsWith('hugepages-');
}

/**
 * The sum of all containers and sidecars or, if that is larger, the maximum during initialization, when each init
 * container runs together with the sidecars before it (KEP-753).
 */
function containerAmounts(pod: PodView, kind: Kind, options: PodResourcesOptions): Amounts {
  const amountsOf = (container: DeepReadonly<Container>, isInit: boolean): Amounts => {
    const status = options.includeStatus === true && !isInit ? statusOf(pod, container.name) : undefined;
    const amounts = effectiveAmounts(pod, kind, container.resources, status);
    for (const [name, amount] of options.containerDefaults ?? []) if (!amounts.has(name)) amounts.set(name, amount);
    return amounts;
  };
  const running: Amounts = new Map();
  for (const container of pod.spec?.containers ?? []) add(running, amountsOf(container, false));
  const sidecars: Amounts = new Map();
  const starting: Amounts = new Map();
  for (const container of pod.spec?.initContainers ?? []) {
    const isSidecar = container.restartPolicy === 'Always';
    const own = amountsOf(container, !isSidecar);
    if (isSidecar) {
      add(running, own);
      add(sidecars, own);
      raise(starting, sidecars);
    } else {
      add(own, sidecars);
      raise(starting, own);
    }
  }
  raise(running, starting);
  return running;
}

function applyPodLevel(amounts: Amounts, pod: PodView, kind: Kind, { includeStatus }: PodResourcesOptions): void {
  const stated = pod.spec?.resources;
  if (stated?.[kind] === undefined) return;
  const effective = effectiveAmounts(pod, kind, stated, includeStatus === true ? pod.status : undefined);
  for (const name of Object.keys(stated[kind])) {
    if (isPodLevelResource(name)) amounts.set(name, effective.get(name) ?? zeroQuantity);
  }
}

type ResourceStatus = DeepReadonly<{ allocatedResources?: Record<string, string>; resources?: ResourceRequirements }>;

/** The larger of the desired, allocated and actual amounts. An infeasible resize will not happen, so its amounts do not count. */
function effectiveAmounts(
  pod: PodView,
  kind: Kind,
  desired: DeepReadonly<ResourceRequirements> | undefined,
  status: ResourceStatus | undefined,
): Amounts {
  if (status?.resources === undefined) return parse(desired?.[kind]);
  const amounts = parse(status.resources[kind]);
  if (kind === 'requests') raise(amounts, parse(status.allocatedResources));
  if (!isResizeInfeasible(pod)) raise(amounts, parse(desired?.[kind]));
  return amounts;
}

function isResizeInfeasible({ status }: PodView): boolean {
  return findCondition(status, 'PodResizePending')?.reason === 'Infeasible';
}

function statusOf({ status }: PodView, name: string): ResourceStatus | undefined {
  const hasName = (container: { readonly name: string }): boolean => container.name === name;
  return status?.containerStatuses?.find(hasName) ?? status?.initContainerStatuses?.find(hasName);
}

function parse(list: Readonly<Record<string, string>> | undefined): Amounts {
  const amounts: Amounts = new Map();
  for (const name in list) amounts.set(name, parseQuantity(list[name] ?? '0'));
  return amounts;
}

function add(sum: Amounts, amounts: ResourceAmounts): void {
  for (const [name, amount] of amounts) {
    const present = sum.get(name);
    sum.set(name, present === undefined ? amount : addQuantities(present, amount));
  }
}

function raise(maximum: Amounts, amounts: ResourceAmounts): void {
  for (const [name, amount] of amounts) {
    const present = maximum.get(name);
    if (present === undefined || compareQuantities(amount, present) > 0) maximum.set(name, amount);
  }
}
