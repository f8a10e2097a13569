import type * as api from '#api';
import { type ApiError, type KubernetesObject, type ResourceType } from '../../kubernetes';
import { useCluster, useFeeds } from '../../kubernetes-react';

type Autoscaler = api.V2HorizontalPodAutoscaler & KubernetesObject;

interface Autoscalers {
  autoscalersOf: (object: KubernetesObject) => Autoscaler[];
  /** With an error, an object may have an autoscaler that is not found. */
  error?: ApiError | undefined;
}

/** For objects in more namespaces, one watch follows the whole cluster. */
const maximumWatches = 10;

/** The HorizontalPodAutoscalers that scale these objects, kept up to date. Any kind with the subresource `scale` can have some. */
export function useAutoscalers(type: ResourceType, objects: readonly KubernetesObject[]): Autoscalers {
  const { discovery, feeds } = useCluster();
  const autoscalerType = discovery.find('autoscaling', 'horizontalpodautoscalers');
  const namespaces = [...new Set(objects.map(({ metadata }) => metadata.namespace))];
  const scopes = namespaces.length > maximumWatches ? [undefined] : namespaces;
  const canHaveOne = autoscalerType !== undefined && type.isNamespaced && type.subresources.includes('scale');
  const snapshots = useFeeds(
    canHaveOne ? scopes.map((namespace) => feeds.objects<Autoscaler>(autoscalerType, { namespace })) : [],
  );
  const all = snapshots.flatMap(({ items }) => items);
  return {
    autoscalersOf: (object) => all.filter((autoscaler) => isScaling(autoscaler, type, object)),
    error: snapshots.find(({ error }) => error)?.error,
  };
}

function isScaling({ metadata, spec }: Autoscaler, type: ResourceType, object: KubernetesObject): boolean {
  const { apiVersion = '', kind, name } = spec?.scaleTargetRef ?? {};
  const group = apiVersion.includes('/') ? apiVersion.split('/')[0] : '';
  const isSameType = kind === type.kind && group === type.group;
  return isSameType && name === object.metadata.name && metadata.namespace === object.metadata.namespace;
}
