import { type Node } from '#api';
import { type DeepReadonly, findCondition } from '#machinery';
import { type Problem, refOf } from '../problem';
import { type Context, contextOf, type Finding, finding, fromCondition, quote } from '../finding';
import { toCause } from '../root-causes';

/** A new node is not ready until its network plugin runs. */
const joiningSeconds = 60;

export function* nodeFindings({ view }: Context): Iterable<Finding> {
  for (const node of view.live('Node')) {
    const ready = findCondition(node.status, 'Ready');
    const isNew = !view.isOlderThan(node.metadata?.creationTimestamp, joiningSeconds);
    if (ready?.status !== 'True') {
      const [refusal] = node.spec?.podCIDR ? [] : view.eventsOf(node, 'CIDRNotAvailable');
      if (refusal !== undefined && ready?.status !== 'Unknown')
        yield finding('pod-range-used-up', refOf(node), {}, { evidence: quote('event', refusal.message) });
      else if (!isNew || ready?.status === 'Unknown')
        yield finding('node-not-ready', refOf(node), {}, fromCondition(ready));
      continue;
    }
    for (const condition of node.status?.conditions ?? []) {
      if (condition.type === (condition.status === 'True' ? 'HostFailure' : 'WireGuardReady'))
        yield finding('node-host-failing', refOf(node), {}, fromCondition(condition));
      if (condition.status !== 'True') continue;
      if (condition.type.endsWith('Pressure')) {
        yield finding('node-pressure', refOf(node), { condition: condition.type }, fromCondition(condition));
      } else if (condition.type === 'NetworkUnavailable' && !isNew) {
        yield finding('node-network-unavailable', refOf(node), {}, fromCondition(condition));
      }
    }
  }
}

/** The problems of nodes as `diagnose` finds them, for callers that have no other objects. */
export function findNodeProblems(nodes: readonly DeepReadonly<Node>[], now: number): Problem[] {
  const objects = nodes.map((node) => ({ ...node, apiVersion: 'v1', kind: 'Node' }));
  return [...nodeFindings(contextOf({ objects, listed: [{ kind: 'Node' }], now }))].map(toCause);
}
