/** An acknowledged write. It also stands for the state of a volume that has it as its last one, so histories form a tree. */
export interface Write {
  readonly parent?: Write;
  readonly depth: number;
  readonly time: number;
  /** The volume and the generation that took it. */
  readonly volume: string;
  readonly generation: number;
  /** A person has named it for deletion. */
  isReleased?: boolean;
}

export const empty: Write = { depth: 0, time: 0, volume: '', generation: 0, isReleased: true };

export function contains(state: Write, write: Write): boolean {
  let ancestor = state;
  while (ancestor.depth > write.depth) ancestor = ancestor.parent!;
  return ancestor === write;
}

/** The writes of `state` that none of `others` has, the latest first. */
export function missingIn(others: readonly Write[], state: Write): Write[] {
  const missing: Write[] = [];
  for (let write = state; write !== empty && !others.some((other) => contains(other, write)); write = write.parent!)
    missing.push(write);
  return missing;
}

export class BrokenPromise extends Error {
  constructor(
    readonly promise: 1 | 2 | 3 | 4,
    message: string,
  ) {
    super(`promise ${promise}: ${message}`);
  }
}
