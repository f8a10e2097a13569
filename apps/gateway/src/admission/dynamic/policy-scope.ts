import {
  type MatchCondition,
  type MatchResources,
  type ParamKind,
  type ParamRef,
  parseGroupVersion,
  resources,
  type Variable,
} from '#api';
import { compileExpression } from '#cel';
import { toCelValue } from '#kinds/rules';
import { type DeepReadonly, type JsonValue, type KubernetesObject, labelSelectorMatcher } from '#machinery';
import { type ResourceTable } from '../../core/resources/resource-table';
import { type Authorizer } from '../../auth/authz/attributes';
import { type AdmissionRequest } from '../admission';
import { reviewRequest } from './admission-review';
import { authorizerVariables } from './authorizer-variables';
import { conditionsHold } from './match-conditions';
import { matchRequest, type NamespaceLabels } from './match-resources';

export interface PolicyDependencies {
  readonly table: ResourceTable;
  readonly labelsOf: NamespaceLabels;
  readonly authorizer: Authorizer;
}

/** The values of the variables in an expression. */
export type Scope = Readonly<Record<string, unknown>>;

/** What validating and mutating policies have in common. */
export interface PolicySpec {
  readonly failurePolicy?: string;
  readonly matchConditions?: readonly DeepReadonly<MatchCondition>[];
  readonly matchConstraints?: DeepReadonly<MatchResources>;
  readonly paramKind?: DeepReadonly<ParamKind>;
  readonly variables?: readonly DeepReadonly<Variable>[];
}

export interface BindingSpec {
  readonly matchResources?: DeepReadonly<MatchResources>;
  readonly paramRef?: DeepReadonly<ParamRef>;
}

/** Thrown if a binding refers to parameters that do not exist, and says that this denies the request. */
export class MissingParams extends Error {
  override readonly name = 'MissingParams';
  override readonly message = 'no params found for policy binding with `Deny` parameterNotFoundAction';
}

const anything = [{ apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: ['*', '*/*'] }];

/**
 * The scopes in which a policy is evaluated for a request: one for each object with parameters, none if the request does not match.
 * @throws MissingParams
 */
export async function scopesFor(
  { matchConstraints = {}, paramKind, variables = [] }: PolicySpec,
  { matchResources, paramRef }: BindingSpec,
  request: AdmissionRequest,
  { table, labelsOf, authorizer }: PolicyDependencies,
): Promise<readonly Scope[]> {
  const { resourceRules = [], excludeResourceRules: excludedRules = [] } = matchConstraints;
  const version = matchRequest({ ...matchConstraints, rules: resourceRules, excludedRules }, request, labelsOf);
  const own = { ...matchResources, rules: matchResources?.resourceRules ?? anything };
  if (version === undefined || matchRequest(own, request, labelsOf) === undefined) return [];
  const found = paramKind === undefined ? [undefined] : await findParams(paramKind, paramRef, request, table);
  if (found.length === 0 && paramRef?.parameterNotFoundAction !== 'Allow') throw new MissingParams();
  const review = await reviewRequest(request, version, '');
  const { object, oldObject } = review as unknown as { object: JsonValue; oldObject: JsonValue };
  const namespaces = table.require(resources.namespaces);
  const namespace = namespaces.cache.get(namespaces.key('', request.namespace))?.object;
  return found.map((params) =>
    withVariables(variables, {
      object: toCelValue(object, undefined),
      oldObject: toCelValue(oldObject, undefined),
      request: toCelValue(review as unknown as JsonValue, undefined),
      namespaceObject: toCelValue((namespace ?? null) as unknown as JsonValue, undefined),
      params: toCelValue((params ?? null) as unknown as JsonValue, undefined),
      ...authorizerVariables(authorizer, request),
    }),
  );
}

/** Variables are evaluated on first use, since a policy may guard them with a condition. */
function withVariables(variables: readonly DeepReadonly<Variable>[], base: Scope): Scope {
  const values: Record<string, unknown> = {};
  const scope = { ...base, variables: values };
  for (const { name, expression } of variables) {
    let result: { readonly value: unknown } | undefined;
    const get = (): unknown =>
      (result ??= { value: compileExpression(expression, Object.keys(scope)).evaluate(scope) }).value;
    Object.defineProperty(values, name, { enumerable: true, get });
  }
  return scope;
}

/** Whether the conditions of a policy hold. @throws ExpressionError */
export function isConcerned({ matchConditions = [] }: PolicySpec, scope: Scope): boolean {
  return matchConditions.length === 0 || conditionsHold(matchConditions, scope);
}

/** The objects that a binding refers to. */
async function findParams(
  { apiVersion = '', kind }: DeepReadonly<ParamKind>,
  { name = '', namespace = '', selector }: DeepReadonly<ParamRef> = {},
  request: AdmissionRequest,
  table: ResourceTable,
): Promise<readonly DeepReadonly<KubernetesObject>[]> {
  const { group, version } = parseGroupVersion(apiVersion);
  const resource = table.all.find(
    ({ definition }) => definition.group === group && definition.version === version && definition.kind === kind,
  );
  if (resource === undefined) return [];
  const place = namespace === '' ? request.namespace : namespace;
  if (name !== '') {
    const found = resource.cache.get(resource.key(place, name));
    return found === undefined ? [] : [(await resource.read(found)).object];
  }
  const matcher = labelSelectorMatcher(selector ?? {});
  const found = [...resource.cache.range(resource.keyPrefix(place))].filter(({ object }) =>
    matcher.matches(object.metadata?.labels ?? {}),
  );
  await resource.prepare(found);
  return found.map((stored) => resource.serve(stored).object);
}
