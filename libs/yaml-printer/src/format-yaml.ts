import { Document, type Scalar, type SchemaOptions, type Schema, type Tags, type ToStringOptions } from 'yaml';

type Tag = Schema['tags'][number];

/** kubectl's go-yaml reads these as line breaks, or refuses them. `JSON.stringify` does not escape them. */
const unprintable = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;
/** Words that are no strings in YAML 1.1. */
const keyword = /^(|~|<<|null|y|n|yes|no|on|off|true|false|\.nan|[-+]?\.inf)$/i;
/** Numbers of go-yaml, after it has removed their underscores. */
const number = /^[-+]?(0x[\da-f]+|0o[0-7]+|0b[-+]?[01]+|(\.\d+|\d+(\.\d*)?)(e[-+]?\d+)?)$/i;
/** go-yaml finds the indentation of a block in its first line with text, which must exist and not start with a tab. */
const unclearIndentation = /^[\n ]*(\t|$)/;

/** A value as one YAML document, without aliases and without folded lines. */
export function formatYaml(
  value: unknown,
  options: Pick<SchemaOptions, 'sortMapEntries'> & ToStringOptions = {},
): string {
  return formatYamlDocument(createYamlDocument(value, options), options);
}

/** For callers that choose the style of some nodes. */
export function createYamlDocument(value: unknown, options: Pick<SchemaOptions, 'sortMapEntries'> = {}): Document {
  return new Document(value, {
    ...options,
    version: '1.1',
    customTags: (tags) => tags.map(exceptDot),
    aliasDuplicateObjects: false,
  });
}

/** The text of a document with any schema. Plain scalars that were parsed and not changed stay as their author wrote them. */
export function formatYamlDocument(document: Document, options: ToStringOptions = {}): string {
  const { schema } = document;
  const { tags } = schema;
  schema.tags = tags.map(withQuoting);
  try {
    return document.toString({ lineWidth: 0, doubleQuotedMinMultiLineLength: Infinity, ...options });
  } finally {
    schema.tags = tags;
  }
}

function withQuoting(tag: Tag): Tag {
  if (tag.collection !== undefined || tag.stringify === undefined) return tag;
  const { stringify } = tag;
  return {
    ...tag,
    stringify: (node, context, ...rest) =>
      needsQuotes(node, context.inFlow === true) ? quote(node.value) : stringify(node, context, ...rest),
  };
}

function needsQuotes({ value, source, type }: Scalar, isInFlow: boolean): boolean {
  if (typeof value !== 'string') return false;
  if (value.search(unprintable) >= 0) return true;
  if (value === source && (type === 'PLAIN' || type === 'QUOTE_SINGLE')) return false;
  // Between brackets, go-yaml ends a plain scalar at a question mark, and reads a dash before a line break as a list item.
  if (isInFlow && /^:|[?\n]/.test(value)) return true;
  return (
    keyword.test(value) ||
    number.test(value.replaceAll('_', '')) ||
    unclearIndentation.test(value) ||
    /^(---|\.\.\.)/.test(value)
  );
}

function quote(text: unknown): string {
  return JSON.stringify(text).replace(
    unprintable,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** The library treats `.` as a YAML 1.1 number, and would quote it. Go does not, and managed fields have many. */
function exceptDot(tag: Tags[number]): Tags[number] {
  if (typeof tag === 'string' || tag.collection !== undefined || tag.test?.test('.') !== true) return tag;
  return { ...tag, test: new RegExp(`^(?!\\.$)(?:${tag.test.source})`) };
}
