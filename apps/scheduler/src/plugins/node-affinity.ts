import { type NodeAffinity } from '#api';
import { type DeepReadonly } from '#machinery';
import { nodeSelectorTermMatcher } from '#pods';
import { normalizeByMaximum, type FilterPlugin, type ScorePlugin, unresolvable } from '../framework';
import { type PodInfo } from '../pod-info';

const REJECTION = unresolvable("node(s) didn't match Pod's node affinity/selector");
const ENFORCED = unresolvable("node(s) didn't match scheduler-enforced node affinity");
const NAME = 'metadata.name';

/** `nodeSelector` and node affinity, required and preferred. @param added node affinity that applies to all pods of the profile */
export function nodeAffinity(added: DeepReadonly<NodeAffinity> = {}): FilterPlugin & ScorePlugin {
  const enforcedTerms = added.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const enforced = enforcedTerms?.map(nodeSelectorTermMatcher);
  const addedPreferences = added.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  return {
    name: 'NodeAffinity',
    rejectPod: (pod) => (namesInAffinity(pod)?.length === 0 ? 'pod affinity terms conflict' : undefined),
    nodeNames: namesInAffinity,
    prepareFilter({ nodeAffinity: matches }) {
      if (matches === undefined && enforced === undefined) return undefined;
      return ({ node }) => {
        if (node === undefined) return REJECTION;
        if (enforced?.some((one) => one(node)) === false) return ENFORCED;
        return matches?.(node) === false ? REJECTION : undefined;
      };
    },
    canBenefit({ nodeAffinity: matches }, event) {
      if (event.kind !== 'Node' || event.new === undefined) return false;
      const suits = (node: typeof event.new): boolean =>
        enforced?.some((one) => one(node)) !== false && matches?.(node) !== false;
      return suits(event.new) && (event.old === undefined || !suits(event.old));
    },
    prepareScore({ pod }) {
      const own = pod.spec?.affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
      if (own.length + addedPreferences.length === 0) return undefined;
      const terms = [...own, ...addedPreferences].map(({ weight, preference }) => ({
        weight,
        matches: nodeSelectorTermMatcher(preference),
      }));
      return {
        score: ({ node }) =>
          terms.reduce((sum, { weight, matches }) => sum + (node !== undefined && matches(node) ? weight : 0), 0),
        normalize: (scores) => normalizeByMaximum(scores, false),
      };
    },
  };
}

/** The nodes that the required node affinity names in each of its terms, as for DaemonSet pods. */
function namesInAffinity({ pod }: PodInfo): readonly string[] | undefined {
  const required = pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (required === undefined || required.nodeSelectorTerms.length === 0) return undefined;
  const names = new Set<string>();
  for (const { matchFields = [] } of required.nodeSelectorTerms) {
    const lists = matchFields.filter(({ key, operator }) => key === NAME && operator === 'In');
    if (lists.length === 0) return undefined;
    const [first, ...others] = lists.map(({ values = [] }) => values);
    for (const name of first ?? []) if (others.every((values) => values.includes(name))) names.add(name);
  }
  return [...names];
}
