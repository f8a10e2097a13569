import { type CustomResourceDefinition, type CustomResourceDefinitionVersion, type ResourceDefinition } from '#api';
import { type Conversion, type FieldSelectorGetter, type ResourceStrategy } from '#kinds';
import { SchemaValidator, ValidationRules } from '#kinds/rules';
import {
  type DeepReadonly,
  type FieldError,
  forbidden,
  formatFieldError,
  goQuote,
  type JsonValue,
  jsonEquals,
  type KubernetesObject,
  requestEntityTooLarge,
  withValidationBudget,
} from '#machinery';
import { standardFinalizers } from '../../storage/registry/object-meta-validation';
import { applyDefaults, maximumDefaultBytes } from './defaults';
import { isTerminating } from './crd-status';
import { printerTable } from './printer-columns';
import { validateScaleSpec, validateScaleStatus, valueAt } from './scale-paths';
import { structureValidator } from './structure';

export { VersionConversion } from './version-conversion';

type Custom = KubernetesObject & { status?: unknown };

export interface CustomKind {
  readonly custom: DeepReadonly<CustomResourceDefinition>;
  readonly version: DeepReadonly<CustomResourceDefinitionVersion>;
  readonly resource: ResourceDefinition;
  readonly conversion: Conversion<KubernetesObject>;
}

/** The behaviour of a custom resource in one version, as its CustomResourceDefinition describes it. */
export function customStrategy({ custom, version, resource, conversion }: CustomKind): ResourceStrategy {
  const own = version.schema?.openAPIV3Schema;
  const { status: hasStatus, scale } = version.subresources ?? {};
  const whole = new SchemaValidator(own ?? {});
  const statusSchema = own?.properties?.status;
  const statusOnly = statusSchema === undefined ? undefined : new SchemaValidator(statusSchema, 'status');
  const groupResource = { group: resource.group, resource: resource.plural };

  const validateStructure = structureValidator(own);
  const rules = new ValidationRules(own);
  const withRules = (errors: readonly FieldError[], value: JsonValue, old: unknown): FieldError[] => [
    ...errors,
    ...rules.validate(value, old as JsonValue | undefined, errors),
  ];
  const validate = (object: DeepReadonly<Custom>, old?: DeepReadonly<Custom>): FieldError[] => {
    const value = object as unknown as JsonValue;
    const before = old as JsonValue | undefined;
    const errors = [
      ...whole.validate(value, before),
      ...newErrors(value, before, (one) => [
        ...validateScaleSpec(one, scale),
        ...validateScaleStatus(one, scale),
        ...validateStructure(one),
      ]),
    ];
    return withRules(errors, value, old);
  };
  const validateStatus = (object: DeepReadonly<Custom>, old: DeepReadonly<Custom>): FieldError[] => {
    const value = object as unknown as JsonValue;
    const status = object.status as JsonValue | undefined;
    const errors = [
      ...(status === undefined ? [] : (statusOnly?.validate(status, old.status as JsonValue | undefined) ?? [])),
      ...newErrors(value, old as unknown as JsonValue, (one) => [
        ...validateScaleStatus(one, scale),
        ...validateStructure(one),
      ]),
    ];
    return withRules(errors, value, old);
  };
  return {
    resource,
    setDefaults(object) {
      if (applyDefaults(object as unknown as JsonValue, own)) return;
      throw requestEntityTooLarge(`the defaults of the schema add more than ${maximumDefaultBytes} bytes`);
    },
    prepareForCreate(object) {
      if (!isTerminating(custom)) return;
      const cause = 'create not allowed while custom resource definition is terminating';
      throw forbidden(groupResource, object.metadata?.name ?? '', cause);
    },
    validateCreate: (object) => validate(object),
    validateUpdate: validate,
    warningsOnCreate: (object) => finalizerWarnings(object, undefined),
    warningsOnUpdate: (object, old) => finalizerWarnings(object, old),
    subresources: {
      status: { prepareForUpdate: keepAllMetadata, validateUpdate: validateStatus },
      scale: { validateUpdate: validate },
    },
    fieldSelectors: selectorsOf(version),
    table: printerTable(version.additionalPrinterColumns),
    generation: (object, old) =>
      !jsonEquals(desired(object, hasStatus !== undefined), desired(old, hasStatus !== undefined)),
    resetFields: hasStatus === undefined ? {} : { '': ['status'], status: ['metadata', 'spec'] },
    allowUnconditionalUpdate: false,
    ...(own === undefined ? {} : { openApiSchema: own }),
    ...(version.deprecated === true ? { deprecation: deprecationOf(version, resource) } : {}),
    ...(scale === undefined ? {} : { scale }),
    conversion,
  };
}

/** The validation errors that the update introduces. */
function newErrors(
  value: JsonValue,
  old: JsonValue | undefined,
  check: (one: JsonValue) => FieldError[],
): FieldError[] {
  const errors = check(value);
  if (errors.length === 0 || old === undefined) return errors;
  const known = new Set(withValidationBudget(() => check(old)).map(formatFieldError));
  return errors.filter((error) => !known.has(formatFieldError(error)));
}

function deprecationOf(
  { deprecationWarning }: DeepReadonly<CustomResourceDefinitionVersion>,
  { group, version, kind }: ResourceDefinition,
): string {
  return deprecationWarning ?? `${group}/${version} ${kind} is deprecated`;
}

/** What `metadata.generation` counts: with the subresource `status`, everything but the status. */
function desired(object: DeepReadonly<KubernetesObject>, withoutStatus: boolean): object {
  const { metadata: _metadata, status, ...rest } = object as Record<string, unknown>;
  return withoutStatus ? rest : { ...rest, status };
}

/** A status update changes no metadata except the managers of fields. */
function keepAllMetadata(object: KubernetesObject, old: DeepReadonly<KubernetesObject>): void {
  const { managedFields, resourceVersion } = object.metadata ?? {};
  const meta = (object.metadata ??= {}) as Record<string, unknown>;
  for (const key of Object.keys(meta)) Reflect.deleteProperty(meta, key);
  Object.assign(meta, old.metadata, { managedFields, resourceVersion });
}

function selectorsOf({
  selectableFields = [],
}: DeepReadonly<CustomResourceDefinitionVersion>): Readonly<Record<string, FieldSelectorGetter<KubernetesObject>>> {
  return Object.fromEntries(
    selectableFields.map(({ jsonPath }) => [
      jsonPath.slice(1),
      (object) => {
        const value = valueAt(object, jsonPath);
        return typeof value === 'object' ? '' : String(value ?? '');
      },
    ]),
  );
}

/** Warns of new finalizers without a domain, which may collide with other controllers' finalizers. */
function finalizerWarnings(
  { metadata }: DeepReadonly<KubernetesObject>,
  old: DeepReadonly<KubernetesObject> | undefined,
): readonly string[] {
  const known = new Set(old?.metadata?.finalizers);
  return [...new Set(metadata?.finalizers)]
    .filter((name) => !known.has(name) && !name.includes('/') && !standardFinalizers.has(name))
    .sort()
    .map(
      (name) =>
        `metadata.finalizers: ${goQuote(name)}: prefer a domain-qualified finalizer name to avoid accidental conflicts with other finalizer writers`,
    );
}
