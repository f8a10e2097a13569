import {
  type DeviceClaim,
  type DeviceConstraint,
  type DeviceRequest,
  type DeviceSubRequest,
  type DeviceToleration,
  type ExactDeviceRequest,
  type ResourceClaimTemplate,
  type ResourceResourceClaim,
} from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath, isValidLabelValue, validateLabelName } from '#machinery';
import {
  dnsLabel,
  dnsSubdomain,
  immutable,
  invalids,
  isUnset,
  type List,
  oneOf,
  optionalOneOf,
  requiredOneOf,
  sameValue,
  type Validation,
} from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import {
  limited,
  limitedSet,
  MAXIMUM_LIST,
  taintEffects,
  validateConfiguration,
  validateFullyQualified,
  validateSelectors,
} from './device-checks';

const spec = FieldPath.of('spec');
const MAXIMUM_ALTERNATIVES = 8;

export const resourceClaimValidation: Validation<ResourceResourceClaim> = {
  validateCreate: (claim) => validateDevices(claim.spec?.devices, spec.child('devices')),
  validateUpdate: (claim, old) => immutable(claim.spec, old.spec, spec),
};

export const resourceClaimTemplateValidation: Validation<ResourceClaimTemplate> = {
  validateCreate: (template) => validateDevices(template.spec.spec.devices, spec.child('spec', 'devices')),
  validateUpdate: (template, old) =>
    sameValue(template.spec, old.spec)
      ? []
      : [field.invalid(spec, goStruct(template.spec, 'ResourceClaimTemplateSpec'), 'field is immutable')],
};

/** Names of requests, each with the names of its alternatives. */
export type RequestNames = ReadonlyMap<string, ReadonlySet<string>>;

export function requestNamesOf(devices: DeepReadonly<DeviceClaim> | undefined): RequestNames {
  return new Map(
    devices?.requests?.map(({ name, firstAvailable }) => [name, new Set(firstAvailable?.map((one) => one.name))]),
  );
}

function validateDevices(devices: DeepReadonly<DeviceClaim> | undefined, path: FieldPath): FieldError[] {
  const { requests, constraints, config } = devices ?? {};
  const names = requestNamesOf(devices);
  return [
    ...limitedSet(requests, MAXIMUM_LIST, path.child('requests'), ({ name }) => name, validateRequest),
    ...limited(constraints, MAXIMUM_LIST, path.child('constraints'), (constraint, place) =>
      validateConstraint(constraint, names, place),
    ),
    ...limited(config, MAXIMUM_LIST, path.child('config'), (configuration, place) => [
      ...validateNamedRequests(configuration.requests, names, place.child('requests')),
      ...validateConfiguration(configuration, place),
    ]),
  ];
}

function validateConstraint(
  constraint: DeepReadonly<DeviceConstraint>,
  names: RequestNames,
  path: FieldPath,
): FieldError[] {
  const { requests, matchAttribute, distinctAttribute } = constraint;
  const errors = validateNamedRequests(requests, names, path.child('requests'));
  if ((matchAttribute === undefined) === (distinctAttribute === undefined)) {
    // Upstream uses this text both if none and if several are set.
    const text = 'exactly one of "matchAttribute" or "distinctAttribute" is required, but multiple fields are set';
    return [...errors, field.required(path, text)];
  }
  for (const [name, value] of Object.entries({ matchAttribute, distinctAttribute })) {
    if (value !== undefined) errors.push(...validateFullyQualified(value, path.child(name)));
  }
  return errors;
}

export function validateNamedRequests(references: List<string>, names: RequestNames, path: FieldPath): FieldError[] {
  return limitedSet(
    references,
    MAXIMUM_LIST,
    path,
    (name) => name,
    (name, place) => validateRequestName(name, names, place),
  );
}

/** Validates a reference to a request, or to an alternative as `request/alternative`. */
export function validateRequestName(reference: string, names: RequestNames, path: FieldPath): FieldError[] {
  const text = "must be the name of a request in the claim or the name of a request and a subrequest separated by '/'";
  const [request = '', alternative, ...more] = reference.split('/');
  if (more.length > 0) return [field.invalid(path, reference, text)];
  const errors = reference.split('/').flatMap((part) => dnsLabel(part, path));
  const alternatives = names.get(request);
  const isKnown = alternatives !== undefined && (alternative === undefined || alternatives.has(alternative));
  return isKnown ? errors : [...errors, field.invalid(path, reference, text)];
}

function validateRequest(
  { name, exactly, firstAvailable }: DeepReadonly<DeviceRequest>,
  path: FieldPath,
): FieldError[] {
  const errors = validateName(name, path.child('name'));
  if (exactly === undefined && isUnset(firstAvailable)) {
    return [...errors, field.required(path, 'exactly one of `exactly` or `firstAvailable` is required')];
  }
  if (exactly !== undefined && !isUnset(firstAvailable)) {
    const text = 'exactly one of `exactly` or `firstAvailable` is required, but multiple fields are set';
    return [...errors, field.invalid(path, undefined, text)];
  }
  if (exactly !== undefined) return [...errors, ...validateExact(exactly, path.child('exactly'))];
  return [
    ...errors,
    ...limitedSet(
      firstAvailable,
      MAXIMUM_ALTERNATIVES,
      path.child('firstAvailable'),
      (alternative) => alternative.name,
      (alternative, place) => [
        ...validateName(alternative.name, place.child('name')),
        ...validateExact(alternative, place),
      ],
    ),
  ];
}

function validateName(name: string, path: FieldPath): FieldError[] {
  return isUnset(name) ? [field.required(path)] : dnsLabel(name, path);
}

/** Validates a device request or one of its alternatives. */
function validateExact(request: DeepReadonly<ExactDeviceRequest | DeviceSubRequest>, path: FieldPath): FieldError[] {
  const { deviceClassName, allocationMode, count = 0 } = request;
  const errors = isUnset(deviceClassName)
    ? [field.required(path.child('deviceClassName'))]
    : dnsSubdomain(deviceClassName, path.child('deviceClassName'));
  errors.push(...validateSelectors(request.selectors, path.child('selectors')));
  errors.push(...optionalOneOf(allocationMode, ['All', 'ExactCount'], path.child('allocationMode')));
  if (allocationMode === 'ExactCount' && count <= 0) {
    errors.push(field.invalid(path.child('count'), count, 'must be greater than zero'));
  }
  if (allocationMode === 'All' && count !== 0) {
    const text = "must not be specified when allocationMode is 'All'";
    errors.push(field.invalid(path.child('count'), count, text));
  }
  return [...errors, ...limited(request.tolerations, 16, path.child('tolerations'), validateToleration)];
}

function validateToleration(
  { key = '', operator, value = '', effect = '' }: DeepReadonly<DeviceToleration>,
  path: FieldPath,
): FieldError[] {
  const valueProblems =
    operator !== 'Exists' ? isValidLabelValue(value) : value === '' ? [] : ['must be empty for operator `Exists`'];
  return [
    ...(key === '' ? [] : validateLabelName(key, path.child('key'))),
    ...requiredOneOf(operator, ['Equal', 'Exists'], path.child('operator')),
    ...invalids(valueProblems, path.child('value'), value),
    ...(effect === '' ? [] : oneOf(effect, taintEffects, path.child('effect'))),
  ];
}
