import {
  DecodeError,
  decodeValue,
  type FieldError,
  formatFieldError,
  parseYaml,
  type Schema,
  struct,
  YamlSyntaxError,
} from '#machinery';
import { SettingsError } from '#process';

export const string: Schema = { type: 'string' };
export const boolean: Schema = { type: 'boolean' };
export const any: Schema = { type: 'any' };
export const list = (items: Schema): Schema => ({ type: 'list', items });

/** A kind of file that configures the API server. */
export interface ConfigurationKind {
  /** For errors: `the audit policy`. */
  readonly title: string;
  readonly apiVersion: string;
  readonly kind: string;
  /** Without `apiVersion` and `kind`. */
  readonly fields: Readonly<Record<string, Schema>>;
}

/** The content of a file, and what upstream's strict decoder has against it: unknown and duplicate fields. */
export interface ConfigurationFile<T> {
  readonly content: Partial<T>;
  readonly strictErrors: readonly string[];
}

/** Decodes a configuration file, YAML or JSON. @throws SettingsError */
export function decodeConfiguration<T>(
  text: string,
  { title, apiVersion, kind, fields }: ConfigurationKind,
): ConfigurationFile<T> {
  const schema = struct(kind, { apiVersion: string, kind: string, metadata: any, ...fields });
  let decoded: ReturnType<typeof decodeValue>;
  let duplicates: readonly string[];
  try {
    const { value, yamlDuplicates = [] } = parseYaml(text);
    duplicates = yamlDuplicates;
    decoded = decodeValue(value ?? {}, schema);
  } catch (error) {
    if (error instanceof DecodeError || error instanceof YamlSyntaxError) throw invalidFile(title, [error.message]);
    throw error;
  }
  const content = decoded.value as Partial<T> & { readonly apiVersion?: string; readonly kind?: string };
  if (content.apiVersion !== apiVersion || content.kind !== kind) {
    const found = `${content.apiVersion ?? 'no apiVersion'}, ${content.kind ?? 'no kind'}`;
    throw invalidFile(title, [`it must be a ${kind} of ${apiVersion}, not ${found}`]);
  }
  return { content, strictErrors: [...duplicates, ...decoded.strictErrors] };
}

/** @throws SettingsError if there are errors */
export function requireValid(title: string, errors: readonly FieldError[]): void {
  if (errors.length > 0) throw invalidFile(title, errors.map(formatFieldError));
}

export function invalidFile(title: string, problems: readonly string[]): SettingsError {
  return new SettingsError(problems.map((problem) => `${title} is invalid: ${problem}`));
}
