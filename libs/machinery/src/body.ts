import { decodeValue } from './decode';
import { badRequest } from './errors';
import { goJsonKind } from './go-types';
import { goQuote } from './go-text';
import { JsonSyntaxError, readJsonNodes } from './json-reader';
import { type ParsedText } from './json-text';
import { parseJson } from './parse-json';
import { type GroupVersionKind, kindOf } from './kinds';
import { type JsonValue, type KubernetesObject } from './objects';
import { DecodeError } from './scalars';
import { type StructSchema } from './schema';
import { type ApiError } from './status';
import { nodesOf, strictErrorsOf } from './strict-errors';
import { parseYaml, YamlSyntaxError } from './yaml-text';

/** What to do about unknown and duplicate fields. */
export type FieldValidation = 'Strict' | 'Warn' | 'Ignore';

export interface BodyOptions {
  readonly format: 'json' | 'yaml';
  /** The kind that the endpoint serves. A body without `kind` or `apiVersion` is decoded as this kind. */
  readonly expected: GroupVersionKind;
  /** Returns the schema of the kind that the body states, or undefined if the server does not know the kind. */
  readonly schemaOf: (kind: GroupVersionKind) => StructSchema | undefined;
  readonly fieldValidation: FieldValidation;
  /** A body without `kind` is an error, as for custom resources. */
  readonly requireKind?: boolean;
}

export interface DecodedBody {
  /** Always has `apiVersion` and `kind`. The caller checks whether the kind is the expected one. */
  readonly object: KubernetesObject & Record<string, unknown>;
  readonly kind: GroupVersionKind;
  /** Texts for `Warning: 299` headers. */
  readonly warnings: readonly string[];
}

const typeMetaText =
  'struct { APIVersion string "json:\\"apiVersion,omitempty\\""; Kind string "json:\\"kind,omitempty\\"" }';

/**
 * Decodes the body of a create, an update or a delete. Throws a 400 with upstream's text.
 * @param parse returns or throws what `parseText` does, for callers that have parsed the text elsewhere
 */
export function decodeBody(
  text: string,
  options: BodyOptions,
  parse = (): ParsedText => parseText(text, options.format),
): DecodedBody {
  const { expected, fieldValidation } = options;
  let kind: GroupVersionKind | undefined;
  try {
    const parsed = parse();
    kind = interpretKind(parsed.value, options, text);
    const schema = options.schemaOf(kind);
    if (schema === undefined) throw new DecodeError(unregistered(kind));
    // Go does not change a struct when it decodes null into it.
    const decoded = decodeValue(parsed.value ?? {}, schema);
    const hasErrors =
      parsed.nodes !== undefined || parsed.yamlDuplicates !== undefined || decoded.strictErrors.length > 0;
    const strictErrors =
      hasErrors && fieldValidation !== 'Ignore' ? strictErrorsIn(text, options.format, parsed, schema) : [];
    if (fieldValidation === 'Strict' && strictErrors.length > 0) throw new DecodeError(strictText(strictErrors));
    const object = decoded.value as KubernetesObject & Record<string, unknown>;
    object.apiVersion = kind.group === '' ? kind.version : `${kind.group}/${kind.version}`;
    object.kind = kind.kind;
    return { object, kind, warnings: strictErrors };
  } catch (error) {
    if (error instanceof DecodeError || error instanceof JsonSyntaxError || error instanceof YamlSyntaxError) {
      throw decodingFailed(error.message, text, kind, expected);
    }
    throw error;
  }
}

/** All strict errors in upstream's order. Upstream converts YAML to JSON with sorted keys before it decodes it. */
function strictErrorsIn(text: string, format: 'json' | 'yaml', parsed: ParsedText, schema: StructSchema): string[] {
  const nodes = format === 'json' ? (parsed.nodes ?? readJsonNodes(text)) : nodesOf(parsed.value, 'sorted');
  return [...(parsed.yamlDuplicates ?? []), ...strictErrorsOf(nodes, schema)];
}

/** Duplicate keys in a text that is not decoded into a type, such as a patch. */
export function duplicatesIn({ nodes, yamlDuplicates }: ParsedText): readonly string[] {
  return yamlDuplicates ?? (nodes === undefined ? [] : strictErrorsOf(nodes));
}

/** Parses a body. The message of a JSON syntax error gets upstream's prefix. */
export function parseText(text: string, format: 'json' | 'yaml'): ParsedText {
  if (format === 'yaml') return parseYaml(text);
  try {
    return parseJson(text);
  } catch (error) {
    if (error instanceof JsonSyntaxError)
      throw new DecodeError(`couldn't get version/kind; json parse error: ${error.message}`);
    throw error;
  }
}

/** `strict decoding error: a, b`. Duplicate keys of YAML are listed in go-yaml's format. */
export function strictText(errors: readonly string[]): string {
  const [yaml, others] = [
    errors.filter((text) => text.startsWith('line ')),
    errors.filter((text) => !text.startsWith('line ')),
  ];
  const parts = yaml.length === 0 ? others : [`yaml: unmarshal errors:\n  ${yaml.join('\n  ')}`, ...others];
  return `strict decoding error: ${parts.join(', ')}`;
}

/** Upstream's message for a kind that is not registered in its scheme. */
export function unregistered({ group, version, kind }: GroupVersionKind): string {
  const apiVersion = group === '' ? version : `${group}/${version}`;
  return `no kind ${goQuote(kind)} is registered for version ${goQuote(apiVersion)} in scheme "pkg/api/legacyscheme/scheme.go:30"`;
}

function interpretKind(value: JsonValue, { expected, requireKind }: BodyOptions, text: string): GroupVersionKind {
  const problem = `couldn't get version/kind; json parse error: json: cannot unmarshal`;
  if (value === null) return expected;
  if (typeof value !== 'object' || Array.isArray(value)) {
    throw new DecodeError(`${problem} ${goJsonKind(value)} into Go value of type ${typeMetaText}`);
  }
  for (const name of ['apiVersion', 'kind'] as const) {
    const given = value[name] ?? '';
    if (typeof given !== 'string') {
      throw new DecodeError(`${problem} ${goJsonKind(given)} into Go struct field .${name} of type string`);
    }
  }
  const stated = kindOf(value);
  if (requireKind === true && stated.kind === '') throw new DecodeError(`Object 'Kind' is missing in '${text}'`);
  return {
    kind: stated.kind === '' ? expected.kind : stated.kind,
    ...(stated.version === ''
      ? { group: expected.group, version: expected.version }
      : { group: stated.group, version: stated.version }),
  };
}

/** Upstream's `transformDecodeError`. The message names the kind if it could be determined. */
export function decodingFailed(
  message: string,
  text: string,
  kind: GroupVersionKind | undefined,
  expected: GroupVersionKind,
): ApiError {
  if (kind !== undefined) {
    return badRequest(
      `${kind.kind} in version ${goQuote(kind.version)} cannot be handled as a ${expected.kind}: ${message}`,
    );
  }
  return badRequest(
    `the object provided is unrecognized (must be of type ${expected.kind}): ${message} (${summary(text)})`,
  );
}

const summaryLength = 30;

/** The first bytes of the body: as text if it looks like JSON, otherwise in hexadecimal. */
function summary(text: string): string {
  const bytes = Buffer.from(text);
  if (bytes.length === 0) return '<empty>';
  const head = bytes.subarray(0, summaryLength);
  const shown = text.startsWith('{') ? head.toString() : head.toString('hex');
  return bytes.length > summaryLength ? `${shown} ...` : shown;
}
