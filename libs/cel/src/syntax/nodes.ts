/** A parsed expression. Macros are expanded already. */
export type Node = LiteralNode | IdentNode | SelectNode | CallNode | ListNode | MapNode | StructNode | FoldNode;

interface Positioned {
  /** Where errors point to: the operator, or the beginning. In UTF-16 units. */
  readonly at: number;
  /** Nesting below this node. */
  readonly depth: number;
}

export interface LiteralNode extends Positioned {
  readonly kind: 'literal';
  readonly value: unknown;
}

export interface IdentNode extends Positioned {
  readonly kind: 'ident';
  /** May have dots, for variables such as `authorizer.requestResource`. */
  readonly name: string;
}

export interface SelectNode extends Positioned {
  readonly kind: 'select';
  readonly operand: Node;
  readonly field: string;
  /** `has(operand.field)`. */
  readonly isTest: boolean;
}

export interface CallNode extends Positioned {
  readonly kind: 'call';
  /** Operators have upstream's names: `_+_`. `_&&_` and `_||_` have any number of arguments. */
  readonly name: string;
  readonly target: Node | undefined;
  readonly args: readonly Node[];
  /** The first argument is the accumulator of a fold and may be changed in place. */
  readonly isAppend?: boolean;
}

export interface ListNode extends Positioned {
  readonly kind: 'list';
  readonly items: readonly Node[];
  /** Indices of the items `?x`, which are left out if they have no value. */
  readonly optional: ReadonlySet<number>;
}

export interface Entry {
  readonly key: Node;
  readonly value: Node;
  readonly isOptional: boolean;
  readonly at: number;
}

export interface MapNode extends Positioned {
  readonly kind: 'map';
  readonly entries: readonly Entry[];
}

/** An object of a mutating policy: `Object.spec{replicas: 1}`. The keys of its entries are literals. */
export interface StructNode extends Positioned {
  readonly kind: 'struct';
  readonly name: string;
  readonly entries: readonly Entry[];
}

/** `all`, `map` and the other macros that visit a list or a map. */
export interface FoldNode extends Positioned {
  readonly kind: 'fold';
  readonly range: Node;
  /** The item of a list or the key of a map; with a second variable the index or the key. */
  readonly variable: string;
  readonly second: string | undefined;
  readonly accumulator: string;
  readonly initial: Node;
  readonly condition: Node;
  readonly step: Node;
  readonly result: Node;
}

/** The direct parts of a node. */
export function partsOf(node: Node): readonly Node[] {
  switch (node.kind) {
    case 'select':
      return [node.operand];
    case 'call':
      return node.target === undefined ? node.args : [node.target, ...node.args];
    case 'list':
      return node.items;
    case 'map':
      return node.entries.flatMap(({ key, value }) => [key, value]);
    case 'struct':
      return node.entries.map(({ value }) => value);
    case 'fold':
      return [node.range, node.initial, node.condition, node.step, node.result];
    default:
      return [];
  }
}

type WithoutDepth<T> = T extends Node ? Omit<T, 'depth'> : never;

/** Makes a node with the depth that results from its parts. */
export function makeNode(node: WithoutDepth<Node>): Node {
  let depth = 0;
  for (const part of partsOf(node as Node)) if (part.depth > depth) depth = part.depth;
  return { ...node, depth: depth + 1 };
}

/** Words that cannot be names of variables. */
export const keywords: ReadonlySet<string> = new Set(
  'as break const continue else false for function if import in let loop package namespace null return true var void while'.split(
    ' ',
  ),
);
