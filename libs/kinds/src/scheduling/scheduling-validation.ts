import { type Lease, type PriorityClass, type RuntimeClass } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath, validateLabels } from '#machinery';
import { validateTolerations } from '../pods/scheduling-validation';
import { dnsLabel, each, immutable, nonNegative, optionalOneOf, unique, type Validation } from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import { resourceRequirements } from '../validation/resources';
import { nodeLabelWarnings } from '../common/warnings';

const MAXIMUM_USER_PRIORITY = 1_000_000_000;
/** Built-in classes, whose values are above the maximum for users. */
const systemClasses: Readonly<Record<string, number>> = {
  'system-cluster-critical': 2_000_000_000,
  'system-node-critical': 2_000_001_000,
};

export const priorityClassValidation: Validation<PriorityClass> = {
  validateCreate: validatePriorityClass,
  validateUpdate: (object, old) => [
    ...(object.value === old.value ? [] : [field.forbidden('value', 'may not be changed in an update.')]),
    ...immutable(object.preemptionPolicy, old.preemptionPolicy, FieldPath.of('preemptionPolicy')),
  ],
};

function validatePriorityClass({ metadata, value, preemptionPolicy }: DeepReadonly<PriorityClass>): FieldError[] {
  const name = metadata?.name ?? '';
  const errors: FieldError[] = [];
  if (name.startsWith('system-')) {
    const known = systemClasses[name];
    if (known !== value) {
      const cause =
        known === undefined
          ? `${name} is not a known system priority class`
          : `value of ${name} PriorityClass must be ${known}`;
      const text = `priority class names with 'system-' prefix are reserved for system use only. error: ${cause}`;
      errors.push(field.forbidden('metadata.name', text));
    }
  } else if ((value ?? 0) > MAXIMUM_USER_PRIORITY) {
    const text = `maximum allowed value of a user defined priority is ${MAXIMUM_USER_PRIORITY}`;
    errors.push(field.forbidden('value', text));
  }
  const policies = ['PreemptLowerPriority', 'Never'];
  const path = FieldPath.of('preemptionPolicy');
  if (preemptionPolicy === '') return [...errors, field.required(path)];
  return [...errors, ...optionalOneOf(preemptionPolicy, policies, path)];
}

const handler = FieldPath.of('handler');
const scheduling = FieldPath.of('scheduling');

export const runtimeClassValidation: Validation<RuntimeClass> = {
  validateCreate: validateRuntimeClass,
  validateUpdate: (object, old) => [
    ...validateRuntimeClass(object),
    ...immutable(object.handler, old.handler, handler),
  ],
  warningsOnCreate: runtimeClassWarnings,
  warningsOnUpdate: runtimeClassWarnings,
};

function runtimeClassWarnings(object: DeepReadonly<RuntimeClass>): string[] {
  const selector = scheduling.child('nodeSelector');
  return Object.keys(object.scheduling?.nodeSelector ?? {}).flatMap((key) => nodeLabelWarnings(key, selector));
}

function validateRuntimeClass(object: DeepReadonly<RuntimeClass>): FieldError[] {
  const errors = object.handler === '' ? [field.required(handler)] : dnsLabel(object.handler, handler);
  if (object.overhead?.podFixed !== undefined) {
    errors.push(...resourceRequirements({ limits: object.overhead.podFixed }, FieldPath.of('overhead')));
  }
  const isNew = unique();
  return [
    ...errors,
    ...validateLabels(object.scheduling?.nodeSelector, scheduling.child('nodeSelector')),
    ...each(object.scheduling?.tolerations, scheduling.child('tolerations'), (toleration, path) => {
      const identity = goStruct({ ...toleration, tolerationSeconds: undefined }, 'Toleration');
      return isNew(JSON.stringify(identity), path, goStruct(toleration, 'Toleration'));
    }),
    ...validateTolerations(object.scheduling?.tolerations, scheduling.child('tolerations')),
  ];
}

const spec = FieldPath.of('spec');

export const leaseValidation: Validation<Lease> = { validateCreate: validateLease, validateUpdate: validateLease };

function validateLease({ spec: own }: DeepReadonly<Lease>): FieldError[] {
  const errors: FieldError[] = [];
  const { leaseDurationSeconds: seconds, leaseTransitions } = own ?? {};
  if (seconds !== undefined && seconds <= 0) {
    errors.push(field.invalid(spec.child('leaseDurationSeconds'), seconds, 'must be greater than 0'));
  }
  return [...errors, ...nonNegative(leaseTransitions, spec.child('leaseTransitions'))];
}
