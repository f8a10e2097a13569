import { type PersistentVolumeClaim } from '#api';
import {
  compareQuantities,
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  milliValue,
  parseQuantity,
} from '#machinery';
import { validateClaimSpec } from '../pods/claim-spec-validation';
import { immutable, oneOf, qualifiedName, sameValue, type Validation } from '../validation/checks';
import { goStruct } from '../validation/go-struct';
import { isNative } from '../validation/resources';
import { unifiedDiff } from '../validation/unified-diff';
import { fractionWarnings, volumeAnnotationWarnings } from '../common/warnings';

const spec = FieldPath.of('spec');

export const claimValidation: Validation<PersistentVolumeClaim> = {
  validateCreate: (claim) => validateClaimSpec(claim.spec, spec),
  validateUpdate: validateClaimUpdate,
  warningsOnCreate: claimWarnings,
  warningsOnUpdate: claimWarnings,
};

type Claim = DeepReadonly<PersistentVolumeClaim>;

/** A claim's spec is immutable, except that a bound claim may grow and the control plane sets its volume. */
function validateClaimUpdate(claim: Claim, old: Claim): FieldError[] {
  const own = claim.spec ?? {};
  const before = old.spec ?? {};
  const errors = validateClaimSpec(own, spec);
  const size = own.resources?.requests?.['storage'];
  const oldSize = before.resources?.requests?.['storage'];
  const isBound = old.status?.phase === 'Bound';
  const fixed: Record<string, unknown> = { ...own };
  if ((before.volumeName ?? '') === '') fixed['volumeName'] = before.volumeName;
  // A default class may be assigned to existing claims (KEP-3333).
  if (before.storageClassName === undefined) fixed['storageClassName'] = before.storageClassName;
  if (isBound && size !== undefined) {
    fixed['resources'] = { ...own.resources, requests: { ...own.resources?.requests, storage: oldSize } };
  }
  if (isBound) {
    fixed['volumeAttributesClassName'] = before.volumeAttributesClassName;
  }
  if (!sameValue(internal(fixed), internal(before))) {
    const diff = unifiedDiff(internal(before), internal(fixed));
    const text = `spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims\n${diff}`;
    errors.push(field.forbidden(spec, text));
  }
  if (
    oldSize !== undefined &&
    !isLess(old.status?.capacity?.['storage'] ?? '0', size ?? '0') &&
    isLess(size ?? '0', oldSize)
  ) {
    errors.push(
      field.forbidden(spec.child('resources', 'requests', 'storage'), 'field can not be less than status.capacity'),
    );
  }
  errors.push(...immutable(own.volumeMode, before.volumeMode, FieldPath.of('volumeMode')));
  const className = own.volumeAttributesClassName;
  if (!className && className !== before.volumeAttributesClassName && old.status?.currentVolumeAttributesClassName) {
    const text = `update to ${className === '' ? 'empty string' : 'nil'} is forbidden when status.currentVolumeAttributesClassName is not nil`;
    errors.push(field.forbidden(spec.child('volumeAttributesClassName'), text));
  }
  return errors;
}

function isLess(size: string, other: string): boolean {
  return compareQuantities(parseQuantity(size), parseQuantity(other)) < 0;
}

function internal(own: unknown): unknown {
  return goStruct(own, 'PersistentVolumeClaimSpec');
}

function claimWarnings({ metadata, spec: own }: Claim): string[] {
  const storage = (kind: 'requests' | 'limits'): string[] =>
    fractionWarnings(own?.resources?.[kind]?.['storage'], spec.child('resources', kind).key('storage'));
  return [
    ...volumeAnnotationWarnings(metadata, ['volume.beta.kubernetes.io/storage-class']),
    ...storage('requests'),
    ...storage('limits'),
  ];
}

const status = FieldPath.of('status');
const resizeStates = [
  'ControllerResizeInProgress',
  'ControllerResizeInfeasible',
  'NodeResizeInProgress',
  'NodeResizeInfeasible',
  'NodeResizePending',
];

export function validateClaimStatus({ status: own }: Claim): FieldError[] {
  const [states, allocated] = [status.child('allocatedResourceStatuses'), status.child('allocatedResources')];
  return [
    ...Object.entries(own?.capacity ?? {}).flatMap(([name, size]) =>
      validateSize(size, status.child('capacity').key(name)),
    ),
    ...Object.entries(own?.allocatedResourceStatuses ?? {}).flatMap(([name, state]) => [
      ...validateResourceKey(name, states),
      // Upstream shows the key.
      ...(resizeStates.includes(state) ? [] : [field.notSupported(states, name, resizeStates)]),
    ]),
    ...Object.entries(own?.allocatedResources ?? {}).flatMap(([name, size]) => {
      const errors = validateResourceKey(name, allocated);
      return errors.length > 0 ? errors : validateSize(size, allocated.key(name));
    }),
  ];
}

function validateResourceKey(name: string, path: FieldPath): FieldError[] {
  const errors = qualifiedName(name, path);
  return errors.length === 0 && isNative(name) ? oneOf(name, ['storage'], path) : errors;
}

function validateSize(size: string, path: FieldPath): FieldError[] {
  const bytes = milliValue(parseQuantity(size)) / 1000n;
  return isLess(size, '0') ? [field.invalid(path, bytes, 'must be a valid resource quantity')] : [];
}
