import {
  Document,
  type DocumentOptions,
  isMap,
  isNode,
  isPair,
  isSeq,
  type Node,
  type ParseOptions,
  parseAllDocuments,
  type SchemaOptions,
} from 'yaml';
import { formatYamlDocument } from '#yaml-printer';

/**
 * kubectl reads YAML 1.1, in which `0644` is octal and `yes` is true, but without its dates, binary data and numbers of
 * base 60. A text must mean the same here and there.
 */
const dialect: ParseOptions & DocumentOptions & SchemaOptions = {
  version: '1.1',
  customTags: (tags) =>
    tags.filter(
      (tag) =>
        typeof tag === 'string' ||
        (!/:(timestamp|binary|omap|pairs|set)$/.test(tag.tag) && !('format' in tag && tag.format === 'TIME')),
    ),
};

export type Path = readonly (string | number)[];

/** A part of the text, in characters from its start. */
export interface Range {
  from: number;
  to: number;
}

export interface Manifest extends Range {
  document: Document.Parsed;
  /** The object; undefined if the text is not valid YAML. */
  value: unknown;
  /** Where the object is in the document, if it is an item of a list. */
  path?: Path;
  errors: (Range & { message: string })[];
}

/** The documents of a text. Empty ones are left out. */
export function parseManifests(text: string): Manifest[] {
  // Spaces in front keep the positions of the whole text.
  return splitJson(text)?.flatMap(({ from, to }) => parseYaml(text.slice(from, to).padStart(to))) ?? parseYaml(text);
}

/** The objects of a stream of JSON, which needs no `---` between them. Undefined for any other text. */
function splitJson(text: string): Range[] | undefined {
  if (!/^\s*\{\s*"/.test(text)) return undefined;
  const objects: Range[] = [];
  let depth = 0;
  let from = 0;
  for (const { 0: token, index } of text.matchAll(/"(?:[^"\\]|\\.)*"|\S/g)) {
    if (depth === 0 && token !== '{') return undefined;
    if (token === '{' && depth++ === 0) from = index;
    if (token === '}' && --depth === 0) objects.push({ from, to: index + 1 });
  }
  return depth === 0 ? objects : undefined;
}

/** The items of a `List`, or of a list of one kind such as `PodList`. Any other manifest stands for itself. */
export function withoutLists(manifest: Manifest): Manifest[] {
  const { apiVersion, kind, items } = (manifest.value ?? {}) as {
    apiVersion?: unknown;
    kind?: unknown;
    items?: unknown;
  };
  if (typeof kind !== 'string' || !kind.endsWith('List') || !Array.isArray(items)) return [manifest];
  // The API leaves the type out of the items of a list of one kind.
  const type = kind === 'List' ? {} : { apiVersion, kind: kind.slice(0, -'List'.length) };
  return items.flatMap((item: object, index) =>
    withoutLists({ ...manifest, value: { ...type, ...item }, path: [...(manifest.path ?? []), 'items', index] }),
  );
}

function parseYaml(text: string): Manifest[] {
  const documents = parseAllDocuments(text, { ...dialect, prettyErrors: false });
  return (Array.isArray(documents) ? documents : []).flatMap((document) => {
    const errors = document.errors.map(({ pos, message }) => ({ from: pos[0], to: pos[1], message }));
    const [from, , to] = document.contents?.range ?? document.range;
    let value: unknown;
    try {
      value = errors.length === 0 ? document.toJS() : undefined;
    } catch (error) {
      // Too many aliases.
      errors.push({ from, to, message: (error as Error).message });
    }
    return value === null && errors.length === 0 ? [] : [{ document, from, to, value, errors }];
  });
}

export function toYaml(value: unknown): string {
  return formatYamlDocument(new Document(value, { ...dialect, aliasDuplicateObjects: false }));
}

/** Where a field stands: its key, or the item of a list. If it is not there, the closest parent that is. */
export function rangeOf(document: Document, path: Path): Range {
  let node: unknown = document.contents;
  let found: Range | undefined;
  for (const step of path) {
    let next: unknown;
    if (isMap(node)) {
      const pair = node.items.find(({ key }) => String(isNode(key) ? key.toJSON() : key) === String(step));
      found = rangeOfNode(pair?.key) ?? found;
      next = pair?.value;
    } else if (isSeq(node)) {
      next = typeof step === 'number' ? node.items[step] : node.items.find((item) => hasKeys(item, step));
      found = firstLineOf(next) ?? found;
    }
    if (next === undefined) break;
    node = next;
  }
  return found ?? firstLineOf(document.contents) ?? { from: 0, to: 0 };
}

/** Whether an item of a list is the one with the keys `containerPort=80,protocol="TCP"`. */
function hasKeys(item: unknown, keys: string): boolean {
  return (
    isMap(item) &&
    keys.split(',').every((key) => {
      const [name = '', value] = key.split('=');
      return String(item.get(name)) === value?.replace(/^"|"$/g, '');
    })
  );
}

function rangeOfNode(node: unknown): Range | undefined {
  const range = isNode(node) ? node.range : undefined;
  return range ? { from: range[0], to: range[1] } : undefined;
}

/** The range to mark for a node. For a map that is its first key, so that not the whole object is underlined. */
function firstLineOf(node: unknown): Range | undefined {
  if (isMap(node) && isPair(node.items[0])) return rangeOfNode(node.items[0].key);
  return rangeOfNode(node);
}

/** The field whose key is at a position. */
export function pathAt(document: Document, position: number): { path: Path; key: Range } | undefined {
  const search = (node: Node | null, path: Path): { path: Path; key: Range } | undefined => {
    if (!node?.range || position < node.range[0] || position > node.range[2]) return undefined;
    if (isSeq(node)) {
      for (const [index, item] of node.items.entries()) {
        const found = search(item as Node, [...path, index]);
        if (found) return found;
      }
    }
    if (isMap(node)) {
      for (const { key, value } of node.items) {
        const range = rangeOfNode(key);
        const inner = [...path, String((key as Node).toJSON())];
        if (range && position >= range.from && position <= range.to) return { path: inner, key: range };
        const found = search(value as Node | null, inner);
        if (found) return found;
      }
    }
    return undefined;
  };
  return search(document.contents, []);
}

/** Reads a field path of the API server, such as `spec.containers[0].image` or `metadata.labels[a/b]`. */
export function parseFieldPath(field: string): Path {
  return [...field.matchAll(/\[([^\]]*)\]|([^.[\]]+)/g)].map(([, bracket, name]) => {
    if (bracket === undefined) return name ?? '';
    return /^\d+$/.test(bracket) ? Number(bracket) : bracket.replace(/^"|"$/g, '');
  });
}
