import { findSchema, formatGroupVersion } from '#api';
import {
  type ApiError,
  type DeepReadonly,
  type GroupVersionKind,
  type KubernetesObject,
  type StructSchema,
  badRequest,
  field,
  goQuote,
  invalid,
} from '#machinery';

/** Groups that upstream serves with separate schemes, which do not contain the kinds of other groups. */
const separateGroups = new Set(['apiextensions.k8s.io', 'apiregistration.k8s.io']);

/** The schema of a kind that the endpoint does not serve. Undefined if upstream's scheme for the endpoint does not contain it. */
export function otherSchema(actual: GroupVersionKind, expected: GroupVersionKind): StructSchema | undefined {
  const isSeparate = separateGroups.has(actual.group) || separateGroups.has(expected.group);
  if (isSeparate && actual.group !== expected.group) return undefined;
  return findSchema(actual.group, actual.version, actual.kind);
}

/** Upstream's error for an object of another kind than the endpoint serves. */
export function otherKind(actual: GroupVersionKind, expected: GroupVersionKind): ApiError {
  if (hasSameInternalType(actual, expected)) {
    const [given, wanted] = [actual, expected].map(({ group, version }) => formatGroupVersion(group, version));
    return badRequest(`the API version in the data (${given}) does not match the expected API version (${wanted})`);
  }
  const from = `${actual.version}.${actual.kind}`;
  const to = `${internalPackage(expected)}.${expected.kind}`;
  return badRequest(
    `${actual.kind} in version ${goQuote(actual.version)} cannot be handled as a ${expected.kind}: converting (${from}) to (${to}): unknown conversion`,
  );
}

/** Whether upstream has one internal type for both. It has for all versions of a kind, and for both kinds of events. */
function hasSameInternalType(actual: GroupVersionKind, expected: GroupVersionKind): boolean {
  return actual.kind === expected.kind && internalPackage(actual) === internalPackage(expected);
}

function internalPackage({ group, kind }: GroupVersionKind): string {
  if (group === '' || (group === 'events.k8s.io' && kind === 'Event')) return 'core';
  return group.split('.')[0] ?? '';
}

/** Upstream's error for an object of another kind or version than the endpoint of a custom resource serves. */
export function otherCustom(object: DeepReadonly<KubernetesObject>, expected: GroupVersionKind): ApiError {
  const { apiVersion = '', kind = '', metadata } = object;
  const wanted = formatGroupVersion(expected.group, expected.version);
  if (apiVersion !== wanted) {
    return badRequest(
      `the API version in the data (${apiVersion}) does not match the expected API version (${wanted})`,
    );
  }
  const error = field.invalid('kind', kind, `must be ${expected.kind}`);
  return invalid({ group: expected.group, kind }, metadata?.name ?? '', [error]);
}
