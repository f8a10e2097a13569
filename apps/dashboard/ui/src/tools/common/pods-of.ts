import { type KubernetesObject, type ResourceType, type Selection } from '../../kubernetes';
import { type LabelSelector, selectorText } from './workload';

interface Selecting extends KubernetesObject {
  spec?: { selector?: LabelSelector | Record<string, string> };
}

/** Kinds that select pods, and the form of their selector. Other kinds select other objects, such as volumes. */
const selectors: Partial<Record<string, 'labels' | 'expressions'>> = {
  'Service.': 'labels',
  'ReplicationController.': 'labels',
  'Deployment.apps': 'expressions',
  'ReplicaSet.apps': 'expressions',
  'StatefulSet.apps': 'expressions',
  'DaemonSet.apps': 'expressions',
  'Job.batch': 'expressions',
};

/** Chooses a pod itself, or the pods of a workload, Service or node; undefined if the object has none. */
export function podsOf({ kind, group }: ResourceType, { metadata, spec }: Selecting): Selection | undefined {
  const { namespace, name } = metadata;
  if (group === '' && kind === 'Pod') return { namespace, fieldSelector: `metadata.name=${name}` };
  if (group === '' && kind === 'Node') return { fieldSelector: `spec.nodeName=${name}` };
  const form = selectors[`${kind}.${group}`];
  const { selector } = spec ?? {};
  if (form === undefined || selector === undefined) return undefined;
  const labelSelector = selectorText(
    form === 'labels' ? { matchLabels: selector as Record<string, string> } : selector,
  );
  // An empty selector would mean all pods.
  return labelSelector === '' ? undefined : { namespace, labelSelector };
}
