import {
  type CustomResourceDefinition,
  type CustomResourceDefinitionNames,
  type CustomResourceDefinitionSpec,
  type CustomResourceDefinitionVersion,
} from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  goQuote,
  isConditionTrue,
  isDns1035Label,
  isDns1123Subdomain,
  jsonEquals,
} from '#machinery';
import { each, immutable, isUnset, type List, required, requiredOneOf } from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import { validateReviewVersions, validateWebhookClient } from '../admission-registration/webhook-validation';
import { isKnownFormat } from './formats';
import { allSchemas } from './schema';
import type * as schemaValidation from './schema-validation';
import { validateColumns, validateDeprecation, validateScale, validateSelectableFields } from './version-validation';

type Crd = DeepReadonly<CustomResourceDefinition>;
type Version = DeepReadonly<CustomResourceDefinitionVersion>;

const spec = FieldPath.of('spec');

/** `ValidateCustomResourceDefinition`. In an update, the schemas of the `old` CRD may stay as they are. */
export function validateCrd({ metadata, spec: own, status }: Crd, old?: Crd): FieldError[] {
  const name = metadata?.name ?? '';
  const errors: FieldError[] = [];
  if (old === undefined && name !== '' && name !== `${own.names.plural}.${own.group}`) {
    errors.push(field.invalid('metadata.name', name, 'must be spec.names.plural+"."+spec.group'));
  }
  errors.push(
    ...validateApproval(own.group, metadata?.annotations),
    ...validateGroup(own.group),
    ...requiredOneOf(own.scope, ['Cluster', 'Namespaced'], spec.child('scope')),
    ...validateVersions(own.versions, old),
    ...validateNames(own.names),
  );
  if (own.preserveUnknownFields === true) {
    const text =
      'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead';
    errors.push(field.invalid(spec.child('preserveUnknownFields'), true, text));
  }
  if (own.preserveUnknownFields === true && own.conversion?.strategy !== 'None') {
    const text = 'must be None if spec.preserveUnknownFields is true';
    errors.push(field.invalid(spec.child('conversion', 'strategy'), own.conversion?.strategy, text));
  }
  errors.push(...validateConversion(own));
  return [...errors, ...validateStoredVersions(status?.storedVersions, own.versions)];
}

export function validateCrdUpdate(crd: Crd, old: Crd): FieldError[] {
  const [own, before] = [crd.spec, old.spec];
  const isEstablished = isConditionTrue(old.status, 'Established');
  return [
    ...validateCrd(crd, old),
    // Stored objects depend on these.
    ...(isEstablished === true
      ? [
          ...immutable(own.scope, before.scope, spec.child('scope')),
          ...immutable(own.names.kind, before.names.kind, spec.child('names', 'kind')),
          ...validateCaBundle(own, before),
        ]
      : []),
    ...immutable(own.group, before.group, spec.child('group')),
    ...immutable(own.names.plural, before.names.plural, spec.child('names', 'plural')),
  ];
}

export function validateCrdStatus({ status }: Crd): FieldError[] {
  return status?.acceptedNames === undefined
    ? []
    : validateNameForms(status.acceptedNames, FieldPath.of('status', 'acceptedNames'));
}

/** Warns about formats that have no effect, unless the CRD already had them. */
export function formatWarnings(crd: Crd, old?: Crd): string[] {
  const unknownIn = (versions: List<Version>): string[] =>
    (versions ?? [])
      .flatMap(({ schema }) => [...allSchemas(schema?.openAPIV3Schema ?? {})])
      .filter((schema) => !isKnownFormat(schema))
      .map(({ format = '' }) => format);
  const found = new Set(unknownIn(crd.spec.versions));
  if (found.size > 0) for (const format of unknownIn(old?.spec.versions)) found.delete(format);
  return [...found].map((format) => `unrecognized format ${goQuote(format)}`);
}

/** A version must remain while objects may be stored in it. */
function validateStoredVersions(stored: List<string>, versions: List<Version>): FieldError[] {
  const path = FieldPath.of('status', 'storedVersions');
  if (isUnset(stored)) return [field.invalid(path, null, 'must have at least one stored version')];
  const names = new Set(versions?.map(({ name }) => name));
  return [
    ...(versions ?? [])
      .filter(({ name, storage }) => storage && stored?.includes(name) !== true)
      .map(({ name }) => field.invalid(path, stored, `must have the storage version ${name}`)),
    ...each(stored, path, (name, place) => {
      const text = `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`;
      return names.has(name) ? [] : [field.invalid(place, name, text)];
    }),
  ];
}

/** Installers create CRDs with a placeholder, so only a change from a usable bundle to an unusable one is an error. */
function validateCaBundle(own: Crd['spec'], before: Crd['spec']): FieldError[] {
  const [bundle = '', old = ''] = [own, before].map(({ conversion }) => conversion?.webhook?.clientConfig?.caBundle);
  const isUsable = (text: string): boolean => text === '' || atob(text).includes('-----BEGIN CERTIFICATE-----');
  if (isUsable(bundle) || !isUsable(old)) return [];
  const text = 'unable to load root certificates: unable to parse bytes as PEM block';
  return [field.invalid(spec.child('conversion', 'webhookClientConfig', 'caBundle'), bundle, text)];
}

function validateGroup(group: string): FieldError[] {
  const path = spec.child('group');
  if (group === '') return [field.required(path)];
  const problems = isDns1123Subdomain(group);
  if (problems.length > 0) return [field.invalid(path, group, problems.join(','))];
  return group.includes('.') ? [] : [field.invalid(path, group, 'should be a domain with at least one dot')];
}

const APPROVAL = 'api-approved.kubernetes.io';

/** Groups of the Kubernetes project need a link to the API review, or the reason for its absence. */
function validateApproval(group: string, annotations: Readonly<Record<string, string>> = {}): FieldError[] {
  if (!/(^|[.])(k8s|kubernetes)[.]io$/.test(group)) return [];
  const approval = annotations[APPROVAL] ?? '';
  if (approval.startsWith('unapproved') || /^[a-z][a-z\d+.-]*:\/\/[^/?#]/i.test(approval)) return [];
  const path = FieldPath.of('metadata', 'annotations').key(APPROVAL);
  const text = `protected groups must have approval annotation "${APPROVAL}"`;
  const link = 'see https://github.com/kubernetes/enhancements/pull/1111';
  if (approval === '') return [field.required(path, `${text}, ${link}`)];
  return [field.invalid(path, approval, `${text} with either a URL or a reason starting with "unapproved", ${link}`)];
}

function validateVersions(given: readonly Version[] | null, old: Crd | undefined): FieldError[] {
  const path = spec.child('versions');
  const versions = given ?? [];
  const errors = each(versions, path, ({ schema }, place) =>
    schema?.openAPIV3Schema === undefined ? [field.required(place.child('schema', 'openAPIV3Schema'))] : [],
  );
  errors.push(
    ...each(versions, path, (version, place) => [
      ...label(version.name, place.child('name')),
      ...validateDeprecation(version, place.child('deprecationWarning')),
    ]),
    ...validateParts(versions, path, old),
  );
  const shown = given?.map((version) => internalVersion(version, versions)) ?? null;
  if (new Set(versions.map(({ name }) => name)).size < versions.length) {
    errors.push(field.invalid(path, shown, 'must contain unique version names'));
  }
  if (versions.filter(({ storage }) => storage).length !== 1) {
    errors.push(field.invalid(path, shown, 'must have exactly one version marked as storage version'));
  }
  // Upstream's internal type repeats the name of the first version as `spec.version`, and the error too.
  const [first] = versions;
  return first === undefined ? errors : [...errors, ...label(first.name, spec.child('version'))];
}

const parts = ['schema', 'subresources', 'additionalPrinterColumns', 'selectableFields'] as const;
type Part = (typeof parts)[number];

type PartCheck = (version: Version, path: FieldPath, old: Crd | undefined) => FieldError[];

const partChecks: Readonly<Record<Part, PartCheck>> = {
  schema({ schema, subresources }, path, old) {
    const { openAPIV3Schema: own } = schema ?? {};
    if (own === undefined) return [];
    const hasStatus = subresources?.status !== undefined;
    const isKnown = old?.spec.versions?.some(
      (one) => (one.subresources?.status !== undefined) === hasStatus && jsonEquals(one.schema?.openAPIV3Schema, own),
    );
    return isKnown === true ? [] : loadSchemaValidation().validateSchema(own, path.child('openAPIV3Schema'), hasStatus);
  },
  subresources: ({ subresources }, path) => validateScale(subresources?.scale, path.child('scale')),
  additionalPrinterColumns: ({ additionalPrinterColumns: columns }, path) => validateColumns(columns, path),
  selectableFields: ({ selectableFields, schema }, path) =>
    validateSelectableFields(selectableFields, schema?.openAPIV3Schema, path),
};

/**
 * Whether a part is equal in all versions. Upstream's internal type then stores it once for all of them, which shows in the
 * paths of errors.
 */
function isShared(part: Part, versions: readonly Version[]): boolean {
  return versions.every((version) => jsonEquals(version[part] ?? null, versions[0]?.[part] ?? null));
}

function validateParts(versions: readonly Version[], path: FieldPath, old: Crd | undefined): FieldError[] {
  return parts.flatMap((part) => {
    const check = partChecks[part];
    if (!isShared(part, versions))
      return each(versions, path, (version, place) => check(version, place.child(part), old));
    return versions
      .slice(0, 1)
      .flatMap((version) => check(version, spec.child(part === 'schema' ? 'validation' : part), old));
  });
}

/** Loads CEL and regular expressions on demand: most clusters have no custom resources. */
function loadSchemaValidation(): typeof schemaValidation {
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./schema-validation') as typeof schemaValidation;
}

/** A version as upstream's internal type holds it. */
function internalVersion(version: Version, versions: readonly Version[]): unknown {
  const own: Record<string, unknown> = { ...version };
  for (const part of parts) if (isShared(part, versions)) own[part] = undefined;
  return goStruct(own, 'CustomResourceDefinitionVersion');
}

function validateNames(names: DeepReadonly<CustomResourceDefinitionNames>): FieldError[] {
  const path = spec.child('names');
  return [
    ...(['plural', 'singular', 'kind', 'listKind'] as const).flatMap((name) => required(names[name], path.child(name))),
    ...validateNameForms(names, path),
  ];
}

function validateNameForms(names: DeepReadonly<CustomResourceDefinitionNames>, path: FieldPath): FieldError[] {
  const { plural, singular = '', kind, listKind = '', shortNames, categories } = names;
  const mixedCase = (value: string, name: string): FieldError[] => {
    const problems = value === '' ? [] : isDns1035Label(value.toLowerCase());
    const text = `may have mixed case, but should otherwise match: ${problems.join(',')}`;
    return problems.length === 0 ? [] : [field.invalid(path.child(name), value, text)];
  };
  const errors = [
    ...(plural === '' ? [] : label(plural, path.child('plural'))),
    ...(singular === '' ? [] : label(singular, path.child('singular'))),
    ...mixedCase(kind, 'kind'),
    ...mixedCase(listKind, 'listKind'),
  ];
  if (kind !== '' && kind === listKind) {
    errors.push(field.invalid(path.child('listKind'), listKind, 'kind and listKind may not be the same'));
  }
  return [
    ...errors,
    ...each(shortNames, path.child('shortNames'), (name, place) => label(name, place)),
    ...each(categories, path.child('categories'), (name, place) => label(name, place)),
  ];
}

function validateConversion({ conversion }: DeepReadonly<CustomResourceDefinitionSpec>): FieldError[] {
  if (conversion === undefined) return [];
  const path = spec.child('conversion');
  const { strategy, webhook } = conversion;
  const errors = requiredOneOf(strategy, ['None', 'Webhook'], path.child('strategy'));
  const client = path.child('webhookClientConfig');
  const reviewVersions = path.child('conversionReviewVersions');
  const { clientConfig, conversionReviewVersions: given } = webhook ?? {};
  if (strategy !== 'Webhook') {
    const text = 'should not be set when strategy is not set to Webhook';
    if (clientConfig !== undefined) errors.push(field.forbidden(client, text));
    if (!isUnset(given)) errors.push(field.forbidden(reviewVersions, text));
    return errors;
  }
  if (clientConfig === undefined) errors.push(field.required(client, 'required when strategy is set to Webhook'));
  else errors.push(...validateWebhookClient(clientConfig, client));
  return [
    ...errors,
    ...(isUnset(given) ? [field.required(reviewVersions)] : validateReviewVersions(given, reviewVersions)),
  ];
}

function label(value: string, path: FieldPath): FieldError[] {
  const problems = isDns1035Label(value);
  return problems.length === 0 ? [] : [field.invalid(path, value, problems.join(','))];
}
