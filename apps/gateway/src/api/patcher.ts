import { Inject, Injectable } from '@nestjs/common';
import { formatGroupVersion } from '#api';
import {
  ApiError,
  applyConfiguration,
  applyJsonPatch,
  jsonPatchSteps,
  applyMergePatch,
  applyStrategicMergePatch,
  badRequest,
  type Clock,
  conflict,
  DecodeError,
  type DeepReadonly,
  duplicatesIn,
  encodeJson,
  field,
  formatKind,
  genericServerResponse,
  goJsonKind,
  goValue,
  invalid,
  isObject,
  type JsonObject,
  type JsonPatchResult,
  JsonSyntaxError,
  type JsonValue,
  kindOf,
  type KubernetesObject,
  nodesOf,
  notFound,
  type ParsedText,
  parseJson,
  requireBoundedGrowth,
  sortKeys,
  type Steps,
  strictErrorsOf,
  strictText,
  type StructSchema,
  unsupportedMediaType,
  YamlSyntaxError,
} from '#machinery';
import { type Expected, decodeObject } from '../core/codec/decode-body';
import { parseYamlBody } from '../core/codec/parse-text';
import { checkName, checkNamespace, expectedOf } from '../core/codec/request-checks';
import { nextStep, runPaced } from '../core/pacing';
import { type ApiRequest } from '../core/request/api-request';
import { type WriteContext } from '../core/request/write-context';
import { ConvertedObjects } from '../core/resources/converted-objects';
import { type ServedResource } from '../core/resources/served-resource';
import { CLOCK } from '../core/tokens';
import { ownershipContext, recordUpdate } from '../storage/registry/ownership';
import { type UpdateSource } from '../storage/registry/writer';

const strategicMediaType = 'application/strategic-merge-patch+json';
export const applyMediaType = 'application/apply-patch+yaml';

/** `strictErrors` are unknown and duplicate fields of the patch itself. */
type Apply = (document: JsonObject, patch: ParsedText, schema: StructSchema) => JsonPatchResult;

/** The patch types that compute the new object from the old one. Server-side apply is handled separately. */
const forms: ReadonlyMap<string, Apply> = new Map(
  Object.entries({
    'application/json-patch+json': applyJsonPatch,
    'application/merge-patch+json': (document, patch) => ({
      value: applyMergePatch(document, patch.value),
      strictErrors: duplicatesIn(patch),
    }),
    [strategicMediaType]: (document, patch, schema) => ({
      value: applyStrategicMergePatch(document, patch.value, schema),
      strictErrors: duplicatesIn(patch),
    }),
  }),
);

/**
 * Applies a patch of any form but server-side apply, and decodes the result. Throws an `ApiError`: 415 for an unknown media type, 422
 * if the result cannot be decoded, and the errors of the patch itself.
 */
export function* applyPatch(
  mediaType: string,
  document: JsonObject,
  patch: ParsedText,
  expected: Expected,
  context: WriteContext,
): Steps<KubernetesObject> {
  const apply = forms.get(mediaType);
  if (apply === undefined) throw unsupportedPatch();
  const result =
    apply === applyJsonPatch ? yield* jsonPatchSteps(document, patch) : apply(document, patch, expected.schema);
  yield;
  requireBoundedGrowth(result.value, document);
  return decodePatched(result, patch, mediaType, expected, context);
}

/**
 * Upstream's router rejects unknown patch types before it checks anything else. Strategic merge patches need Go types, which custom
 * resources do not have.
 * @throws UnsupportedMediaType
 */
export function requirePatchType(mediaType: string, isCustom = false): void {
  if (
    isCustom &&
    (mediaType === strategicMediaType || forms.get(mediaType) === undefined) &&
    mediaType !== applyMediaType
  ) {
    throw unsupportedMediaType([...forms.keys()].filter((one) => one !== strategicMediaType).concat(applyMediaType));
  }
  if (mediaType !== applyMediaType && forms.get(mediaType) === undefined) throw unsupportedPatch();
}

/** Turns a PATCH request into a source for `Writer.update`. */
@Injectable()
export class Patcher {
  constructor(@Inject(CLOCK) private readonly clock: Clock) {}

  async source(
    request: ApiRequest,
    resource: ServedResource,
    context: WriteContext,
    mediaType: string,
  ): Promise<UpdateSource> {
    if (mediaType === applyMediaType) return this.applySource(request, resource, context);
    // A body over the size limit is reported before a missing object.
    await request.body.bytes();
    return {
      next: async (old) => {
        // PUT creates missing objects of some kinds, PATCH never does.
        if (old === undefined) throw notFound(resource.groupResource, context.name);
        // Parsed only now, since a missing object is reported before a malformed patch.
        const patch = await readPatch(request);
        if (request.body.isLarge === true) await nextStep();
        const patched = await runPaced(
          applyPatch(mediaType, old as unknown as JsonObject, patch, expectedOf(resource), context),
        );
        if (request.body.isLarge === true) await nextStep();
        return this.finish(resource, patched, old, context);
      },
    };
  }

  /** Server-side apply: creates the object if it is missing. */
  private async applySource(
    request: ApiRequest,
    resource: ServedResource,
    context: WriteContext,
  ): Promise<UpdateSource> {
    const read = async (): Promise<JsonObject & KubernetesObject> => {
      const configuration = await readConfiguration(request, context);
      requireKind(configuration, resource.definition);
      return configuration;
    };
    const { subresource } = context;
    // Subresources report a missing object before a malformed body.
    const first = subresource === '' ? await read() : undefined;
    return {
      createIfMissing: subresource === '',
      next: async (old) => {
        if (old === undefined && subresource !== '') throw notFound(resource.groupResource, context.name);
        const config = first ?? (await read());
        if (old === undefined) requireCreatable(resource, config, context);
        if (request.body.isLarge === true) await nextStep();
        const now = this.clock.now();
        const applied = await ConvertedObjects.compute((converted) =>
          applyConfiguration(old, config, {
            ...ownershipContext(resource, context, now, converted),
            manager: context.manager,
            force: context.options.force === true || (old !== undefined && resource.strategy.isStandIn?.(old) === true),
            normalize: (merged) => {
              requireBoundedGrowth(merged, old);
              const object = decodeObject(merged, expectedOf(resource), 'Ignore', () => undefined);
              resource.strategy.setDefaults?.(object);
              return object;
            },
          }),
        );
        if (request.body.isLarge === true) await nextStep();
        // `normalize` has made a copy, as the decoding of any other patch does.
        const object = applied as KubernetesObject;
        object.metadata ??= {};
        checkName(object, context.name);
        checkNamespace(object, resource, context.namespace);
        return object;
      },
    };
  }

  private async finish(
    resource: ServedResource,
    object: KubernetesObject,
    old: DeepReadonly<KubernetesObject>,
    context: WriteContext,
  ): Promise<KubernetesObject> {
    resource.strategy.setDefaults?.(object);
    checkName(object, context.name);
    checkNamespace(object, resource, context.namespace);
    await recordUpdate(resource, object, old, context, this.clock.now());
    return object;
  }
}

/** @throws BadRequest if an applied object has another kind */
export function requireKind(
  configuration: KubernetesObject,
  expected: { readonly group: string; readonly version: string; readonly kind: string },
): void {
  const { group, version, kind } = kindOf(configuration);
  if (group === expected.group && version === expected.version && kind === expected.kind) return;
  throw badRequest(`invalid object type: ${formatKind({ group, version, kind })}`);
}

/** Server-side apply does not create an object with the uid of a former one. */
function requireCreatable(resource: ServedResource, { metadata }: KubernetesObject, context: WriteContext): void {
  const { uid = '' } = metadata ?? {};
  if (uid === '') return;
  const cause = `uid mismatch: the provided object specified uid ${uid}, and no existing object was found`;
  throw conflict(resource.groupResource, context.name, cause);
}

/** Decodes the result of a patch. Errors are reported as an invalid patch. */
function decodePatched(
  { value: patched, strictErrors }: JsonPatchResult,
  patch: ParsedText,
  mediaType: string,
  expected: Expected,
  context: WriteContext,
): KubernetesObject {
  const { fieldValidation } = context.options;
  const refuse = (cause: string): ApiError => {
    const shown = mediaType === strategicMediaType ? goValue(patch.value) : describe(patched);
    return invalid({ group: '', kind: '' }, '', [field.invalid('patch', shown, cause)]);
  };
  const unknownFields: string[] = [];
  let object: KubernetesObject;
  try {
    if (mediaType !== strategicMediaType) requireTypeMeta(patched);
    const value = mediaType === strategicMediaType ? withExpectedKind(patched, expected) : patched;
    object = decodeObject(value, expected, fieldValidation === 'Ignore' ? 'Ignore' : 'Warn', (message) =>
      unknownFields.push(message),
    );
  } catch (error) {
    const cause =
      error instanceof DecodeError
        ? error.message
        : error instanceof ApiError
          ? / cannot be handled as a \w+: (.*)$/s.exec(error.message)?.[1]
          : undefined;
    if (cause === undefined) throw error;
    throw refuse(mediaType === strategicMediaType ? conversionText(cause) : cause);
  }
  // Upstream sorts the messages of a strategic merge patch, and the keys of the others before it decodes them.
  const ordered =
    mediaType === strategicMediaType || unknownFields.length === 0
      ? unknownFields.sort()
      : strictErrorsOf(nodesOf(patched, 'sorted'), expected.schema);
  const complaints = [...strictErrors, ...ordered];
  if (fieldValidation === 'Strict' && complaints.length > 0) throw refuse(strictText(complaints));
  if (fieldValidation === 'Warn') complaints.forEach((message) => context.warn(message));
  return object;
}

/** A strategic merge patch cannot change the kind: upstream converts its result to the type of the object. */
function withExpectedKind(patched: JsonValue, { group, version, kind }: Expected): JsonValue {
  if (!isObject(patched)) return patched;
  return {
    ...patched,
    ...(typeof patched.kind === 'string' ? { kind } : {}),
    ...(typeof patched.apiVersion === 'string' ? { apiVersion: formatGroupVersion(group, version) } : {}),
  };
}

/** Upstream reads `apiVersion` and `kind` before the rest. @throws DecodeError if one is not a string */
function requireTypeMeta(patched: JsonValue): void {
  if (!isObject(patched)) return;
  for (const name of ['apiVersion', 'kind']) {
    const given = patched[name] ?? '';
    if (typeof given === 'string') continue;
    const problem = `json: cannot unmarshal ${goJsonKind(given)} into Go struct field .${name} of type string`;
    throw new DecodeError(`couldn't get version/kind; json parse error: ${problem}`);
  }
}

/** The error text for strategic merge patches, which upstream converts (`FromUnstructured`) instead of decoding. */
function conversionText(cause: string): string {
  const { source, target = '' } =
    /^json: cannot unmarshal (?<source>\w+) into Go .* of type (?<target>\S+)$/.exec(cause)?.groups ?? {};
  if (source === undefined) return cause;
  if (target.startsWith('[]')) return `cannot restore slice from ${source}`;
  if (target.startsWith('map[')) return `cannot restore map from ${source}`;
  return target.includes('.') ? `cannot restore struct from: ${source}` : `unrecognized type: ${target}`;
}

/** Fields of ObjectMeta in Go's order. */
export const metadataOrder = [
  'name',
  'generateName',
  'namespace',
  'uid',
  'resourceVersion',
  'generation',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
  'labels',
  'annotations',
  'ownerReferences',
  'finalizers',
  'managedFields',
];

/** The patched object as upstream quotes it in errors: top-level keys sorted, metadata in Go's field order. */
function describe(patched: JsonValue): string {
  if (!isObject(patched)) return encodeJson(patched);
  const rank = (key: string): number =>
    (metadataOrder.indexOf(key) + metadataOrder.length + 1) % (metadataOrder.length + 1);
  const { metadata, ...rest } = patched;
  const described = sortKeys(rest);
  if (isObject(metadata)) {
    const entries = Object.entries(metadata).map(
      ([key, value]) =>
        [
          key,
          key === 'managedFields' ? withSortedFields(value) : key === 'ownerReferences' ? value : sortKeys(value),
        ] as const,
    );
    described.metadata = Object.fromEntries(entries.sort(([a], [b]) => rank(a) - rank(b)));
  } else if (metadata !== undefined) described.metadata = metadata;
  const sorted = Object.entries(described).sort(([a], [b]) => (a < b ? -1 : 1));
  return encodeJson(Object.fromEntries(sorted));
}

function withSortedFields(managedFields: JsonValue): JsonValue {
  if (!Array.isArray(managedFields)) return managedFields;
  return managedFields.map((entry) =>
    isObject(entry) && entry.fieldsV1 !== undefined ? { ...entry, fieldsV1: sortKeys(entry.fieldsV1) } : entry,
  );
}

/** kubectl sends JSON, which is valid YAML, and which is read much faster. Errors and duplicate keys are described as for YAML. */
async function parseConfiguration(text: string): Promise<ParsedText> {
  if (!text.startsWith('{')) return parseYamlBody(text);
  try {
    const parsed = parseJson(text);
    return parsed.nodes === undefined ? parsed : parseYamlBody(text);
  } catch (error) {
    if (error instanceof JsonSyntaxError) return parseYamlBody(text);
    throw error;
  }
}

/** Reads the configuration for server-side apply, YAML or JSON. @throws BadRequest */
export async function readConfiguration(
  request: ApiRequest,
  context: WriteContext,
): Promise<JsonObject & KubernetesObject> {
  let value = request.body.value as JsonValue | undefined;
  if (value === undefined) {
    const text = ((await request.body.bytes()) ?? Buffer.alloc(0)).toString('utf8');
    try {
      const parsed = await parseConfiguration(text);
      const duplicates = duplicatesIn(parsed);
      if (context.options.fieldValidation === 'Strict' && duplicates.length > 0) {
        const cause = `yaml: unmarshal errors:\n  ${duplicates.join('\n  ')}`;
        throw badRequest(`error strict decoding YAML: error converting YAML to JSON: ${cause}`);
      }
      if (context.options.fieldValidation === 'Warn') duplicates.forEach((message) => context.warn(message));
      value = parsed.value;
    } catch (error) {
      if (error instanceof YamlSyntaxError) {
        throw badRequest(`error decoding YAML: error converting YAML to JSON: ${error.message}`);
      }
      throw error;
    }
  }
  if (value === null) return {};
  request.audit?.patched(value);
  if (isObject(value)) return value;
  const cause = `json: cannot unmarshal ${Array.isArray(value) ? 'array' : typeof value === 'bigint' ? 'number' : typeof value} into Go value of type map[string]interface {}`;
  throw badRequest(`error decoding YAML: error unmarshaling JSON: while decoding JSON: ${cause}`);
}

/** @throws BadRequest if it is not JSON */
export async function readPatch(request: ApiRequest): Promise<ParsedText> {
  const patch = await parsePatch(request);
  request.audit?.patched(patch.value);
  return patch;
}

async function parsePatch(request: ApiRequest): Promise<ParsedText> {
  if (request.body.value !== undefined) return { value: request.body.value as unknown as JsonValue };
  const text = ((await request.body.bytes()) ?? Buffer.alloc(0)).toString('utf8');
  try {
    return parseJson(text);
  } catch (error) {
    if (error instanceof JsonSyntaxError) throw badRequest(`error decoding patch: ${error.message}`);
    throw error;
  }
}

/** 415 with the text of upstream's router. */
function unsupportedPatch(): ApiError {
  const { status } = genericServerResponse(415);
  return new ApiError({ ...status, message: '415: Unsupported Media Type' });
}
