import { type APIService } from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  isDns1035Label,
  isPathSegmentName,
  isValidPortNumber,
} from '#machinery';
import { dnsSubdomain, invalids, isUnset, oneOf, required, type Validation } from '../validation/checks';

const spec = FieldPath.of('spec');

export const apiServiceValidation: Validation<APIService> = {
  validateCreate: validateApiService,
  validateUpdate: validateApiService,
};

function validateApiService({ metadata, spec: own }: DeepReadonly<APIService>): FieldError[] {
  const { group = '', version = '', groupPriorityMinimum = 0, versionPriority = 0, service, caBundle = '' } = own ?? {};
  const errors: FieldError[] = [];
  const name = metadata?.name ?? '';
  const wanted = `${version}.${group}`;
  // The registry reports names that are invalid for other reasons.
  if (name !== wanted && isPathSegmentName(name).length === 0) {
    errors.push(field.invalid('metadata.name', name, `must be \`spec.version+"."+spec.group\`: "${wanted}"`));
  }
  if (group !== '') errors.push(...dnsSubdomain(group, spec.child('group')));
  else if (version !== 'v1') {
    errors.push(field.required(spec.child('group'), 'only v1 may have an empty group and it better be legacy kube'));
  }
  errors.push(...invalids(isDns1035Label(version), spec.child('version'), version));
  if (groupPriorityMinimum <= 0 || groupPriorityMinimum > 20_000) {
    const text = 'must be positive and less than 20000';
    errors.push(field.invalid(spec.child('groupPriorityMinimum'), groupPriorityMinimum, text));
  }
  if (versionPriority <= 0 || versionPriority > 1000) {
    const text = 'must be positive and less than 1000';
    errors.push(field.invalid(spec.child('versionPriority'), versionPriority, text));
  }
  const { insecureSkipTLSVerify = false } = own ?? {};
  const insecure = (text: string): FieldError =>
    field.invalid(spec.child('insecureSkipTLSVerify'), insecureSkipTLSVerify, text);
  if (service === undefined) {
    if (!isUnset(caBundle)) {
      const size = `${Buffer.from(caBundle, 'base64').length} bytes`;
      errors.push(field.invalid(spec.child('caBundle'), size, 'local APIServices may not have a caBundle'));
    }
    if (insecureSkipTLSVerify) errors.push(insecure('local APIServices may not have insecureSkipTLSVerify'));
    return errors;
  }
  const place = spec.child('service');
  const { port = 0 } = service;
  const portErrors = isValidPortNumber(port);
  errors.push(...required(service.namespace, place.child('namespace')), ...required(service.name, place.child('name')));
  if (portErrors.length > 0) {
    errors.push(field.invalid(place.child('port'), port, `port is not valid: ${portErrors.join(', ')}`));
  }
  if (insecureSkipTLSVerify && !isUnset(caBundle)) errors.push(insecure('may not be true if caBundle is present'));
  return errors;
}

export function validateApiServiceStatus({ status }: DeepReadonly<APIService>): FieldError[] {
  const place = FieldPath.of('status').child('conditions');
  return (status?.conditions ?? []).flatMap((condition, index) =>
    oneOf(condition.status, ['True', 'False', 'Unknown'], place.index(index).child('status')),
  );
}
