import { type NodeSelectorRequirement, type PodAffinityTerm, type PodSpec } from '#api';
import { type ServiceContext } from './context';

const hostnameLabel = 'kubernetes.io/hostname';
const managerLabel = 'node-role.kubernetes.io/control-plane';

/** Swarm's attributes of a node, and the labels that have them. */
const nodeLabels = new Map([
  ['node.hostname', hostnameLabel],
  ['node.platform.os', 'kubernetes.io/os'],
  ['node.platform.arch', 'kubernetes.io/arch'],
]);
const architectures = new Map([
  ['x86_64', 'amd64'],
  ['aarch64', 'arm64'],
]);

/** Converts `deploy.placement`. Pods with the labels `together` must run on one node with this service's pods. */
export function placementOf(context: ServiceContext, together?: Record<string, string>): Partial<PodSpec> {
  const { constraints = [], preferences = [], max_replicas_per_node: most } = context.service.deploy?.placement ?? {};
  const matchExpressions = constraints.flatMap((constraint) => requirementsOf(context, constraint));
  const spreadOver = new Set(preferences.map(({ spread }) => labelOf(context, 'deploy.placement.preferences', spread)));
  if (most !== undefined && most > 1) {
    context.note(
      'deploy.placement.max_replicas_per_node',
      'replicas are spread evenly, but only a limit of 1 is enforced',
    );
    spreadOver.add(hostnameLabel);
  }
  const onOneNode = (matchLabels: Record<string, string>) => {
    const term: PodAffinityTerm = { topologyKey: hostnameLabel, labelSelector: { matchLabels } };
    return { requiredDuringSchedulingIgnoredDuringExecution: [term] };
  };
  const nodeAffinity = {
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] },
  };
  return {
    affinity: {
      nodeAffinity: matchExpressions.length === 0 ? undefined : nodeAffinity,
      podAffinity: together && onOneNode(together),
      podAntiAffinity: most === 1 ? onOneNode(context.selector) : undefined,
    },
    topologySpreadConstraints: [...spreadOver].map((topologyKey) => ({
      topologyKey,
      maxSkew: 1,
      whenUnsatisfiable: 'ScheduleAnyway',
      labelSelector: { matchLabels: context.selector },
    })),
  };
}

function requirementsOf(context: ServiceContext, constraint: string): NodeSelectorRequirement[] {
  const path = 'deploy.placement.constraints';
  const [, attribute, operator, value = ''] = /^\s*(\S+?)\s*([=!]=)\s*(.*?)\s*$/.exec(constraint) ?? [];
  if (attribute === undefined) throw context.error(path, `"${constraint}" must have the form node.labels.zone == east`);
  const isEqual = operator === '==';
  if (attribute !== 'node.role') {
    const values = [(attribute === 'node.platform.arch' && architectures.get(value)) || value];
    return [{ key: labelOf(context, path, attribute), operator: isEqual ? 'In' : 'NotIn', values }];
  }
  if (value !== 'manager' && value !== 'worker') throw context.error(path, 'node.role must be manager or worker');
  if ((value === 'worker') === isEqual) return [{ key: managerLabel, operator: 'DoesNotExist' }];
  context.note(path, `"${constraint}" has no effect, because a cluster has no managers that run services`);
  return [];
}

function labelOf(context: ServiceContext, path: string, attribute: string): string {
  const label = /^(?:node|engine)\.labels\.(.+)/.exec(attribute)?.[1] ?? nodeLabels.get(attribute);
  if (label !== undefined) return label;
  throw context.error(
    path,
    `${attribute} is not supported; use node.labels.NAME, ${[...nodeLabels.keys()].join(', ')}`,
  );
}
