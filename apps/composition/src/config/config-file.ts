import { dirname, resolve } from 'node:path';
import { Document, isMap, isScalar, LineCounter, parseAllDocuments, visit } from 'yaml';
import { errorMessage } from '#machinery';
import { parsers, SettingsError } from '#process';
import { formatYamlDocument } from '#yaml-printer';
import { isList, type Value, type Values } from './keys';
import { readValues } from './read-values';

/** The content of a `cluster.yaml`. */
export class ConfigFile {
  readonly values: Values;
  private readonly document: Document;

  /** @throws SettingsError with the line of each problem */
  constructor(
    readonly text: string,
    path: string,
  ) {
    const lineCounter = new LineCounter();
    const at = (offset: number): string => `${path}:${lineCounter.linePos(offset).line}`;
    // The parser does not know the line ends of old Macs.
    const documents = parseAllDocuments(text.replace(/\r\n?/g, '\n'), {
      lineCounter,
      merge: true,
      prettyErrors: false,
    });
    const [error] = documents.flatMap(({ errors, warnings }) => [...errors, ...warnings]);
    if (error !== undefined) throw new SettingsError([`${at(error.pos[0])}: invalid YAML: ${error.message}.`]);
    const [first, second] = documents.filter(({ contents }) => isMap(contents) || contents?.toJSON() !== null);
    if (second !== undefined)
      throw new SettingsError([`${at(second.range[0])}: the file must have only one YAML document.`]);
    this.document = first ?? new Document({});
    let data: unknown;
    try {
      data = this.document.toJS();
    } catch (cause) {
      throw new SettingsError([`${path}: invalid YAML: ${errorMessage(cause)}.`]);
    }
    const sourceOf = (parts: readonly string[]): string => at(offsetOf(this.document.contents, parts) ?? 0);
    this.values = readValues(data, { directory: dirname(resolve(path)), sourceOf });
  }

  /** The text of a file with these values instead. Keeps comments and order, unless a value is shared by an alias. */
  withValues(values: Values): string {
    if (isSame(this.values, values)) return this.text;
    if (this.document.range === undefined)
      return `${this.text.replace(/[^\n]$/, '$&\n')}${edit(this.document.clone(), this.values, values)}`;
    if (!this.hasAliases()) return edit(this.document.clone(), this.values, values);
    return edit(new Document({}), new Map(), values);
  }

  private hasAliases(): boolean {
    let isFound = false;
    visit(this.document, { Alias: () => void (isFound = true) });
    return isFound;
  }
}

function edit(document: Document, before: Values, values: Values): string {
  if (isMap(document.contents)) document.contents.flow = false;
  for (const path of before.keys()) if (!values.has(path)) document.deleteIn(path.split('.'));
  for (const [path, value] of values) {
    if (before.get(path)?.text === value.text) continue;
    const parts = path.split('.');
    // A section may be there without content.
    for (let depth = 1; depth < parts.length; depth++) {
      if (!isMap(document.getIn(parts.slice(0, depth)))) document.setIn(parts.slice(0, depth), document.createNode({}));
    }
    document.setIn(parts, typed(value));
  }
  return formatYamlDocument(document);
}

function isSame(a: Values, b: Values): boolean {
  return a.size === b.size && [...a].every(([path, { text }]) => b.get(path)?.text === text);
}

/** The value as the JSON Schema describes it. */
function typed({ key: { setting }, text }: Value): unknown {
  if (isList(setting)) return text.split(',');
  return ['bool', 'integer', 'count'].includes(setting.kind) ? parsers[setting.kind](text, setting) : text;
}

/** Where the key is, or the last of its parents that has a place of its own. */
function offsetOf(node: unknown, [name, ...rest]: readonly string[]): number | undefined {
  const pair = isMap(node) ? node.items.find(({ key }) => isScalar(key) && String(key.value) === name) : undefined;
  return pair && (offsetOf(pair.value, rest) ?? (isScalar(pair.key) ? pair.key.range?.[0] : undefined));
}

/** Decodes UTF-8, or the UTF-16 that PowerShell writes. */
export function decodeText(bytes: Buffer): string {
  const mark = bytes.subarray(0, 2).toString('hex');
  return new TextDecoder(mark === 'fffe' ? 'utf-16le' : mark === 'feff' ? 'utf-16be' : 'utf-8').decode(bytes);
}
