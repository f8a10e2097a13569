import { isMap, isNode, isScalar, isSeq, LineCounter, parseAllDocuments } from 'yaml';
import { type Field } from '#diagnosis';
import { errorMessage, isObject, type KubernetesObject, parseYamlDocuments } from '#machinery';

export const largestInput = 64 * 1024 * 1024;

export interface Location {
  readonly file: string;
  readonly line: number;
}

export interface HelmSource {
  /** The same text for all manifests of one release. */
  readonly release: string;
  /** Relative to the chart: `templates/job.yaml`, `charts/db/crds/cluster.yaml`. */
  readonly path: string;
}

export interface Manifest {
  readonly object: KubernetesObject;
  /** Absent unless Helm has rendered it. */
  readonly helm?: HelmSource;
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

export function parseManifests(file: string, text: string): ManifestSet {
  const set: ManifestSet = { manifests: [], unparsed: [] };
  const add = (value: unknown, document: number, base: Field): void => {
    const locate = (field: Field = []): Location => ({ file, line: lineOf(document, [...base, ...field]) });
    if (!isObject(value) || typeof value['kind'] !== 'string' || typeof value['apiVersion'] !== 'string') {
      set.unparsed.push({ ...locate(), message: 'the document has no apiVersion or no kind' });
    } else if (value['kind'].endsWith('List') && Array.isArray(value['items'])) {
      for (const [index, item] of value['items'].entries()) add(item, document, [...base, 'items', index]);
    } else {
      set.manifests.push({ object: value, locate, helm: sources[document] });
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
  const sources = helmSourcesIn(file, text, values.length);
  for (const [document, value] of values.entries()) if (value !== null) add(value, document, []);
  return set;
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

/** By document. Helm begins its documents with `# Source: CHART/PATH`, but of a file in `crds` only the first one. */
function helmSourcesIn(file: string, text: string, documentCount: number): (HelmSource | undefined)[] {
  const parts = splitDocuments(text);
  if (parts.length !== documentCount) return [];
  let source: HelmSource | undefined;
  return parts.map((part) => {
    const [, chart, path] = /^# Source: ([^/\s]+)\/((?:\S+\/)?(?:templates|crds)\/.*)/m.exec(part.text) ?? [];
    if (path !== undefined) source = { release: `${file}:${chart}`, path };
    else if (source && !isInCrdsFolder(source)) source = undefined;
    return source;
  });
}

export function isInCrdsFolder({ path }: HelmSource): boolean {
  return /^(charts\/[^/]+\/)*crds\//.test(path);
}

/** The events in the annotation `helm.sh/hook`. Empty for an ordinary object. */
export function hookEventsIn({ object, helm }: Manifest): string[] {
  const events: unknown = helm && object.metadata?.annotations?.['helm.sh/hook'];
  return typeof events === 'string' ? events.split(',').map((event) => event.trim().toLowerCase()) : [];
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
