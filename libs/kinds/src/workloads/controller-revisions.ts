import { type ControllerRevision, parseGroupVersion, resources } from '#api';
import { controllerOf, type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { NONE } from '../common/text';
import { type ResourceStrategy } from '../strategy';
import { immutable, nonNegative } from '../validation/checks';

const data = FieldPath.of('data');

export const controllerRevisions: ResourceStrategy<ControllerRevision> = {
  resource: resources.controllerRevisions,
  validateCreate: validateRevision,
  validateUpdate: (object, old) => [...validateRevision(object), ...immutable(object.data, old.data, data)],
  table: tableOf(resources.controllerRevisions, [
    nameColumn,
    {
      name: 'Controller',
      about: 'Controller of the object',
      cell: (revision) => {
        const owner = controllerOf(revision);
        if (owner === undefined) return NONE;
        const { group } = parseGroupVersion(owner.apiVersion);
        return `${owner.kind.toLowerCase()}${group === '' ? '' : `.${group}`}/${owner.name}`;
      },
    },
    { name: 'Revision', about: '.revision', cell: ({ revision }) => revision },
    ageColumn,
  ]),
};

/** Requires the data to be an object; its contents belong to the owner. */
function validateRevision(object: DeepReadonly<ControllerRevision>): FieldError[] {
  const value: unknown = object.data;
  const isMissing = value === undefined || value === null;
  return [
    ...nonNegative(object.revision, FieldPath.of('revision')),
    ...(isMissing ? [field.required(data, 'data is mandatory')] : []),
    ...(!isMissing && (typeof value !== 'object' || Array.isArray(value))
      ? [field.required(data, 'data must be a valid JSON object')]
      : []),
  ];
}
