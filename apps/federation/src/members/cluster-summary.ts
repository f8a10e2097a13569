import { type Node, type Pod } from '#api';
import { type ClusterStatus } from '#api/federation';
import {
  addQuantities,
  compareText,
  type DeepReadonly,
  formatQuantities,
  isConditionTrue,
  parseQuantity,
  type Quantity,
  zeroQuantity,
} from '#machinery';
import { isPodTerminal, podRequests } from '#pods';

/** Adds up the resources of a member cluster, one object at a time, so that its objects need not be in memory together. */
export class ClusterSummary {
  private totalNum = 0;
  private readyNum = 0;
  private readonly allocatable = new Map<string, Quantity>();
  private readonly allocated = new Map<string, Quantity>();

  addNode({ spec, status }: DeepReadonly<Node>): void {
    this.totalNum++;
    const isReady = isConditionTrue(status, 'Ready');
    if (!isReady) return;
    this.readyNum++;
    if (spec?.unschedulable === true) return;
    for (const [name, amount] of Object.entries(status?.allocatable ?? {})) {
      add(this.allocatable, name, parseQuantity(amount));
    }
  }

  addPod(pod: DeepReadonly<Pod>): void {
    if (isPodTerminal(pod) || !pod.spec?.nodeName) return;
    add(this.allocated, 'pods', parseQuantity(1));
    for (const [name, amount] of podRequests(pod)) add(this.allocated, name, amount);
  }

  result(): Pick<ClusterStatus, 'nodeSummary' | 'resourceSummary'> {
    const { totalNum, readyNum } = this;
    return {
      nodeSummary: { totalNum, readyNum },
      resourceSummary: {
        allocatable: formatQuantities([...this.allocatable].sort(([a], [b]) => compareText(a, b))),
        allocated: formatQuantities([...this.allocated].sort(([a], [b]) => compareText(a, b))),
      },
    };
  }
}

function add(totals: Map<string, Quantity>, name: string, amount: Quantity): void {
  totals.set(name, addQuantities(totals.get(name) ?? zeroQuantity, amount));
}
