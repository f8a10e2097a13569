import { type Node, type Pod, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  type Informer,
  InjectClient,
  InjectConfig,
  InjectInformer,
  type Lister,
  InjectLister,
  InjectRecorder,
  InjectRegistry,
  Reconciler,
} from '#controller';
import { type Stored, ignoring, jsonEquals } from '#machinery';
import { isPodTerminal } from '#pods';
import { type Registry } from '#telemetry';
import { type NodeControllerConfig } from '../config';
import { CidrMetrics } from './cidr-metrics';
import { NodeBlocks } from './node-blocks';

const BY_BLOCK = 'node-ipam/block';

/**
 * Assigns each node a block of the cluster's pod addresses of each IP family, in `spec.podCIDRs`. Blocks are reserved before the first request, so that
 * two nodes never get the same one. The blocks of existing nodes are reserved first, and assigned blocks stay reserved until the cache shows them.
 * The number of workers is upstream's: a node is only ready when it has its block.
 */
@Reconciler({
  for: resources.nodes,
  updates: (node, old) => node.spec?.podCIDR !== old.spec?.podCIDR,
  name: 'node_ipam',
  workers: 30,
})
export class NodeIpamReconciler implements Reconciler<Node> {
  private blocks: NodeBlocks;
  private hasClaimed = false;
  private readonly metrics: CidrMetrics;

  constructor(
    @InjectClient('node-controller') private readonly client: ObjectClient,
    @InjectRecorder('cidrAllocator') private readonly recorder: EventRecorder,
    @InjectConfig() private readonly config: NodeControllerConfig,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectInformer(resources.pods) private readonly pods: Informer<Pod>,
    @InjectRegistry() registry: Registry,
  ) {
    this.blocks = new NodeBlocks(config);
    this.metrics = new CidrMetrics(registry, () => this.blocks.allocators);
    pods.addIndex(BY_BLOCK, ({ status }) =>
      (status?.podIPs ?? []).flatMap(({ ip }, family) => this.blocks.allocators[family]?.blockOf(ip) ?? []),
    );
  }

  /** Another leader may have assigned blocks that this one reserved in an earlier term. */
  lead(): void {
    this.blocks = new NodeBlocks(this.config);
    this.hasClaimed = false;
  }

  async reconcile(node: Stored<Node>): Promise<void> {
    const { name } = node.metadata;
    this.claimExisting();
    if (node.spec?.podCIDR) return this.claim(node);
    const held = this.blocks.of(name);
    const blocks = held ?? this.blocks.allocate(name, (block) => !this.hasPodsOfOtherNodes(block, name));
    if (blocks === undefined) {
      this.recorder.event(node, 'Normal', 'CIDRNotAvailable', `Node ${name} status is now: CIDRNotAvailable`);
      throw new Error(`no pod CIDR is left for node ${name}`);
    }
    if (held === undefined) this.metrics.allocated(blocks);
    await this.assign(node, name, blocks);
  }

  gone(name: string): void {
    this.claimExisting();
    this.release(name);
  }

  /** The pods of a deleted node keep their addresses until they are deleted too, or restart in the node's new block. */
  private hasPodsOfOtherNodes(block: string, node: string): boolean {
    return this.pods.lister
      .byIndex(BY_BLOCK, block)
      .some((pod) => pod.spec?.nodeName !== node && pod.spec?.hostNetwork !== true && !isPodTerminal(pod));
  }

  private claimExisting(): void {
    if (this.hasClaimed) return;
    this.hasClaimed = true;
    for (const node of this.nodes.list()) if (node.spec?.podCIDR) this.claim(node);
  }

  private claim({ metadata, spec }: Stored<Node>): void {
    const name = metadata.name;
    const blocks = spec?.podCIDRs ?? [spec?.podCIDR ?? ''];
    if (jsonEquals(this.blocks.of(name), blocks)) return;
    this.release(name);
    this.blocks.claim(name, blocks);
    this.metrics.allocated(blocks);
  }

  private release(name: string): void {
    this.metrics.released(this.blocks.release(name));
  }

  private async assign(node: Stored<Node>, name: string, blocks: readonly string[]): Promise<void> {
    const patch = { metadata: { uid: node.metadata.uid }, spec: { podCIDR: blocks[0], podCIDRs: blocks } };
    await ignoring(this.client.patch(resources.nodes, { namespace: '', name }, 'strategic', patch), 'NotFound');
  }
}
