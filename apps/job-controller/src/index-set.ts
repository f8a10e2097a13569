import { binarySearch } from '#machinery';

type Range = readonly [first: number, last: number];

/** A set of completion indexes, in the format of `completedIndexes` and `failedIndexes`: `1,3-5,7`. Immutable. */
export class IndexSet {
  static readonly empty = new IndexSet([]);

  /** @param ranges in increasing order, neither overlapping nor adjacent */
  private constructor(private readonly ranges: readonly Range[]) {}

  static of(indexes: Iterable<number>): IndexSet {
    return IndexSet.join([...indexes].map((index): Range => [index, index]));
  }

  /** Leaves out indexes from `completions` on, which a job has after it was scaled down, and parts that are not numbers. */
  static parse(text: string | undefined, completions: number): IndexSet {
    const ranges = (text ?? '').split(',').flatMap((part): Range[] => {
      const match = /^(\d+)(?:-(\d+))?$/.exec(part);
      if (match === null) return [];
      const first = Number(match[1]);
      return [[first, Math.min(Number(match[2] ?? first), completions - 1)]];
    });
    return IndexSet.join(ranges.filter(([first, last]) => first <= last));
  }

  private static join(ranges: Range[]): IndexSet {
    const joined: [number, number][] = [];
    for (const [first, last] of ranges.sort(([a], [b]) => a - b)) {
      const previous = joined.at(-1);
      if (previous === undefined || first > previous[1] + 1) joined.push([first, last]);
      else previous[1] = Math.max(previous[1], last);
    }
    return new IndexSet(joined);
  }

  get size(): number {
    return this.ranges.reduce((sum, [first, last]) => sum + last - first + 1, 0);
  }

  has(index: number): boolean {
    const range = this.ranges[binarySearch(this.ranges, ([, last]) => last >= index)];
    return range !== undefined && range[0] <= index;
  }

  union(...others: readonly IndexSet[]): IndexSet {
    return IndexSet.join([this, ...others].flatMap(({ ranges }) => [...ranges]));
  }

  /** The number of indexes that both sets have. */
  countCommon(other: IndexSet): number {
    return this.size + other.size - this.union(other).size;
  }

  /** The lowest indexes below `completions` that are not in the set, at most `count`. */
  missing(count: number, completions: number): number[] {
    const result: number[] = [];
    let candidate = 0;
    for (const [first, last] of [...this.ranges, [completions, completions] as const]) {
      for (; candidate < Math.min(first, completions) && result.length < count; candidate++) result.push(candidate);
      candidate = Math.max(candidate, last + 1);
    }
    return result;
  }

  toString(): string {
    return this.ranges
      .map(([first, last]) => (first === last ? `${first}` : `${first}${last === first + 1 ? ',' : '-'}${last}`))
      .join(',');
  }
}
