import { errorMessage } from '#machinery';
import { NodeCidrAllocator } from '#network';
import { SettingsError } from '#process';
import { type NodeControllerConfig } from '../config';

/** The blocks of pod addresses that nodes have: one of each IP family of the cluster. */
export class NodeBlocks {
  readonly allocators: readonly NodeCidrAllocator[];
  private readonly byNode = new Map<string, readonly string[]>();

  constructor({ clusterCidrs, nodeCidrMaskSizes = [] }: NodeControllerConfig) {
    this.allocators = clusterCidrs.map((cidr, index) => {
      try {
        return new NodeCidrAllocator(cidr, nodeCidrMaskSizes[index]);
      } catch (error) {
        const setting = index === 0 ? 'NODE_CIDR_MASK_SIZE' : 'NODE_CIDR_MASK_SIZE_IPV6';
        throw new SettingsError([`${setting} does not fit CLUSTER_CIDR: ${errorMessage(error)}`]);
      }
    });
  }

  of(node: string): readonly string[] | undefined {
    return this.byNode.get(node);
  }

  /** Reserves a free block of each family for a node. Undefined if one family has none left. */
  allocate(node: string, isUsable: (block: string) => boolean): readonly string[] | undefined {
    const blocks = this.allocators.flatMap((allocator) => allocator.allocate(isUsable) ?? []);
    if (blocks.length < this.allocators.length) {
      this.free(blocks);
      return undefined;
    }
    this.byNode.set(node, blocks);
    return blocks;
  }

  /** Marks the blocks of an existing node, which may have any size. */
  claim(node: string, blocks: readonly string[]): void {
    for (const block of blocks) this.allocators.some((allocator) => allocator.claim(block));
    this.byNode.set(node, blocks);
  }

  /** Returns the released blocks. */
  release(node: string): readonly string[] {
    const blocks = this.byNode.get(node) ?? [];
    this.free(blocks);
    this.byNode.delete(node);
    return blocks;
  }

  private free(blocks: readonly string[]): void {
    for (const block of blocks) for (const allocator of this.allocators) allocator.release(block);
  }
}
