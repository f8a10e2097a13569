import { type Binding, type Node, type Pod } from '#api';
import { type DeepReadonly } from '#machinery';
import { type AdmissionPlugin, type AdmissionRequest } from '../admission';

const copiedLabels = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region'];

/**
 * Copies the zone and region of a node to its pods, which can read them with the downward API (KEP-4742). The labels
 * of a Binding go to its pod.
 */
export function podTopologyLabels(findNode: (name: string) => DeepReadonly<Node> | undefined): AdmissionPlugin {
  return {
    name: 'PodTopologyLabels',
    mutate(request) {
      const name = assignedNode(request);
      const { object } = request;
      if (name === undefined || object === undefined) return;
      const labels = findNode(name)?.metadata?.labels;
      for (const key of copiedLabels) {
        const value = labels?.[key];
        if (value !== undefined) ((object.metadata ??= {}).labels ??= {})[key] = value;
      }
    },
  };
}

function assignedNode({ operation, resource, subresource, object }: AdmissionRequest): string | undefined {
  if (operation !== 'CREATE' || resource.groupResource.group !== '' || resource.definition.kind !== 'Pod')
    return undefined;
  if (subresource === '') return (object as Pod).spec?.nodeName;
  const target = subresource === 'binding' ? (object as Partial<Binding>).target : undefined;
  return target?.kind === 'Node' ? target.name : undefined;
}
