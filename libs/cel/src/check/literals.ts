import { formatProblem } from '../functions/format';
import { compilePattern } from '../functions/patterns';
import { type CallNode, type Node, partsOf } from '../syntax/nodes';
import { type Problem } from '../syntax/problems';
import { Duration, Timestamp } from '../values/times';
import { type CelType, formatType, types, unwrapOptional } from '../values/types';

/**
 * Finds literals that would always fail, and lists and maps with values of different types. Upstream checks them after the types, and
 * accepts mixed lists only in arguments of `format`.
 */
export function literalProblems(root: Node, typeOf: (node: Node) => CelType): readonly Problem[] {
  const problems: Problem[] = [];
  const seen = new Set<Node>();
  const compare = (nodes: readonly Node[], optional: (index: number) => boolean): void => {
    const given = nodes.map((node, index) => {
      const type = typeOf(node);
      return optional(index) ? (unwrapOptional(type) ?? type) : type;
    });
    const [first = types.dyn] = given;
    const index = given.findIndex((type) => formatType(type) !== formatType(first));
    const [node, other] = [nodes[index], given[index]];
    if (node === undefined || other === undefined) return;
    problems.push({ at: node.at, message: `expected type '${formatType(first)}' but found '${formatType(other)}'` });
  };
  const visit = (node: Node, isExempt: boolean): void => {
    // Macros repeat parts of an expression.
    if (seen.has(node)) return;
    seen.add(node);
    if (node.kind === 'call') problems.push(...argumentProblems(node), ...formatProblems(node, typeOf));
    if (node.kind === 'list' && !isExempt) compare(node.items, (index) => node.optional.has(index));
    if (node.kind === 'map' && !isExempt) {
      const { entries } = node;
      compare(
        entries.map(({ key }) => key),
        () => false,
      );
      compare(
        entries.map(({ value }) => value),
        (index) => entries[index]?.isOptional === true,
      );
    }
    const exemptsParts = isExempt || (node.kind === 'call' && node.name === 'format');
    for (const part of partsOf(node)) visit(part, exemptsParts);
  };
  visit(root, false);
  return problems;
}

function formatProblems({ name, target, args, at }: CallNode, typeOf: (node: Node) => CelType): readonly Problem[] {
  const [list] = args;
  if (name !== 'format' || target?.kind !== 'literal' || list?.kind !== 'list' || list.optional.size > 0) return [];
  const runtimeNames: Readonly<Record<string, string>> = {
    null: 'null_type',
    duration: 'google.protobuf.Duration',
    timestamp: 'google.protobuf.Timestamp',
  };
  const given = list.items.map(typeOf).map((type) => runtimeNames[type.kind] ?? type.name);
  const problem = formatProblem(String(target.value), given);
  return problem === undefined ? [] : [{ at: list.items[problem.index ?? -1]?.at ?? at, message: problem.message }];
}

function argumentProblems({ name, target, args }: CallNode): readonly Problem[] {
  const argument = args.at(name === 'matches' && target === undefined ? 1 : 0);
  if (argument?.kind !== 'literal' || typeof argument.value !== 'string') return [];
  const isValid = validArguments[name]?.(argument.value) ?? true;
  return isValid ? [] : [{ at: argument.at, message: `invalid ${name} argument` }];
}

const validArguments: Readonly<Record<string, ((text: string) => boolean) | undefined>> = {
  duration: (text) => Duration.parse(text) !== undefined,
  timestamp: (text) => Timestamp.parse(text) !== undefined,
  matches(text) {
    try {
      compilePattern(text);
      return true;
    } catch (error) {
      if (error instanceof RangeError) return false;
      throw error;
    }
  },
};
