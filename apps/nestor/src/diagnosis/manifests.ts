import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { isMap, isNode, isScalar, isSeq, LineCounter, parseAllDocuments } from 'yaml';
import { type Field } from '#diagnosis';
import { errorMessage, isObject, type KubernetesObject, parseYamlDocuments, readAtMost } from '#machinery';
import { UserError } from '#terminal';

const largestInput = 64 * 1024 * 1024;
const extensions = /\.(ya?ml|json)$/;
/** Files that are often beside manifests, and are none. */
const otherFiles =
  /(^|\/)(node_modules\/|((kustomization|(docker-)?compose)\.ya?ml|package(-lock)?\.json|tsconfig\.json)$)/;

export interface Location {
  readonly file: string;
  readonly line: number;
}

export interface Manifest {
  readonly object: KubernetesObject;
  /** The line of a field, or of its closest ancestor that the manifest has. */
  locate(field?: Field): Location;
}

/** Text that holds no API object. */
export interface Unparsed extends Location {
  readonly message: string;
}

export interface ManifestSet {
  readonly manifests: Manifest[];
  readonly unparsed: Unparsed[];
}

/** Reads files, directories and standard input (`-`) as `kubectl apply -f` does. @throws UserError */
export async function readManifestSet(paths: readonly string[], isRecursive: boolean): Promise<ManifestSet> {
  const set: ManifestSet = { manifests: [], unparsed: [] };
  try {
    const files = (await Promise.all(paths.map((path) => filesAt(path, isRecursive)))).flat();
    for (const file of new Set(files)) addFile(set, file === '-' ? '<stdin>' : file, await textOf(file));
  } catch (error) {
    throw new UserError(`cannot read the manifests: ${errorMessage(error)}`, { cause: error });
  }
  if (set.manifests.length + set.unparsed.length > 0) return set;
  throw new UserError(`no manifests in ${paths.join(', ')}${isRecursive ? '' : '; -R also reads subdirectories'}`);
}

async function filesAt(path: string, recursive: boolean): Promise<string[]> {
  if (path === '-' || !(await stat(path)).isDirectory()) return [path];
  const names = await readdir(path, { recursive });
  return names
    .filter((name) => extensions.test(name) && !otherFiles.test(name))
    .sort()
    .map((name) => join(path, name));
}

async function textOf(file: string): Promise<string> {
  if (file !== '-') return readFile(file, 'utf8');
  return (await readAtMost(process.stdin, largestInput, () => new Error('the input has more than 64 MiB'))).toString();
}

function addFile(set: ManifestSet, file: string, text: string): void {
  const add = (value: unknown, document: number, base: Field): void => {
    const locate = (field: Field = []): Location => ({ file, line: lineOf(document, [...base, ...field]) });
    if (!isObject(value) || typeof value['kind'] !== 'string' || typeof value['apiVersion'] !== 'string') {
      set.unparsed.push({ ...locate(), message: 'the document has no apiVersion or no kind' });
    } else if (value['kind'].endsWith('List') && Array.isArray(value['items'])) {
      for (const [index, item] of value['items'].entries()) add(item, document, [...base, 'items', index]);
    } else {
      set.manifests.push({ object: value, locate });
    }
  };
  let values: unknown[] = [];
  try {
    values = parseYamlDocuments(text);
  } catch (error) {
    const message = errorMessage(error);
    set.unparsed.push({ file, line: Number(/line (\d+)/.exec(message)?.[1] ?? 1), message });
  }
  const lineOf = lineFinder(text, values.length);
  for (const [document, value] of values.entries()) if (value !== null) add(value, document, []);
}

/** The text of each document with the number of lines above it, if the markers `---` alone separate the documents. */
function splitDocuments(text: string): { text: string; linesAbove: number }[] {
  let linesAbove = 0;
  const parts = text.split(/^(?=---(?:\s|$))/m).map((part) => {
    const document = { text: part, linesAbove };
    linesAbove += part.split('\n').length - 1;
    return document;
  });
  // Comments above the first marker are no document.
  return /^[ \t]*[^\s#]/m.test(parts[0]?.text ?? '') ? parts : parts.slice(1);
}

/** Parses a document a second time, with positions, but only if a line in it is asked for. */
function lineFinder(text: string, documentCount: number): (document: number, field: Field) => number {
  const parts = splitDocuments(text);
  const inWholeText = lineInDocuments(text);
  if (parts.length !== documentCount) return inWholeText;
  const finders = parts.map((part) => lineInDocuments(part.text));
  return (document, field) => (parts[document]?.linesAbove ?? 0) + (finders[document]?.(0, field) ?? 1);
}

function lineInDocuments(text: string): (document: number, field: Field) => number {
  const lineCounter = new LineCounter();
  let documents: { readonly contents: unknown }[] | undefined;
  return (document, field) => {
    documents ??= parseAllDocuments(text, { lineCounter, schema: 'failsafe', uniqueKeys: false });
    let node = documents[document]?.contents;
    let marker = node;
    for (const step of field) {
      const pair = isMap(node) ? node.items.findLast(({ key }) => isScalar(key) && key.value === step) : undefined;
      node = isSeq(node) ? node.items[Number(step)] : pair?.value;
      if (node === undefined) break;
      marker = pair?.key ?? node;
    }
    return isNode(marker) ? lineCounter.linePos(marker.range?.[0] ?? 0).line : 1;
  };
}
