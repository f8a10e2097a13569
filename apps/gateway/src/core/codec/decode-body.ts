import { ProtobufError, decodeProtobufMessage, formatGroupVersion, openProtobufEnvelope } from '#api';
import {
  type ApiError,
  type BodyOptions,
  DecodeError,
  type GroupVersionKind,
  type JsonValue,
  type KubernetesObject,
  type StructSchema,
  badRequest,
  decodeBody as decodeText,
  decodeValue,
  decodingFailed,
  goQuote,
  kindOf,
  unregistered,
  unsupportedMediaType,
} from '#machinery';
import { nextStep } from '../pacing';
import { type ApiRequest } from '../request/api-request';
import { type FieldValidation } from '../request/options';
import { knownMediaTypes, protobufMediaType } from '../request/media-types';
import { otherCustom, otherKind, otherSchema } from './other-kinds';
import { parseAhead } from './parse-text';

/** The expected kind of a body. */
export interface Expected {
  readonly group: string;
  readonly version: string;
  /** Other versions that are decoded like `version`. */
  readonly alsoVersions?: readonly string[];
  readonly kind: string;
  readonly schema: StructSchema;
  /** Whether a CustomResourceDefinition defines the kind. The schema then also decodes a body that has another `kind`. */
  readonly isCustom?: boolean;
}

const textMediaTypes = ['application/json', 'application/yaml'];

function isExpected(actual: GroupVersionKind, { group, version, alsoVersions = [], kind }: Expected): boolean {
  return (
    actual.kind === kind &&
    actual.group === group &&
    (actual.version === version || alsoVersions.includes(actual.version))
  );
}

/** The media type of the body without parameters. Default: JSON. */
export function mediaTypeOf(request: ApiRequest): string {
  return (request.header('content-type') ?? '').split(';')[0]?.trim().toLowerCase() || 'application/json';
}

/** Decodes the body of a create or update, without setting the kind's defaults. @throws BadRequest, UnsupportedMediaType */
export async function decodeBody(
  request: ApiRequest,
  expected: Expected,
  validation: FieldValidation,
  warn: (message: string) => void,
): Promise<KubernetesObject> {
  const object = await decode(request, expected, validation, warn);
  if (request.body.isLarge === true) await nextStep();
  request.audit?.requested(object);
  return object;
}

async function decode(
  request: ApiRequest,
  expected: Expected,
  validation: FieldValidation,
  warn: (message: string) => void,
): Promise<KubernetesObject> {
  const { value } = request.body;
  if (value !== undefined) return decodeObject(value as unknown as JsonValue, expected, validation, warn);
  const mediaType = mediaTypeOf(request);
  if (mediaType === protobufMediaType && expected.isCustom !== true) {
    const bytes = (await request.body.bytes()) ?? Buffer.alloc(0);
    return decodeProtobuf(bytes, expected, validation, warn, (message) =>
      decodingFailed(message, bytes.toString('utf8'), undefined, expected),
    );
  }
  if (mediaType !== 'application/json' && mediaType !== 'application/yaml') {
    throw unsupportedMediaType(expected.isCustom === true ? textMediaTypes : knownMediaTypes);
  }
  const text = ((await request.body.bytes()) ?? Buffer.alloc(0)).toString('utf8');
  const format = mediaType === 'application/yaml' ? 'yaml' : 'json';
  const options: BodyOptions = {
    format,
    expected,
    schemaOf: (found) =>
      isExpected(found, expected) || expected.isCustom === true ? expected.schema : otherSchema(found, expected),
    fieldValidation: validation,
    requireKind: expected.isCustom === true,
  };
  const { object, kind, warnings } = decodeText(text, options, await parseAhead(text, format));
  if (!isExpected(kind, expected))
    throw expected.isCustom === true ? otherCustom(object, expected) : otherKind(kind, expected);
  warnings.forEach(warn);
  return object;
}

/** Converts a Protobuf body to a JSON value, and decodes that. Typed Go clients send Protobuf, for example `kubectl create namespace`. */
function decodeProtobuf(
  body: Buffer,
  expected: Expected,
  validation: FieldValidation,
  warn: (message: string) => void,
  refuse: (message: string) => ApiError = badRequest,
): KubernetesObject {
  try {
    const { apiVersion, kind, message } = openProtobufEnvelope(body);
    const value = decodeProtobufMessage(message, expected.schema);
    return decodeObject({ ...value, apiVersion, kind }, expected, validation, warn);
  } catch (error) {
    if (error instanceof ProtobufError) throw refuse(error.message);
    throw error;
  }
}

/** Decodes options in Protobuf. Upstream registers them in every group and version, so only the kind must match. @throws BadRequest */
export function decodeProtobufOptions(body: Buffer, kind: string, schema: StructSchema): KubernetesObject {
  const apiVersion = (): string => {
    try {
      return openProtobufEnvelope(body).apiVersion ?? '';
    } catch (error) {
      if (error instanceof ProtobufError) throw badRequest(error.message);
      throw error;
    }
  };
  const { group, version } = kindOf({ apiVersion: apiVersion(), kind });
  return decodeProtobuf(body, { group, version, kind, schema }, 'Ignore', () => undefined);
}

/** Decodes a JSON value, from a caller in the same process or from a patch. */
export function decodeObject(
  value: JsonValue,
  expected: Expected,
  validation: FieldValidation,
  warn: (message: string) => void,
): KubernetesObject {
  const stated = kindOf(value as KubernetesObject);
  const actual = {
    kind: stated.kind === '' ? expected.kind : stated.kind,
    ...(stated.version === ''
      ? { group: expected.group, version: expected.version }
      : { group: stated.group, version: stated.version }),
  };
  const refuse = (cause: string): Error =>
    badRequest(
      `${actual.kind} in version ${goQuote(actual.version)} cannot be handled as a ${expected.kind}: ${cause}`,
    );
  try {
    if (!isExpected(actual, expected) && expected.isCustom === true) {
      throw otherCustom(value as KubernetesObject, expected);
    }
    if (!isExpected(actual, expected)) {
      const schema = otherSchema(actual, expected);
      if (schema === undefined) throw new DecodeError(unregistered(actual));
      decodeValue(value, schema);
      throw otherKind(actual, expected);
    }
    const { value: decoded, strictErrors } = decodeValue(value, expected.schema);
    if (validation === 'Strict' && strictErrors.length > 0) {
      throw refuse(`strict decoding error: ${strictErrors.join(', ')}`);
    }
    if (validation === 'Warn') strictErrors.forEach(warn);
    const object = decoded as KubernetesObject;
    object.kind = expected.kind;
    object.apiVersion = formatGroupVersion(expected.group, expected.version);
    return object;
  } catch (error) {
    if (error instanceof DecodeError) throw refuse(error.message);
    throw error;
  }
}
