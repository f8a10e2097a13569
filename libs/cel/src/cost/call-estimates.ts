import { type CelType } from '../values/types';
import {
  accessors,
  authorizationCost,
  characterCost,
  formatPattern,
  listCost,
  patternCost,
  structCost,
  textComparisons,
} from './factors';
import { fixed, product, type Range, scaled, sum, union, unlimited } from './ranges';

/** An argument or the target of a call. */
export interface Operand {
  readonly type: CelType;
  readonly size: Range;
  /** Sizes of the items of a list. Undefined if the operand is none. */
  readonly items: { readonly type: CelType; readonly size: Range } | undefined;
  /** The value of a literal. */
  readonly value: unknown;
}

export interface CallEstimate {
  /** Without the cost of the arguments. */
  readonly cost: Range;
  readonly size?: Range;
}

const one = fixed(1);
const reading = (size: Range, factor = 1): Range => scaled(size, factor * characterCost);

function matching(text: Range, pattern: Range): Range {
  return product(reading(sum(text, one)), scaled(pattern, patternCost));
}

/**
 * The cost of a function, as upstream estimates it. A change would change which CRDs are accepted.
 * @param operands the target of a member function and the arguments
 */
export function estimateCall(name: string, id: string, operands: readonly Operand[]): CallEstimate {
  if (accessors.has(name)) return { cost: one };
  const [first, second, third] = operands;
  if (first === undefined) return { cost: one };
  const { size } = first;
  const other = second?.size ?? unlimited;
  switch (name) {
    case 'check':
      return { cost: fixed(authorizationCost) };
    case 'fieldSelector':
    case 'labelSelector':
      return { cost: sum(fixed(listCost), reading(other), scaled(scaled(other, 0.5), listCost + structCost)) };
    case 'isSorted':
    case 'sum':
    case 'max':
    case 'min':
    case 'indexOf':
    case 'lastIndexOf':
      return { cost: searchCost(first) };
    case 'url':
    case 'jsonpatch.escapeKey':
    case 'lowerAscii':
    case 'upperAscii':
    case 'substring':
    case 'trim':
      return { cost: reading(size), size };
    case 'replace':
      return { cost: reading(size, 2), size: replacedSize(size, other, third?.size ?? unlimited) };
    case 'split':
      return {
        cost: reading(size, 2),
        size: { min: 0, max: typeof third?.value === 'bigint' ? Number(third.value) : size.max },
      };
    case 'join':
      return joinEstimate(first, second);
    case 'find':
    case 'findAll':
      return { cost: matching(size, other), size: { min: 0, max: size.max } };
    case 'matches':
      // cel-go has an estimate only for the member function, and CRDs in use rely on that.
      return { cost: id === 'matches_string' ? matching(size, other) : one };
    case 'contains':
      return { cost: product(reading(size), reading(other)) };
    case 'startsWith':
    case 'endsWith':
      return { cost: reading(other) };
    case 'cidr':
    case 'isIP':
    case 'isCIDR':
    case 'quantity':
    case 'isQuantity':
    case 'semver':
    case 'isSemver':
    case 'format':
      return { cost: reading(size) };
    case 'ip':
      return { cost: id === 'cidr_ip' ? one : reading(size) };
    case 'ip.isCanonical':
      return { cost: reading(size, 2) };
    case 'containsIP':
    case 'containsCIDR': {
      const address = { min: 4, max: 16 };
      const comparing = reading(sum(address, address));
      const masking = name === 'containsIP' ? fixed(0) : sum(reading(address), one);
      return { cost: sum(comparing, masking, id.endsWith('_string') ? reading(other) : fixed(0)) };
    }
    case 'validate':
      return { cost: scaled(reading(other), formatPattern * patternCost) };
    default:
      return listEstimate(name, id, operands) ?? operatorEstimate(id, first, second);
  }
}

/** Functions that compare the items of a list, or look for text in another. */
function searchCost({ size, items }: Operand): Range {
  if (items === undefined) return reading(size);
  const isText = items.type.kind === 'string' || items.type.kind === 'bytes';
  return product(size, isText ? sum(one, reading(items.size)) : one);
}

function replacedSize(text: Range, from: Range, to: Range): Range {
  const longest =
    from.min === 0
      ? { count: text.max + 1, rest: text.max }
      : to.max <= from.min
        ? { count: 0, rest: text.max }
        : { count: Math.ceil(text.max / from.min), rest: 0 };
  const shortest =
    from.max === 0
      ? { count: text.min + 1, rest: text.min }
      : from.max <= to.min
        ? { count: 0, rest: text.min }
        : { count: Math.ceil(text.min / from.max), rest: 0 };
  const replaced = product({ min: shortest.count, max: longest.count }, to);
  return sum(replaced, { min: shortest.rest, max: longest.rest });
}

function joinEstimate({ size, items }: Operand, separator: Operand | undefined): CallEstimate {
  const text = items === undefined ? fixed(0) : product(size, items.size);
  const gaps = { min: Math.max(0, size.min - 1), max: Math.max(0, size.max - 1) };
  const length = separator === undefined ? text : sum(text, product(separator.size, gaps));
  return { cost: reading(length), size: length };
}

/** Functions that make lists, and the functions of sets. */
function listEstimate(name: string, id: string, [first, second, third]: readonly Operand[]): CallEstimate | undefined {
  const size = first?.size ?? unlimited;
  const making = (length: Range, factor = 1): CallEstimate => ({
    cost: sum(scaled(length, factor), one, fixed(listCost)),
    size: length,
  });
  const number = (operand: Operand | undefined, missing: number): number =>
    typeof operand?.value === 'bigint' ? Math.max(0, Number(operand.value)) : missing;
  switch (name) {
    case 'slice':
      return making(fixed(Math.max(0, number(third, size.max) - number(second, 0))));
    case 'lists.range':
      return making(fixed(number(first, Infinity)));
    case 'reverse':
      return making(size);
    case 'flatten':
      return making(size, second === undefined ? 1 : number(second, Infinity));
    case 'distinct':
      return making(product(size, size), 2);
    case 'sort':
    case '@sortByAssociatedKeys': {
      const keys = second?.size ?? size;
      return making(product(keys, keys), /_(?:string|bytes)_/.test(id) ? 2 + characterCost : 2);
    }
    case 'sets.contains':
    case 'sets.intersects':
    case 'sets.equivalent': {
      const comparing = product(size, second?.size ?? unlimited);
      return { cost: sum(scaled(comparing, name === 'sets.equivalent' ? 2 : 1), one) };
    }
    default:
      return undefined;
  }
}

const extensionTypes = new Set(['net.IP', 'net.CIDR', 'kubernetes.Quantity', 'kubernetes.Semver']);

function operatorEstimate(id: string, first: Operand, second: Operand | undefined): CallEstimate {
  const { size } = first;
  const other = second?.size ?? unlimited;
  switch (id) {
    case 'string_to_bytes':
      return { cost: reading(size), size: { min: size.min, max: size.max * 4 } };
    case 'bytes_to_string':
      return { cost: reading(size), size: { min: size.min / 4, max: size.max } };
    case 'strings_quote':
      return { cost: reading(size), size: { min: size.min + 2, max: size.max * 2 + 2 } };
    case 'in_list':
      return { cost: other };
    case 'add_string':
    case 'add_bytes': {
      const length = sum(size, other);
      return { cost: reading(length), size: length };
    }
    case 'add_list':
      return { cost: one, size: sum(size, other) };
    default:
  }
  const isComparison = id === 'equals' || id === 'not_equals' || textComparisons.has(id);
  if (!isComparison || (extensionTypes.has(first.type.name) && first.type.name === second?.type.name)) {
    return { cost: one };
  }
  const max = Math.min(size.max, other.max);
  return { cost: reading({ min: max > 0 ? 1 : 0, max }) };
}

/** The estimate for a call that may use several forms of a function. */
export function anyOf(estimates: readonly CallEstimate[]): CallEstimate {
  const [first = { cost: one }, ...others] = estimates;
  return others.reduce<CallEstimate>(
    (all, { cost, size }) => ({
      cost: union(all.cost, cost),
      ...(size === undefined
        ? all.size === undefined
          ? {}
          : { size: all.size }
        : { size: all.size === undefined ? size : union(all.size, size) }),
    }),
    first,
  );
}
