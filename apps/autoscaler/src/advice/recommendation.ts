import { type ResourceList } from '#client/recommendations';
import { formatTime, formatQuantity, quantityOf } from '#machinery';
import { type Amounts, recommendedRequests } from './recommended-requests';
import { type WorkloadHistory } from './usage-history';
import { type Workload } from '#pods';

export const group = 'advice.nestor.dev';
export const version = 'v1alpha1';
export const apiVersion = `${group}/${version}`;

/** The fields have the names that a VerticalPodAutoscaler has in its status. */
export interface ContainerRecommendation {
  readonly containerName: string;
  /** What the container requests now. */
  readonly requests: ResourceList;
  /** The latest measurement. */
  readonly usage: ResourceList;
  /** A `target` that equals this says only that the usage is low. */
  readonly minAllowed: ResourceList;
  readonly target: ResourceList;
  readonly lowerBound: ResourceList;
  /** Absent after a single measurement. */
  readonly upperBound?: ResourceList;
}

export interface Recommendation {
  readonly apiVersion: string;
  readonly kind: 'Recommendation';
  readonly metadata: { readonly name: string; readonly namespace: string; readonly creationTimestamp: string };
  readonly targetRef: Workload;
  /** The first and the last measurement, and their number. */
  readonly observed: { readonly from: string; readonly to: string; readonly samples: number };
  readonly containerRecommendations: readonly ContainerRecommendation[];
}

export function recommendationFor({ namespace, workload, containers, pod }: WorkloadHistory): Recommendation {
  const current = pod.spec?.containers ?? [];
  const histories = [...containers].filter(([name]) => current.some((container) => container.name === name));
  const all = histories.map(([, history]) => history);
  const from = formatTime(Math.min(...all.map(({ firstSample }) => firstSample)));
  return {
    apiVersion,
    kind: 'Recommendation',
    metadata: { name: `${workload.kind.toLowerCase()}-${workload.name}`, namespace, creationTimestamp: from },
    targetRef: workload,
    observed: {
      from,
      to: formatTime(Math.max(...all.map(({ lastSample }) => lastSample))),
      samples: all.reduce((sum, { samples }) => sum + samples, 0),
    },
    containerRecommendations: histories.map(([containerName, history]) => {
      const { target, lowerBound, upperBound, minimum } = recommendedRequests(history, current.length);
      const { cpu, memory } = current.find(({ name }) => name === containerName)?.resources?.requests ?? {};
      return {
        containerName,
        requests: { ...(cpu === undefined ? {} : { cpu }), ...(memory === undefined ? {} : { memory }) },
        usage: resourceList(history.usage),
        minAllowed: resourceList(minimum),
        target: resourceList(target),
        lowerBound: resourceList(lowerBound),
        ...(Number.isFinite(upperBound.cpuCores) ? { upperBound: resourceList(upperBound) } : {}),
      };
    }),
  };
}

/** Rounds up to whole millicores and MiB. */
function resourceList({ cpuCores, memoryBytes }: Amounts): ResourceList {
  const mebibytes = BigInt(Math.ceil(memoryBytes / 2 ** 20));
  return {
    cpu: formatQuantity(quantityOf(Math.ceil(cpuCores * 1000), -3)),
    memory: formatQuantity(quantityOf(mebibytes * 2n ** 20n, 0, 'BinarySI')),
  };
}
