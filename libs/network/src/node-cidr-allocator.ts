import { type AddressBlock, blockAt, formatBlock, parseAddress, parseBlock, widthOf } from './address-block';

/**
 * Allocates one block of the cluster CIDR for each node. State is in memory only: the owner claims the blocks of existing nodes
 * before it allocates. Like upstream's allocator, it continues after the last allocated block, so that the block of a deleted
 * node is not reused immediately.
 */
export class NodeCidrAllocator {
  private readonly cluster: AddressBlock;
  /** Prefix length of a node's block. */
  private readonly prefix: number;
  /** Number of blocks in the cluster CIDR. */
  readonly count: number;
  /** The number of nodes that have each block. It exceeds one if manifests have set overlapping podCIDRs. */
  private readonly taken = new Map<number, number>();
  private next = 0;

  /** @param prefix of a node's block, as upstream 24 or 64 by default; at most 16 bits longer than the cluster's */
  constructor(
    readonly clusterCidr: string,
    prefix?: number,
  ) {
    const cluster = parseBlock(clusterCidr);
    if (cluster === undefined) throw new RangeError(`not a CIDR: ${JSON.stringify(clusterCidr)}`);
    this.cluster = cluster;
    this.prefix = prefix ?? (cluster.family === 'IPv4' ? 24 : 64);
    const longest = Math.min(widthOf(cluster.family), cluster.prefix + 16);
    if (this.prefix < cluster.prefix || this.prefix > longest) {
      throw new RangeError(
        `a node's block cannot be /${this.prefix} in ${clusterCidr}, only /${cluster.prefix} to /${longest}`,
      );
    }
    this.count = 2 ** (this.prefix - cluster.prefix);
  }

  /** Number of blocks that are taken. */
  get used(): number {
    return this.taken.size;
  }

  /** The block that an address would be in. Undefined for another IP family. */
  blockOf(ip: string): string | undefined {
    const address = parseAddress(ip);
    return address?.family === this.cluster.family ? formatBlock(blockAt(address, this.prefix)) : undefined;
  }

  /** A free block that `isUsable` accepts, or undefined if there is none. */
  allocate(isUsable: (block: string) => boolean = () => true): string | undefined {
    for (let tried = 0; tried < this.count; tried++) {
      const index = (this.next + tried) % this.count;
      if (this.taken.has(index)) continue;
      const { family, first } = this.cluster;
      const block = formatBlock(blockAt({ family, value: first + BigInt(index) * this.blockSize }, this.prefix));
      if (!isUsable(block)) continue;
      this.taken.set(index, 1);
      this.next = (index + 1) % this.count;
      return block;
    }
    return undefined;
  }

  /**
   * Marks the block of an existing node, which may have any size. @returns false if it is outside the cluster CIDR or overlaps a
   * taken block, which then stays taken until both are released
   */
  claim(cidr: string): boolean {
    const indexes = this.indexesOf(cidr);
    const wasFree = indexes.length > 0 && !indexes.some((index) => this.taken.has(index));
    for (const index of indexes) this.taken.set(index, (this.taken.get(index) ?? 0) + 1);
    return wasFree;
  }

  release(cidr: string): void {
    for (const index of this.indexesOf(cidr)) {
      const others = (this.taken.get(index) ?? 0) - 1;
      if (others > 0) this.taken.set(index, others);
      else this.taken.delete(index);
    }
  }

  private get blockSize(): bigint {
    return 1n << BigInt(widthOf(this.cluster.family) - this.prefix);
  }

  private indexesOf(cidr: string): number[] {
    const block = parseBlock(cidr);
    const { family, first, last } = this.cluster;
    if (block?.family !== family || block.last < first || block.first > last) return [];
    const from = Math.max(0, Number((block.first - first) / this.blockSize));
    const to = Math.min(this.count - 1, Number((block.last - first) / this.blockSize));
    return Array.from({ length: to - from + 1 }, (_, i) => from + i);
  }
}
