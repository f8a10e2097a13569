import {
  ApiError,
  type DeepReadonly,
  type JsonValue,
  type KubernetesObject,
  badRequest,
  encodeJson,
  goQuote,
  notAcceptable,
} from '#machinery';
import { formatYaml } from '#yaml-printer';
import { protobufMediaType } from '../../core/request/media-types';
import { type ServedResource } from '../../core/resources/served-resource';
import { type Representation, negotiate, offerOf, representation } from '../../core/request/accept';
import { type ApiResult, type ListResult, type ObjectResult, type WatchEvent } from '../../core/request/api-result';
import { type EncodedParts, groupParts } from '../../core/cache/encoded-parts';
import { VersionedObject } from '../../core/cache/versioned-object';
import type * as protobuf from './protobuf/responses';
import { bookmarkTable, partialObject, tableOf, type TableOptions } from './transform';

export interface RenderOptions {
  readonly accept: string | undefined;
  /** Indent JSON for human readers. */
  readonly pretty: boolean;
  readonly includeObject: string;
  readonly nowMs: number;
}

/** An encoded response. */
export interface Rendered {
  readonly status: number;
  readonly headers: Record<string, string>;
  readonly body: Buffer | EncodedParts;
}

export const contentTypes = {
  json: 'application/json',
  yaml: 'application/yaml',
  protobuf: protobufMediaType,
} as const;

/**
 * Indented JSON and YAML are written in one step, which holds up other requests. Beyond this cost, in characters, the response is compact
 * JSON instead, which is valid YAML too.
 */
const maximumLayoutCost = 4 * 1024 * 1024;
/** The YAML writer needs as long for a value as for so many characters. */
const yamlValueCost = 200;

/** Encodes the items of a list that `render` will need in Protobuf. Undefined for other responses. */
export function encodeItems(result: ApiResult, { accept }: RenderOptions): Promise<readonly Buffer[]> | undefined {
  if (result.type !== 'list' || negotiate(accept, offerOf(result.resource))?.encoding !== 'protobuf') return undefined;
  return result.resource.isCustom ? undefined : loadProtobuf().encodeItems(result);
}

/**
 * Encodes a response that is neither a watch nor a stream. Lists in Protobuf need `encodedItems`, the result of `encodeItems`.
 * @throws NotAcceptable
 */
export function render(
  result: Exclude<ApiResult, { type: 'watch' | 'stream' }>,
  options: RenderOptions,
  encodedItems: readonly Buffer[] = [],
): Rendered {
  if (result.type === 'raw') return { status: result.status, headers: { ...result.headers }, body: result.body };
  const form = representation(options.accept, offerOf(result.resource));
  const status = result.type === 'list' ? 200 : result.status;
  const headers = {
    ...(result.type === 'object' ? result.headers : {}),
    'content-type': contentTypes[form.encoding],
  };
  const wantsLayout = form.encoding === 'yaml' || (form.encoding === 'json' && options.pretty);
  const isTooLong = wantsLayout && result.type === 'list' && storedBytes(result) > maximumLayoutCost;
  if (form.as === '' && form.encoding !== 'protobuf' && (!wantsLayout || isTooLong)) {
    return { status, headers, body: plainBody(result) };
  }
  if (form.encoding === 'protobuf') {
    const parts = protobufBody(result, form, options, encodedItems);
    return { status, headers, body: result.type === 'list' ? groupParts(parts) : Buffer.concat(parts) };
  }
  return { status, headers, body: Buffer.from(encode(transform(result, form, options), form, options)) };
}

function protobufBody(
  result: ObjectResult | ListResult,
  form: Representation,
  options: RenderOptions,
  encodedItems: readonly Buffer[],
): readonly Buffer[] {
  const { protobufList, protobufMetadataList, protobufObject } = loadProtobuf();
  if (result.type === 'list' && !result.resource.isCustom && encodedItems.length !== result.items.length) {
    throw new TypeError('the items of the list are not encoded');
  }
  if (form.as === 'PartialObjectMetadataList' && result.type === 'list' && !result.resource.isCustom) {
    return protobufMetadataList(result, encodedItems, form.version);
  }
  if (form.as !== '') return protobufObject(transform(result, form, options));
  return result.type === 'list' ? protobufList(result, encodedItems) : protobufObject(result.stored ?? result.object);
}

function loadProtobuf(): typeof protobuf {
  // Not `import()`: the tools disagree about the file extension that it needs for TypeScript sources.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./protobuf/responses') as typeof protobuf;
}

/** Encodes one watch event: in JSON as a line with its newline, in Protobuf with its length before it. */
export function renderWatchEvent(
  event: WatchEvent,
  resource: ServedResource,
  form: Representation,
  options: RenderOptions,
  isFirst: boolean,
): Buffer {
  const prefix = `{"type":"${event.type}","object":`;
  const { object } = event;
  const isProtobuf = form.encoding === 'protobuf';
  if (form.as === '' || event.type === 'ERROR') {
    if (isProtobuf) return loadProtobuf().protobufEvent(event.type, object);
    if (object instanceof VersionedObject) return object.encode(prefix, '}\n');
    return Buffer.from(`${prefix}${encodeJson(object)}}\n`);
  }
  const plain = object instanceof VersionedObject ? object.object : object;
  const asTable = (): object => {
    const table = { ...tableOptions(form, options), metadata: metadataOf(plain), columns: isFirst };
    return event.type === 'BOOKMARK' ? bookmarkTable(resource, plain, table) : tableOf(resource, [plain], table);
  };
  const transformed = form.as === 'Table' ? asTable() : partialObject(plain, form);
  if (isProtobuf) return loadProtobuf().protobufEvent(event.type, transformed);
  return Buffer.from(`${prefix}${encodeJson(transformed)}}\n`);
}

function metadataOf(object: DeepReadonly<KubernetesObject>): { resourceVersion?: string } {
  const { resourceVersion } = object.metadata ?? {};
  return resourceVersion === undefined ? {} : { resourceVersion };
}

function plainBody(result: ObjectResult | ListResult): Buffer | EncodedParts {
  if (result.type === 'object') {
    return result.stored?.encode('', '\n') ?? Buffer.from(`${encodeJson(result.object)}\n`);
  }
  const { definition, apiVersion, isCustom } = result.resource;
  const { listKind } = definition;
  const start = `{"kind":"${listKind}","apiVersion":"${apiVersion}","metadata":${JSON.stringify(listMetadata(result))},"items":[`;
  return VersionedObject.encodeArray(result.items, start, ']}\n', isCustom);
}

function transform(result: ObjectResult | ListResult, form: Representation, options: RenderOptions): object {
  const { resource } = result;
  if (form.as === '' || resource === undefined) return wholeObject(result);
  // A Status is never transformed.
  if (result.type === 'object' && result.stored === undefined && result.object.kind === 'Status') return result.object;
  const objects = result.type === 'list' ? result.items.map(({ object }) => object) : [result.object];
  const metadata = result.type === 'list' ? result.metadata : metadataOf(result.object);
  switch (form.as) {
    case 'Table':
      return tableOf(resource, objects, { ...tableOptions(form, options), metadata, columns: true });
    case 'PartialObjectMetadata':
      if (result.type === 'list') {
        throw notAcceptableForm(
          `you requested PartialObjectMetadata, but the requested object is a list (*${internalName(resource)}List)`,
        );
      }
      return partialObject(result.object, form);
    case 'PartialObjectMetadataList':
      if (result.type !== 'list') {
        throw notAcceptableForm(
          `you requested PartialObjectMetadataList, but the requested object is not a list (*${internalName(resource)})`,
        );
      }
      return {
        kind: 'PartialObjectMetadataList',
        apiVersion: `meta.k8s.io/${form.version}`,
        metadata,
        items: objects.map((object) => partialObject(object, form)),
      };
  }
}

/** Lists of custom resources always have `continue`, and their items `apiVersion` and `kind`. */
function listMetadata({ resource, metadata }: ListResult): object {
  return resource.isCustom ? { continue: '', ...metadata } : metadata;
}

function wholeObject(result: ObjectResult | ListResult): object {
  if (result.type === 'object') return result.object;
  const { resource, items } = result;
  return {
    kind: resource.definition.listKind,
    apiVersion: resource.apiVersion,
    metadata: listMetadata(result),
    items: items.map(({ object }) => {
      if (resource.isCustom) return object;
      const { kind: _kind, apiVersion: _apiVersion, ...rest } = object;
      return rest;
    }),
  };
}

/** Go's name of the internal type, as in upstream's 406 responses. */
function internalName(resource: ServedResource): string {
  const { group, kind } = resource.definition;
  return `${group === '' ? 'core' : (group.split('.')[0] ?? group)}.${kind}`;
}

function notAcceptableForm(message: string): ApiError {
  const { status } = notAcceptable([]);
  return new ApiError({ ...status, message });
}

function tableOptions(
  form: Representation,
  { includeObject, nowMs }: RenderOptions,
): Omit<TableOptions, 'metadata' | 'columns'> {
  if (!['', 'None', 'Metadata', 'Object'].includes(includeObject)) {
    const detail = `includeObject: Invalid value: ${goQuote(includeObject)}: must be 'Metadata', 'Object', 'None', or empty`;
    throw badRequest(`Unable to convert to Table as requested: ${detail}`);
  }
  const include = includeObject === '' ? 'Metadata' : (includeObject as 'None' | 'Metadata' | 'Object');
  return { ...form, includeObject: include, nowMs };
}

function encode(value: object, form: Representation, { pretty }: RenderOptions): string {
  if (form.encoding === 'yaml' && isWorthLayout(value, yamlValueCost)) return toYaml(value as unknown as JsonValue);
  return `${encodeJson(value, pretty && isWorthLayout(value, 1) ? 2 : 0)}\n`;
}

function storedBytes({ items }: ListResult): number {
  return items.reduce((sum, { value }) => sum + value.byteLength, 0);
}

/** Whether indenting a value stays within `maximumLayoutCost`. Deeply nested values consist mostly of indentation. */
function isWorthLayout(root: unknown, valueCost: number): boolean {
  let left = maximumLayoutCost;
  const visit = (value: unknown, depth: number): boolean => {
    left -= valueCost + 2 * depth + (typeof value === 'string' ? value.length : 0);
    if (left < 0) return false;
    return (
      typeof value !== 'object' || value === null || Object.values(value).every((child) => visit(child, depth + 1))
    );
  };
  return visit(root, 0);
}

/** YAML as Go's sigs.k8s.io/yaml writes it: keys sorted, sequences not indented, a single dot without quotes. */
function toYaml(value: JsonValue): string {
  return formatYaml(value, { sortMapEntries: true, indentSeq: false });
}
