import { field, type FieldError, FieldPath, type JsonValue, struct } from '#machinery';
import {
  any,
  type ConfigurationKind,
  decodeConfiguration,
  invalidFile,
  list,
  requireValid,
  string,
} from '../../core/configuration/configuration-file';
import { aescbc, aesgcm, type Cipher, secretbox } from './ciphers';
import { identity, type Provider } from './providers';

/** Providers by resource: `secrets.`, `deployments.apps`, `*.apps` for a group, and `*.*`. */
export type ProvidersByResource = ReadonlyMap<string, readonly Provider[]>;

interface Key {
  readonly name?: string;
  readonly secret?: string;
}

type Algorithm = 'aesgcm' | 'aescbc' | 'secretbox';
type ProviderEntry = { readonly [name in Algorithm]?: { readonly keys?: readonly Key[] } } & {
  readonly identity?: JsonValue;
  readonly kms?: JsonValue;
};

interface ResourceEntry {
  readonly resources?: readonly string[];
  readonly providers?: readonly ProviderEntry[];
}

const keys = struct('Keys', { keys: list(struct('Key', { name: string, secret: string })) });
const provider = struct('ProviderConfiguration', {
  aesgcm: keys,
  aescbc: keys,
  secretbox: keys,
  identity: any,
  kms: any,
});
const file: ConfigurationKind = {
  title: 'the encryption configuration',
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'EncryptionConfiguration',
  fields: {
    resources: list(struct('ResourceConfiguration', { resources: list(string), providers: list(provider) })),
  },
};

const algorithms: Readonly<
  Record<Algorithm, { cipher: (secret: Buffer) => Cipher; sizes: readonly number[]; title: string }>
> = {
  aesgcm: { cipher: aesgcm, sizes: [16, 24, 32], title: 'AES' },
  aescbc: { cipher: aescbc, sizes: [16, 24, 32], title: 'AES' },
  secretbox: { cipher: secretbox, sizes: [32], title: 'Secretbox' },
};
const algorithmNames = Object.keys(algorithms) as Algorithm[];
const root = FieldPath.root.child('resources');

/** Reads an EncryptionConfiguration, YAML or JSON. @throws SettingsError with all problems */
export function parseEncryptionConfiguration(text: string): ProvidersByResource {
  const { content, strictErrors } = decodeConfiguration<{ resources: readonly ResourceEntry[] }>(text, file);
  if (strictErrors.length > 0) throw invalidFile(file.title, strictErrors);
  const { resources: entries = [] } = content;
  const missing = entries.length === 0 ? [field.required(root, 'at least one resources is required')] : [];
  requireValid(file.title, [...missing, ...entries.flatMap((entry, index) => validateEntry(entry, root.index(index)))]);
  const result = new Map<string, readonly Provider[]>();
  for (const { resources = [], providers = [] } of entries) {
    const used = providers.map(toProvider);
    for (const resource of resources) {
      const name = qualified(resource);
      const mask = [`*.${groupOf(name)}`, '*.*'].find((earlier) => result.has(earlier));
      if (mask !== undefined) {
        throw invalidFile(file.title, [`resource "${resource}" is masked by earlier rule "${mask}"`]);
      }
      result.set(name, [...(result.get(name) ?? []), ...used]);
    }
  }
  return result;
}

/** Names without a group are in the core group. */
function qualified(resource: string): string {
  return resource.includes('.') ? resource : `${resource}.`;
}

function groupOf(name: string): string {
  return name.slice(name.indexOf('.') + 1);
}

function toProvider(entry: ProviderEntry): Provider {
  const algorithm = algorithmNames.find((name) => entry[name] !== undefined);
  if (algorithm === undefined) return identity;
  const { cipher, title } = algorithms[algorithm];
  return {
    prefix: `k8s:enc:${algorithm}:v1:`,
    keys: (entry[algorithm]?.keys ?? []).map(({ name = '', secret = '' }) => ({
      name,
      cipher: cipher(Buffer.from(secret, 'base64')),
    })),
    unknownKey: `no matching key was found for the provided ${title} transformer`,
  };
}

function validateEntry({ resources = [], providers = [] }: ResourceEntry, path: FieldPath): readonly FieldError[] {
  const at = path.child('resources');
  return [
    ...(resources.length === 0 ? [field.required(at, `at least one ${String(at)} is required`)] : []),
    ...validateOverlap(resources, at),
    ...resources.flatMap((resource, index) => {
      const problem = resourceProblem(resource);
      return problem === undefined ? [] : [field.invalid(at.index(index), resource, problem)];
    }),
    ...(providers.length === 0
      ? [field.required(path.child('providers'), `at least one ${String(path.child('providers'))} is required`)]
      : []),
    ...providers.flatMap((one, index) => validateProvider(one, path.child('providers').index(index))),
  ];
}

function validateOverlap(resources: readonly string[], path: FieldPath): readonly FieldError[] {
  const names = resources.map(qualified);
  const errors: FieldError[] = [];
  if (new Set(names).size < names.length) {
    errors.push(field.invalid(path, resources, 'the same resource cannot be specified multiple times'));
  }
  const isMasked = (name: string): boolean =>
    names.some((other) => other !== name && (other === '*.*' || other === `*.${groupOf(name)}`));
  if (names.some(isMasked)) {
    const text =
      "using overlapping resources such as 'secrets' and '*.' in the same resource list is not allowed as they will be masked";
    errors.push(field.invalid(path, resources, text));
  }
  return errors;
}

function resourceProblem(resource: string): string | undefined {
  if (resource !== resource.toLowerCase()) return 'resource name should not contain capital letters';
  if (resource === '*')
    return "use '*.' to encrypt all the resources from core API group or *.* to encrypt all resources";
  if (['apiserveripinfo', 'serviceipallocations', 'servicenodeportallocations'].includes(resource)) {
    return 'resources which do not have REST API/s cannot be encrypted';
  }
  const group = groupOf(qualified(resource));
  if (group === 'events.k8s.io') {
    return "'*.events.k8s.io' objects are stored using the 'events' API group in etcd. Use 'events' instead in the config file";
  }
  if (group === 'extensions') return "'extensions' group has been removed and cannot be used for encryption";
  if (group === '*' && !resource.startsWith('*.')) return 'encrypting the same resource across groups is not supported';
  return undefined;
}

function validateProvider(entry: ProviderEntry, path: FieldPath): readonly FieldError[] {
  const names = Object.keys(entry);
  if (names.length === 0) {
    const text = 'provider does not contain any of the expected providers: AESGCM, AESCBC, Secretbox, Identity';
    return [field.invalid(path, field.omitted, text)];
  }
  if (names.length > 1) {
    const text = 'more than one provider specified in a single element, should split into different list elements';
    return [field.invalid(path, field.omitted, text)];
  }
  if (entry.kms !== undefined) return [field.forbidden(path.child('kms'), 'key management services are not supported')];
  return algorithmNames.flatMap((algorithm) => {
    const found = entry[algorithm];
    if (found === undefined) return [];
    const at = path.child(algorithm).child('keys');
    const { keys: given = [] } = found;
    if (given.length === 0) return [field.required(at, 'at least one keys is required')];
    return given.flatMap((key, index) => validateKey(key, at.index(index), algorithms[algorithm].sizes));
  });
}

function validateKey(
  { name = '', secret = '' }: Key,
  path: FieldPath,
  sizes: readonly number[],
): readonly FieldError[] {
  const errors = name === '' ? [field.required(path.child('name'), 'name is a mandatory field for a key')] : [];
  const at = path.child('secret');
  if (secret === '') return [...errors, field.required(at, 'secret is a mandatory field for a key')];
  const decoded = Buffer.from(secret, 'base64');
  // Errors must not show the key.
  if (decoded.toString('base64') !== secret.replaceAll(/[\r\n]/g, '')) {
    return [...errors, field.invalid(at, 'REDACTED', 'secrets must be base64 encoded')];
  }
  if (sizes.includes(decoded.byteLength)) return errors;
  const text = `secret is not of the expected length, got ${decoded.byteLength}, expected one of [${sizes.join(' ')}]`;
  return [...errors, field.invalid(at, 'REDACTED', text)];
}
