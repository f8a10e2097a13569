import { type ExpressionWarning, parseGroupVersion, type ValidatingAdmissionPolicy } from '#api';
import { expressionProblem, policyVariableTypes } from '#kinds/rules';
import { type DeepReadonly } from '#machinery';
import { type ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';
import { objectTypeOf } from './object-types';

type Policy = DeepReadonly<ValidatingAdmissionPolicy>;

const maximumTypes = 10;

/**
 * Checks the expressions of a policy against the types of the objects that it matches. Upstream accepts a policy whatever the result, and
 * shows it in the status.
 */
export function typeCheck({ spec = {} }: Policy, table: ResourceTable): ExpressionWarning[] {
  const matched = matchedResources(spec, table);
  const params = spec.paramKind === undefined ? undefined : paramsOf(spec.paramKind, table);
  const scopes = matched.map((resource) => {
    const { group, version, kind } = resource.definition;
    const base = {
      hasParams: spec.paramKind !== undefined,
      hasAuthorizer: true,
      object: objectTypeOf(resource),
      ...(params && { params: objectTypeOf(params) }),
    };
    return { name: `${group}/${version}, Kind=${kind}`, scope: policyVariableTypes(spec.variables, base) };
  });
  return (spec.validations ?? []).flatMap(({ expression, messageExpression = '' }, index) =>
    Object.entries({ expression, messageExpression }).flatMap(([field, source]) => {
      const problems = scopes.flatMap(({ name, scope }) => {
        const problem = source === '' ? undefined : expressionProblem(source, scope);
        return problem === undefined ? [] : [`${name}: ${problem}\n`];
      });
      return problems.length === 0
        ? []
        : [{ fieldRef: `spec.validations[${index}].${field}`, warning: problems.join('\n') }];
    }),
  );
}

/** The resources that the rules name, without wildcards, in the order of their groups, versions and kinds. */
function matchedResources(
  { matchConstraints }: NonNullable<Policy['spec']>,
  table: ResourceTable,
): readonly ServedResource[] {
  const found = new Set<ServedResource>();
  for (const { apiGroups = [], apiVersions = [], resources = [] } of matchConstraints?.resourceRules ?? []) {
    if ([...apiGroups, ...apiVersions].includes('*')) continue;
    for (const group of apiGroups) {
      for (const version of apiVersions) {
        for (const plural of resources) {
          const resource = table.find(group, version, plural);
          if (resource !== undefined && found.size < maximumTypes) found.add(resource);
        }
      }
    }
  }
  const key = ({ definition: { group, version, kind } }: ServedResource): string => [group, version, kind].join('\0');
  return [...found].sort((a, b) => (key(a) < key(b) ? -1 : 1));
}

function paramsOf(
  { apiVersion = '', kind }: NonNullable<NonNullable<Policy['spec']>['paramKind']>,
  table: ResourceTable,
): ServedResource | undefined {
  const { group, version } = parseGroupVersion(apiVersion);
  return table.all.find(
    ({ definition }) => definition.group === group && definition.version === version && definition.kind === kind,
  );
}
