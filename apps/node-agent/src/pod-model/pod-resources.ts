import { type PodStatus } from '#api';
import { formatQuantities, formatQuantity, parseQuantity, subtractQuantities } from '#machinery';
import { podLimits, podRequests, type ResourceAmounts } from '#pods';
import { type PodObject } from './pod-containers';
import { type Resources } from './resources';

type Amounts = Record<string, string>;

/** A container's resources. Unset CPU and memory limits default to the pod-level limits (KEP-2837). */
export function withPodLimits(own: Resources = {}, pod?: Resources): Resources {
  if (pod?.limits === undefined) return own;
  const limits = { ...own.limits };
  for (const name of ['cpu', 'memory']) {
    const inherited = pod.limits[name];
    if (inherited !== undefined && parseQuantity(limits[name] ?? '0').nanos === 0n) limits[name] = inherited;
  }
  return { ...own, limits };
}

/** The pod's total limits. A resource is limited if `spec.resources` or every container sets a limit for it. */
export function enforcedPodLimits(pod: PodObject): ResourceAmounts {
  const { resources, containers = [], initContainers = [] } = pod.spec ?? {};
  const isLimited = (name: string): boolean =>
    resources?.limits?.[name] !== undefined ||
    [...initContainers, ...containers].every((one) => parseQuantity(one.resources?.limits?.[name] ?? '0').nanos > 0n);
  return new Map([...podLimits(pod)].filter(([name]) => isLimited(name)));
}

/**
 * `allocatedResources` and `resources` of a pod's status.
 * @param allocated the pod with its allocated resources
 * @param applied the pod as of the last resize that was completed
 */
export function podResourceStatus(
  allocated: PodObject,
  applied = allocated,
): Pick<PodStatus, 'allocatedResources' | 'resources'> {
  const allocatedResources = formatted(podRequests(allocated));
  const requests = applied === allocated ? allocatedResources : formatted(podRequests(applied));
  const limits = formatted(enforcedPodLimits(applied));
  return {
    ...(allocatedResources === undefined ? {} : { allocatedResources }),
    resources: { ...(limits === undefined ? {} : { limits }), ...(requests === undefined ? {} : { requests }) },
  };
}

/**
 * Recovers the pod-level resources from the pod's status after an agent restart. The status holds totals, so this
 * subtracts the pod overhead and ignores resources that are not in `spec.resources`.
 */
export function reportedPodResources({ spec, status }: PodObject, of: 'allocated' | 'applied'): Resources {
  const stated = spec?.resources ?? {};
  if (status?.resources === undefined) return stated;
  const totals = {
    limits: status.resources.limits,
    requests: of === 'allocated' ? status.allocatedResources : status.resources.requests,
  };
  const reported = (kind: 'limits' | 'requests'): Amounts => {
    const amounts: Amounts = {};
    for (const name of Object.keys(stated[kind] ?? {})) {
      const total = totals[kind]?.[name];
      // The resource was added to the spec after the last report.
      if (total === undefined) continue;
      const overhead = parseQuantity(spec?.overhead?.[name] ?? '0');
      amounts[name] = formatQuantity(subtractQuantities(parseQuantity(total), overhead));
    }
    return amounts;
  };
  return {
    ...(stated.limits === undefined ? {} : { limits: reported('limits') }),
    ...(stated.requests === undefined ? {} : { requests: reported('requests') }),
  };
}

function formatted(amounts: ResourceAmounts): Amounts | undefined {
  return amounts.size === 0 ? undefined : formatQuantities(amounts);
}
