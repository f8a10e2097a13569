import { type DeviceClass } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { sameValue, type Validation } from '../validation/checks';
import { isExtended } from '../validation/resources';
import { limited, MAXIMUM_LIST, validateConfiguration, validateSelectors } from './device-checks';

const spec = FieldPath.of('spec');

export const deviceClassValidation: Validation<DeviceClass> = {
  validateCreate: (created) => validateClass(created),
  validateUpdate: validateClass,
};

function validateClass({ spec: own }: DeepReadonly<DeviceClass>, old?: DeepReadonly<DeviceClass>): FieldError[] {
  const name = own.extendedResourceName;
  const isStored = old !== undefined && sameValue(own.selectors, old.spec.selectors);
  return [
    ...validateSelectors(own.selectors, spec.child('selectors'), isStored),
    ...limited(own.config, MAXIMUM_LIST, spec.child('config'), validateConfiguration),
    ...(name === undefined || isExtended(name)
      ? []
      : [field.invalid(spec.child('extendedResourceName'), name, 'must be a valid extended resource name')]),
  ];
}
