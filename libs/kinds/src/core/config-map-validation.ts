import { createPrivateKey, X509Certificate } from 'node:crypto';
import { type ConfigMap, type Secret } from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  isConfigMapKey,
  isObject,
  JsonSyntaxError,
  parseJson,
} from '#machinery';
import { immutable, invalids, isUnset, sameValue, type Validation } from '../validation/checks';

/** Maximum total size of the values. With it the object still fits into an etcd request. */
const MAXIMUM_BYTES = 1024 * 1024;

const data = FieldPath.of('data');
const binaryData = FieldPath.of('binaryData');
const locked = 'field is immutable when `immutable` is set';

export const configMapValidation: Validation<ConfigMap> = {
  validateCreate: validateConfigMap,
  validateUpdate: (map, old) => [
    ...validateImmutability(map, old),
    ...(old.immutable === true && !sameValue(map.binaryData, old.binaryData)
      ? [field.forbidden(binaryData, locked)]
      : []),
    ...validateConfigMap(map),
  ],
};

function validateConfigMap(map: DeepReadonly<ConfigMap>): FieldError[] {
  const errors: FieldError[] = [];
  let bytes = 0;
  for (const [key, value] of Object.entries(map.data ?? {})) {
    errors.push(...invalids(isConfigMapKey(key), data.key(key), key));
    if (map.binaryData?.[key] !== undefined) {
      errors.push(field.invalid(data.key(key), key, 'duplicate of key present in binaryData'));
    }
    bytes += Buffer.byteLength(value);
  }
  for (const [key, value] of Object.entries(map.binaryData ?? {})) {
    errors.push(...invalids(isConfigMapKey(key), binaryData.key(key), key));
    bytes += decodedLength(value);
  }
  return bytes > MAXIMUM_BYTES ? [...errors, field.tooLong('', MAXIMUM_BYTES)] : errors;
}

/** Immutable objects cannot become mutable, and their data cannot change. */
function validateImmutability(
  object: DeepReadonly<ConfigMap | Secret>,
  old: DeepReadonly<ConfigMap | Secret>,
): FieldError[] {
  if (old.immutable !== true) return [];
  return [
    ...(object.immutable === true ? [] : [field.forbidden('immutable', locked)]),
    ...(sameValue(object.data, old.data) ? [] : [field.forbidden(data, locked)]),
  ];
}

export const secretValidation: Validation<Secret> = {
  validateCreate: validateSecret,
  validateUpdate: (secret, old) => [
    ...immutable(secret.type, old.type, FieldPath.of('type')),
    ...validateImmutability(secret, old),
    ...validateSecret(secret),
  ],
  warningsOnCreate: keyPairWarnings,
  warningsOnUpdate: keyPairWarnings,
};

/** Warns about a TLS Secret that no server could use, with Go's texts. */
function keyPairWarnings({ type, data: own = {} }: DeepReadonly<Secret>): string[] {
  if (type !== 'kubernetes.io/tls') return [];
  const [certificate = '', key = ''] = ['tls.crt', 'tls.key'].map((name) =>
    Buffer.from(own[name] ?? '', 'base64').toString(),
  );
  if (!certificate.includes('-----BEGIN ')) return ['tls: failed to find any PEM data in certificate input'];
  if (!key.includes('-----BEGIN ')) return ['tls: failed to find any PEM data in key input'];
  let problem = 'x509: malformed certificate';
  try {
    const parsed = new X509Certificate(certificate);
    problem = 'tls: failed to parse private key';
    // Without a passphrase OpenSSL would ask for one.
    if (parsed.checkPrivateKey(createPrivateKey({ key, passphrase: '' }))) return [];
    return ['tls: private key does not match public key'];
  } catch {
    return [problem];
  }
}

function validateSecret(secret: DeepReadonly<Secret>): FieldError[] {
  const errors: FieldError[] = [];
  let bytes = 0;
  for (const [key, value] of Object.entries(secret.data ?? {})) {
    errors.push(...invalids(isConfigMapKey(key), data.key(key), key));
    bytes += decodedLength(value);
  }
  if (bytes > MAXIMUM_BYTES) errors.push(field.tooLong(data, MAXIMUM_BYTES));
  return [...errors, ...validateSecretType(secret)];
}

/** Keys that Secrets of a type must have. Of `kubernetes.io/basic-auth`, which is checked separately, one key is enough. */
const requiredKeys: ReadonlyMap<string, readonly string[]> = new Map(
  Object.entries({
    'kubernetes.io/dockercfg': ['.dockercfg'],
    'kubernetes.io/dockerconfigjson': ['.dockerconfigjson'],
    'kubernetes.io/ssh-auth': ['ssh-privatekey'],
    'kubernetes.io/tls': ['tls.crt', 'tls.key'],
  }),
);

function validateSecretType({ type = '', data: own = {}, metadata }: DeepReadonly<Secret>): FieldError[] {
  const errors: FieldError[] = [];
  if (type === 'kubernetes.io/service-account-token') {
    const name = 'kubernetes.io/service-account.name';
    const path = FieldPath.of('metadata', 'annotations').key(name);
    if (isUnset(metadata?.annotations?.[name])) errors.push(field.required(path));
  }
  if (type === 'kubernetes.io/basic-auth' && own['username'] === undefined && own['password'] === undefined) {
    errors.push(field.required(data.key('username')), field.required(data.key('password')));
  }
  for (const key of requiredKeys.get(type) ?? []) {
    const value = own[key];
    if (value === undefined || (value === '' && key === 'ssh-privatekey')) errors.push(field.required(data.key(key)));
    else if (key.startsWith('.docker')) {
      const problem = jsonProblem(Buffer.from(value, 'base64').toString());
      // Like upstream, do not show the value.
      if (problem !== undefined) errors.push(field.invalid(data.key(key), '<secret contents redacted>', problem));
    }
  }
  return errors;
}

/** Go's name of a JSON value; `encoding/json` uses one name for true and false. */
function goKind(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}

/** Go's error text for a text that is not a JSON object; undefined if it is one. */
function jsonProblem(text: string): string | undefined {
  try {
    const { value } = parseJson(text);
    if (value === null || isObject(value)) return undefined;
    return `json: cannot unmarshal ${goKind(value)} into Go value of type map[string]interface {}`;
  } catch (error) {
    if (error instanceof JsonSyntaxError) return error.message;
    throw error;
  }
}

function decodedLength(base64: string): number {
  const padding = base64.endsWith('==') ? 2 : base64.endsWith('=') ? 1 : 0;
  return Math.floor((base64.length * 3) / 4) - padding;
}
