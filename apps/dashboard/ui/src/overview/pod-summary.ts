import { type Pod } from '../api-types';
import { type KubernetesObject, type Representation, asObjects } from '../kubernetes';
import { hasStaleStatus } from '../pod-status';
import { type Resources, isFinished, none, podResources } from './resources';

/** The little that the overview needs of a pod: a large cluster has many. */
export interface PodSummary extends KubernetesObject {
  phase: string;
  isReady: boolean;
  /** Its node is not ready, so the state of its containers is unknown. */
  isStale: boolean;
  /** Whether it takes up a place on a node. */
  holdsResources: boolean;
  requests: Resources;
  limits: Resources;
}

export function summarize(pod: Pod): PodSummary {
  const { name, namespace, uid, resourceVersion } = pod.metadata;
  const holdsResources = !!pod.spec?.nodeName && !isFinished(pod);
  const { phase, conditions = [] } = pod.status ?? {};
  // The containers of a node that does not respond keep their last status; only the condition changes.
  const isReady = conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
  return {
    metadata: { name, namespace, uid, resourceVersion },
    phase: phase ?? 'Unknown',
    isReady,
    isStale: hasStaleStatus(pod),
    holdsResources,
    requests: holdsResources ? podResources(pod.spec, 'requests') : none,
    limits: holdsResources ? podResources(pod.spec, 'limits') : none,
  };
}

export const asPodSummary: Representation<PodSummary> = {
  accept: asObjects.accept,
  query: asObjects.query,
  page: (list) => {
    const page = asObjects.page(list);
    return { ...page, items: page.items.map((pod) => summarize(pod as Pod)) };
  },
  event: (object) => {
    const page = asObjects.event(object);
    return { ...page, items: page.items.map((pod) => summarize(pod as Pod)) };
  },
  objectOf: (summary) => summary,
};
