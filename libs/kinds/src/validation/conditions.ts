import { type Condition } from '#api';
import { type DeepReadonly, field, type FieldError, type FieldPath, validateLabelName } from '#machinery';
import { atMostBytes, each, type List, oneOf, required, unique } from './checks';

const reasonFormat = '[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?';
const reasonPattern = new RegExp(`^${reasonFormat}$`);
const reasonText =
  "a condition reason must start with alphabetic character, optionally followed by a string of alphanumeric characters or '_,:', " +
  `and must end with an alphanumeric character or '_' (e.g. 'my_name',  or 'MY_NAME',  or 'MyName',  or 'ReasonA,ReasonB',  or 'ReasonA:ReasonB', regex used for validation is '${reasonFormat}')`;

/** Validates a list of `metav1.Condition`. */
export function validateConditions(conditions: List<DeepReadonly<Condition>>, path: FieldPath): FieldError[] {
  const isNew = unique();
  return each(
    conditions,
    path,
    ({ type, status, observedGeneration = 0, lastTransitionTime, reason, message }, place) => [
      ...isNew(type, place.child('type')),
      ...validateLabelName(type, place.child('type')),
      ...oneOf(status, ['False', 'True', 'Unknown'], place.child('status')),
      ...(observedGeneration < 0
        ? [
            field.invalid(
              place.child('observedGeneration'),
              observedGeneration,
              'must be greater than or equal to zero',
            ),
          ]
        : []),
      ...required(lastTransitionTime, place.child('lastTransitionTime')),
      ...required(reason, place.child('reason')),
      ...(reason === '' || reasonPattern.test(reason)
        ? []
        : [field.invalid(place.child('reason'), reason, reasonText)]),
      ...atMostBytes(reason, 1024, place.child('reason')),
      ...atMostBytes(message, 32 * 1024, place.child('message')),
    ],
  );
}
