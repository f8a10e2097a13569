import { type CelType, listOf, mapOf, parseType, structOf, types } from '#cel';

function struct(name: string, fields: Readonly<Record<string, CelType>>): CelType {
  return structOf(`kubernetes.${name}`, new Map(Object.entries(fields)));
}

const { bool, dyn, int, string, timestamp } = types;
const strings = listOf(string);
const labels = mapOf(string, string);
const kind = struct('GroupVersionKind', { group: string, version: string, kind: string });
const resource = struct('GroupVersionResource', { group: string, version: string, resource: string });

/** The variable `request`: an AdmissionReview's request without its objects. */
const request = struct('AdmissionRequest', {
  kind,
  resource,
  subResource: string,
  requestKind: kind,
  requestResource: resource,
  requestSubResource: string,
  name: string,
  namespace: string,
  operation: string,
  userInfo: struct('UserInfo', { username: string, uid: string, groups: strings, extra: mapOf(string, strings) }),
  dryRun: bool,
  options: dyn,
});

/** The variable `namespaceObject`, of which expressions see only these fields. */
const namespaceObject = struct('Namespace', {
  metadata: struct('NamespaceMetadata', {
    name: string,
    generateName: string,
    namespace: string,
    labels,
    annotations: labels,
    UID: string,
    creationTimestamp: timestamp,
    deletionGracePeriodSeconds: int,
    deletionTimestamp: timestamp,
    generation: int,
    resourceVersion: string,
    finalizers: strings,
  }),
  spec: struct('NamespaceSpec', { finalizers: strings }),
  status: struct('NamespaceStatus', {
    conditions: listOf(
      struct('NamespaceCondition', {
        status: string,
        type: string,
        lastTransitionTime: timestamp,
        message: string,
        reason: string,
      }),
    ),
    phase: string,
  }),
});

export interface ExpressionScope {
  readonly hasParams: boolean;
  readonly hasAuthorizer: boolean;
  /** The types of the policy's own variables. Undefined if it has none. */
  readonly variables?: ReadonlyMap<string, CelType>;
  /** The types of `object` and `params`, if they are known. */
  readonly object?: CelType;
  readonly params?: CelType;
}

export function variableTypes({
  hasParams,
  hasAuthorizer,
  variables,
  object = dyn,
  params = dyn,
}: ExpressionScope): ReadonlyMap<string, CelType> {
  return new Map([
    ['object', object],
    ['oldObject', object],
    ['request', request],
    ['namespaceObject', namespaceObject],
    ...(hasParams ? [['params', params] as const] : []),
    ...(hasAuthorizer
      ? [
          ['authorizer', parseType('kubernetes.authorization.Authorizer')] as const,
          ['authorizer.requestResource', parseType('kubernetes.authorization.ResourceCheck')] as const,
        ]
      : []),
    ...(variables === undefined ? [] : [['variables', structOf('kubernetes.variables', variables)] as const]),
  ]);
}

/** The changes that expressions of mutating policies create. */
export const patchType = structOf(
  'JSONPatch',
  new Map([
    ['op', string],
    ['path', string],
    ['from', string],
    ['value', dyn],
  ]),
);
/** May have any fields. */
export const objectType = parseType('Object');
