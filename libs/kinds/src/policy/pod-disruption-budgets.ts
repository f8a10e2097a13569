import { type PodDisruptionBudget, resources } from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  isPathSegmentName,
  validateLabelSelector,
} from '#machinery';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { type ResourceStrategy } from '../strategy';
import { nonNegative, optionalOneOf } from '../validation/checks';
import { validateConditions } from '../validation/conditions';
import { atMostAll, validateIntOrPercent } from '../workloads/int-or-percent-validation';

const NOT_GIVEN = 'N/A';

export const podDisruptionBudgets: ResourceStrategy<PodDisruptionBudget> = {
  resource: resources.podDisruptionBudgets,
  validateCreate: validateBudget,
  validateUpdate: validateBudget,
  nameRule: (name) => isPathSegmentName(name),
  subresources: { status: { validateUpdate: validateBudgetStatus } },
  allowUnconditionalUpdate: false,
  table: tableOf(resources.podDisruptionBudgets, [
    nameColumn,
    {
      name: 'Min Available',
      about: 'The minimum number of pods that must be available.',
      cell: ({ spec }) => String(spec?.minAvailable ?? NOT_GIVEN),
    },
    {
      name: 'Max Unavailable',
      about: 'The maximum number of pods that may be unavailable.',
      cell: ({ spec }) => String(spec?.maxUnavailable ?? NOT_GIVEN),
    },
    {
      name: 'Allowed Disruptions',
      type: 'integer',
      about: 'Calculated number of pods that may be disrupted at this time.',
      cell: ({ status }) => status?.disruptionsAllowed ?? 0,
    },
    ageColumn,
  ]),
};

function validateBudget({ spec: own = {} }: DeepReadonly<PodDisruptionBudget>): FieldError[] {
  const spec = FieldPath.of('spec');
  const { minAvailable, maxUnavailable } = own;
  const errors: FieldError[] = [];
  if (minAvailable !== undefined && maxUnavailable !== undefined) {
    errors.push(field.invalid(spec, own, 'minAvailable and maxUnavailable cannot be both set'));
  }
  for (const name of ['minAvailable', 'maxUnavailable'] as const) {
    errors.push(...validateIntOrPercent(own[name], spec.child(name)), ...atMostAll(own[name], spec.child(name)));
  }
  const policies = ['AlwaysAllow', 'IfHealthyBudget'];
  return [
    ...errors,
    ...validateLabelSelector(own.selector, spec.child('selector')),
    ...optionalOneOf(own.unhealthyPodEvictionPolicy, policies, spec.child('unhealthyPodEvictionPolicy')),
  ];
}

function validateBudgetStatus({ status }: DeepReadonly<PodDisruptionBudget>): FieldError[] {
  const path = FieldPath.of('status');
  const counters = ['disruptionsAllowed', 'currentHealthy', 'desiredHealthy', 'expectedPods'] as const;
  return [
    ...validateConditions(status?.conditions, path.child('conditions')),
    ...counters.flatMap((name) => nonNegative(status?.[name], path.child(name))),
  ];
}
