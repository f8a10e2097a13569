import { Extension, isMap, keysOf, sizeOf, valueOf } from '../values/values';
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

/** Functions whose cost depends on the size of their result. */
export const costsByResult: ReadonlySet<string> = new Set(['flatten', 'join', 'lists.range', 'reverse', 'slice']);

/** The cost of a call as upstream counts it. @param id the form of the function */
export function actualCost(name: string, id: string, args: readonly unknown[], result: unknown): number {
  if (accessors.has(name)) return 1;
  const [first, second] = args;
  const reading = (value: unknown, times = 1): number => Math.ceil(sizeOf(value) * times * characterCost);
  const matching = (text: unknown, patternLength: number): number =>
    Math.ceil((1 + sizeOf(text)) * characterCost) * Math.ceil(patternLength * patternCost);
  switch (name) {
    case 'check':
      return authorizationCost;
    case 'fieldSelector':
    case 'labelSelector':
      return listCost + reading(second) + Math.ceil(sizeOf(second) / 2) * (listCost + structCost);
    case 'isSorted':
    case 'sum':
    case 'max':
    case 'min':
    case 'indexOf':
    case 'lastIndexOf':
      return traversalCost(first);
    case 'url':
    case 'lowerAscii':
    case 'upperAscii':
    case 'substring':
    case 'trim':
    case 'jsonpatch.escapeKey':
    case 'cidr':
    case 'isIP':
    case 'isCIDR':
    case 'quantity':
    case 'isQuantity':
    case 'semver':
    case 'isSemver':
    case 'startsWith':
    case 'endsWith':
    case 'format':
    case 'strings.quote':
      return reading(first);
    case 'ip':
      return id === 'cidr_ip' ? 1 : reading(first);
    case 'ip.isCanonical':
    case 'replace':
    case 'split':
      return reading(first, 2);
    case 'join':
      return reading(result, 2);
    case 'matches':
    case 'find':
    case 'findAll':
      return matching(first, sizeOf(second));
    case 'validate':
      return matching(second, formatPattern);
    case 'contains':
      return reading(first) * reading(second);
    case 'containsIP':
      return reading(first, 2) + (typeof second === 'string' ? reading(second) : 0);
    case 'containsCIDR':
      return reading(first, 2) + reading(first) + 1 + (typeof second === 'string' ? reading(second) : 0);
    case 'lists.range':
    case 'slice':
    case 'reverse':
    case 'flatten':
      return listCost + sizeOf(result);
    case 'sets.contains':
    case 'sets.intersects':
      return 1 + sizeOf(first) * sizeOf(second);
    case 'sets.equivalent':
      return 1 + 2 * sizeOf(first) * sizeOf(second);
    case 'distinct':
      return listCost + sizeOf(first) ** 2;
    case 'sort':
    case '@sortByAssociatedKeys':
      return listCost + sizeOf(first) * (1 + Math.ceil(Math.log2(1 + sizeOf(first)))) + traversalCost(second ?? first);
    default:
      return operatorCost(id, first, second);
  }
}

function operatorCost(id: string, first: unknown, second: unknown): number {
  switch (id) {
    case 'string_to_bytes':
    case 'bytes_to_string':
      return Math.ceil(sizeOf(first) * characterCost);
    case 'in_list':
      return sizeOf(second);
    case 'add_string':
    case 'add_bytes':
      return Math.ceil((sizeOf(first) + sizeOf(second)) * characterCost);
    case 'equals':
    case 'not_equals':
      if (first instanceof Extension) return 1;
      return Math.ceil(Math.min(sizeOf(first), sizeOf(second)) * characterCost);
    default:
      if (!textComparisons.has(id)) return 1;
      return Math.ceil(Math.min(sizeOf(first), sizeOf(second)) * characterCost);
  }
}

/** The cost of reading all parts of a value. */
function traversalCost(value: unknown): number {
  if (typeof value === 'string' || value instanceof Uint8Array) return Math.floor(value.length * characterCost);
  if (Array.isArray(value)) return value.reduce<number>((sum, item) => sum + traversalCost(item), 0);
  if (!isMap(value)) return 1;
  return keysOf(value).reduce<number>((sum, key) => sum + traversalCost(key) + traversalCost(valueOf(value, key)), 0);
}
