import { childSchema } from './apply/typed';
import { goQuote, shorten } from './go-text';
import { JsonMembers, type JsonNode } from './json-reader';
import { isObject } from './json-tree';
import { type JsonValue } from './objects';
import { type Schema } from './schema';

/** Upstream reports at most this many. */
const maximumErrors = 100;

/**
 * Unknown and duplicate fields as sigs.k8s.io/json reports them: in the order of the text, each message once. Without a schema
 * all keys are known, and only duplicates are reported.
 */
export function strictErrorsOf(root: JsonNode, schema?: Schema): string[] {
  const errors = new Set<string>();
  const report = (problem: string, path: string): void => {
    if (errors.size < maximumErrors) errors.add(`${problem} field ${goQuote(path)}`);
  };
  const visit = (node: JsonNode, type: Schema | undefined, path: string): void => {
    // Go keeps such values as raw JSON, and does not check their keys.
    if (type?.type === 'any') return;
    if (node instanceof JsonMembers) {
      const seen = new Set<string>();
      for (const [key, child] of node.entries) {
        const childPath = shorten(path === '' ? key : `${path}.${key}`);
        if (type?.type === 'struct' && !Object.hasOwn(type.fields, key) && type.others === undefined) {
          report('unknown', childPath);
          continue;
        }
        if (seen.has(key)) report('duplicate', childPath);
        seen.add(key);
        visit(child, childSchema(type, key), childPath);
      }
    } else if (typeof node === 'object' && node !== null) {
      const items = type?.type === 'list' ? type.items : undefined;
      node.forEach((item, index) => visit(item, items, `${path}[${index}]`));
    }
  };
  visit(root, schema, '');
  return [...errors];
}

/**
 * The nodes of a value. With `sorted` keys are in the order in which Go writes a map: upstream decodes YAML and patched objects
 * from such a text.
 */
export function nodesOf(value: JsonValue, keys: 'as given' | 'sorted'): JsonNode {
  if (Array.isArray(value)) return value.map((item) => nodesOf(item, keys));
  if (!isObject(value)) return value;
  const entries = Object.entries(value).map(([key, child]) => [key, nodesOf(child, keys)] as const);
  return new JsonMembers(keys === 'sorted' ? entries.sort(([a], [b]) => (a < b ? -1 : 1)) : entries);
}
