import { type Node, type NodeSelectorRequirement, type NodeSelectorTerm, type PodSpec } from '#api';
import { type DeepReadonly } from '#machinery';

type NodeView = DeepReadonly<Node>;
type SpecView = DeepReadonly<PodSpec>;

export type NodeMatcher = (node: NodeView) => boolean;

/**
 * Compiles `nodeSelector` and the required node affinity of a pod. A node must match both. Undefined if the pod has
 * neither, so that callers can skip the check for all nodes.
 */
export function requiredNodeAffinity(spec: SpecView | undefined): NodeMatcher | undefined {
  const labels = Object.entries(spec?.nodeSelector ?? {});
  const required = spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (labels.length === 0 && required === undefined) return undefined;
  const terms = required?.nodeSelectorTerms.map(nodeSelectorTermMatcher);
  return (node) =>
    labels.every(([key, value]) => node.metadata?.labels?.[key] === value) &&
    (terms === undefined || terms.some((matches) => matches(node)));
}

/** Compiles one term of a node selector. A term without requirements matches no node. */
export function nodeSelectorTermMatcher(term: DeepReadonly<NodeSelectorTerm>): NodeMatcher {
  const { matchExpressions = [], matchFields = [] } = term;
  if (matchExpressions.length + matchFields.length === 0) return () => false;
  const labels = matchExpressions.map((requirement) => ({ key: requirement.key, accepts: valueMatcher(requirement) }));
  // `metadata.name` is the only field.
  const names = matchFields.map(valueMatcher);
  return ({ metadata }) =>
    labels.every(({ key, accepts }) => accepts(metadata?.labels?.[key])) &&
    names.every((accepts) => accepts(metadata?.name));
}

type ValueMatcher = (value: string | undefined) => boolean;

function valueMatcher({ operator, values = [] }: DeepReadonly<NodeSelectorRequirement>): ValueMatcher {
  switch (operator) {
    case 'In':
      return (value) => value !== undefined && values.includes(value);
    case 'NotIn':
      return (value) => value === undefined || !values.includes(value);
    case 'Exists':
      return (value) => value !== undefined;
    case 'DoesNotExist':
      return (value) => value === undefined;
    case 'Gt':
    case 'Lt': {
      const bound = parseInt64(values[0]);
      if (bound === undefined) return () => false;
      return (text) => {
        const value = parseInt64(text);
        return value !== undefined && (operator === 'Gt' ? value > bound : value < bound);
      };
    }
    default:
      return () => false;
  }
}

function parseInt64(text: string | undefined): bigint | undefined {
  if (text === undefined || !/^-?\d+$/.test(text)) return undefined;
  const value = BigInt(text);
  return BigInt.asIntN(64, value) === value ? value : undefined;
}
