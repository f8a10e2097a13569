import {
  type AuditAnnotation,
  type MatchResources,
  type MutatingAdmissionPolicy,
  type MutatingAdmissionPolicyBinding,
  type Mutation,
  type ParamKind,
  type ParamRef,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
  type Validation as PolicyRule,
} from '#api';
import {
  type DeepReadonly,
  field,
  type FieldError,
  FieldPath,
  isDns1035Label,
  isDns1123Subdomain,
  isPathSegmentName,
  jsonEquals,
  type KubernetesObject,
  validateLabelSelector,
} from '#machinery';
import {
  dnsSubdomain,
  each,
  invalids,
  isUnset,
  type List,
  oneOf,
  optionalOneOf,
  qualifiedName,
  required,
  requiredOneOf,
  unique,
  type Validation,
} from '../validation/checks';
import { validateConditions } from '../validation/conditions';
import { type ExpressionScope } from './expression-types';
import { loadExpressions, validateRule as validateRequestRule } from './webhook-validation';

const spec = FieldPath.of('spec');
const failurePolicies = ['Fail', 'Ignore'];
const reasons = ['Forbidden', 'Invalid', 'RequestEntityTooLarge'];
const actions = ['Audit', 'Deny', 'Warn'];

export const validatingPolicyValidation = unlessSame<ValidatingAdmissionPolicy>(({ metadata, spec: own }) => {
  const { validations, auditAnnotations, paramKind } = own ?? {};
  const { errors, scope } = loadExpressions().validateCommonExpressions({ ...own, path: spec });
  const text = 'validations or auditAnnotations must contain at least one item';
  const isEmpty = isUnset(validations) && isUnset(auditAnnotations);
  return [
    ...optionalOneOf(own?.failurePolicy, failurePolicies, spec.child('failurePolicy')),
    ...validateConstraints(own?.matchConstraints),
    ...(isEmpty ? required(undefined, spec.child('validations'), text) : []),
    ...(isEmpty ? required(undefined, spec.child('auditAnnotations'), text) : []),
    ...validateParamKind(paramKind),
    ...errors,
    ...each(validations, spec.child('validations'), (validation, path) => validateRule(validation, path, scope)),
    ...validateAnnotations(auditAnnotations, metadata?.name ?? '', scope),
  ];
});

function validateRule(
  { expression, messageExpression = '', message = '', reason }: DeepReadonly<PolicyRule>,
  path: FieldPath,
  scope: ExpressionScope,
): FieldError[] {
  const { validateExpression } = loadExpressions();
  const errors =
    expression.trim() === ''
      ? [field.required(path.child('expression'), 'expression is not specified')]
      : validateExpression(expression, path.child('expression'), 'bool', scope);
  const text = path.child('messageExpression');
  if (messageExpression.trim() !== '') {
    errors.push(...validateExpression(messageExpression, text, 'string', { ...scope, hasAuthorizer: false }));
  } else if (messageExpression !== '') {
    errors.push(field.invalid(text, messageExpression, 'must be non-empty if specified'));
  }
  if (message !== '' && message.trim() === '') {
    errors.push(field.invalid(path.child('message'), message, 'must be non-empty if specified'));
  } else if (/[\n\r]/.test(message.trim())) {
    errors.push(field.invalid(path.child('message'), message, 'must not contain line breaks'));
  }
  return [...errors, ...optionalOneOf(reason, reasons, path.child('reason'))];
}

const maximumAnnotations = 20;
const maximumValueBytes = 5 * 1024;

function validateAnnotations(
  annotations: List<DeepReadonly<AuditAnnotation>>,
  name: string,
  scope: ExpressionScope,
): FieldError[] {
  const path = spec.child('auditAnnotations');
  const keys = new Set<string>();
  const errors: FieldError[] = [];
  if ((annotations?.length ?? 0) > maximumAnnotations) {
    errors.push(field.invalid(path, annotations, `must not have more than ${maximumAnnotations} auditAnnotations`));
  }
  return [
    ...errors,
    ...each(annotations, path, ({ key, valueExpression }, place) => {
      const at = place.child('valueExpression');
      const problems = qualifiedName(`${name}/${key}`, place.child('key'));
      if (valueExpression.trim() === '') problems.push(field.required(at, 'valueExpression is not specified'));
      else if (Buffer.byteLength(valueExpression.trim()) > maximumValueBytes) {
        problems.push(field.required(at, `must not exceed ${maximumValueBytes} bytes in length`));
      } else {
        problems.push(...loadExpressions().validateExpression(valueExpression, at, 'string null', scope));
      }
      if (keys.has(key)) problems.push(field.duplicate(place.child('key'), key));
      keys.add(key);
      return problems;
    }),
  ];
}

function validateParamKind(kind: DeepReadonly<ParamKind> | undefined): FieldError[] {
  if (kind === undefined) return [];
  const { apiVersion = '', kind: name = '' } = kind;
  const path = spec.child('paramKind');
  const errors =
    apiVersion.split('/').length > 2
      ? [field.invalid(path.child('apiVersion'), apiVersion, `unexpected GroupVersion string: ${apiVersion}`)]
      : validateApiVersion(apiVersion, path.child('apiVersion'));
  if (name === '') return [...errors, field.required(path.child('kind'))];
  const problems = isDns1035Label(name.toLowerCase());
  if (problems.length === 0) return errors;
  const text = `may have mixed case, but should otherwise match: ${problems.join(',')}`;
  return [...errors, field.invalid(path.child('kind'), name, text)];
}

function validateApiVersion(apiVersion: string, path: FieldPath): FieldError[] {
  if (apiVersion === '') return [field.required(path)];
  const [version = '', group = ''] = apiVersion.split('/').reverse();
  const joined = (value: string, problems: readonly string[]): FieldError[] =>
    problems.length === 0 ? [] : [field.invalid(path, value, problems.join(','))];
  return [
    ...(group === '' ? [] : joined(group, isDns1123Subdomain(group))),
    ...joined(version, version === '' ? ['version must be specified'] : isDns1035Label(version)),
  ];
}

export const mutatingPolicyValidation = unlessSame<MutatingAdmissionPolicy>(({ spec: own }) => {
  const { mutations, paramKind } = own ?? {};
  const { errors, scope } = loadExpressions().validateCommonExpressions({ ...own, path: spec });
  return [
    ...optionalOneOf(own?.failurePolicy, failurePolicies, spec.child('failurePolicy')),
    ...validateConstraints(own?.matchConstraints),
    ...validateMutatedOperations(own?.matchConstraints, spec.child('matchConstraints')),
    ...validateParamKind(paramKind),
    ...errors,
    ...required(mutations, spec.child('mutations'), 'mutations must contain at least one item'),
    ...each(mutations, spec.child('mutations'), (mutation, path) => validateMutation(mutation, path, scope)),
    ...requiredOneOf(own?.reinvocationPolicy, ['IfNeeded', 'Never'], spec.child('reinvocationPolicy')),
  ];
});

function validateMutation(mutation: DeepReadonly<Mutation>, path: FieldPath, scope: ExpressionScope): FieldError[] {
  const { patchType } = mutation;
  const errors = requiredOneOf(patchType, ['ApplyConfiguration', 'JSONPatch'], path.child('patchType'));
  if (errors.length > 0) return errors;
  const isPatch = patchType === 'JSONPatch';
  const [used, unused] = isPatch
    ? (['jsonPatch', 'applyConfiguration'] as const)
    : (['applyConfiguration', 'jsonPatch'] as const);
  const source = mutation[used];
  return [
    ...(source === undefined
      ? [field.required(path.child(used), `must be specified when patchType is ${patchType}`)]
      : loadExpressions().validateMutation(source.expression, path.child(used, 'expression'), isPatch, scope)),
    ...(mutation[unused] === undefined
      ? []
      : [field.invalid(path.child(unused), `{${unused}}`, `must not be specified when patchType is ${patchType}`)]),
  ];
}

export const validatingBindingValidation = always<ValidatingAdmissionPolicyBinding>(({ spec: own }) => [
  ...validatePolicyName(own?.policyName),
  ...validateParamRef(own?.paramRef),
  ...validateMatch(own?.matchResources, spec.child('matchResources')),
  ...validateActions(own?.validationActions, spec.child('validationActions')),
]);

export const mutatingBindingValidation = always<MutatingAdmissionPolicyBinding>(({ spec: own }) => [
  ...validatePolicyName(own?.policyName),
  ...validateParamRef(own?.paramRef),
  ...validateMatch(own?.matchResources, spec.child('matchResources')),
  ...validateMutatedOperations(own?.matchResources, spec.child('matchResources')),
]);

function validatePolicyName(name = ''): FieldError[] {
  const path = spec.child('policyName');
  return name === '' ? required(name, path) : dnsSubdomain(name, path);
}

function validateActions(list: List<string>, path: FieldPath): FieldError[] {
  const seen = new Set<string>();
  const errors = each(list, path, (action, place) => {
    const problems = oneOf(action, actions, place);
    if (seen.has(action)) problems.push(field.duplicate(place, action));
    seen.add(action);
    return problems;
  });
  if (seen.has('Deny') && seen.has('Warn')) {
    const text =
      'must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)';
    errors.push(field.invalid(path, list, text));
  }
  return [...errors, ...required(list, path, 'at least one validation action is required')];
}

/** Validates the reference to a policy's parameters: one object by name, or all that a selector matches. */
function validateParamRef(reference: DeepReadonly<ParamRef> | undefined): FieldError[] {
  if (reference === undefined) return [];
  const { name = '', selector, parameterNotFoundAction } = reference;
  const path = spec.child('paramRef');
  const errors: FieldError[] = [];
  if (name !== '') errors.push(...invalids(isPathSegmentName(name), path.child('name'), name));
  if (selector !== undefined) errors.push(...validateLabelSelector(selector, path.child('selector')));
  if (name !== '' && selector !== undefined) {
    const text = 'name and selector are mutually exclusive';
    errors.push(field.forbidden(path.child('name'), text), field.forbidden(path.child('selector'), text));
  }
  if (name === '' && selector === undefined) {
    errors.push(field.required(path, 'one of name or selector must be specified'));
  }
  return [
    ...errors,
    ...requiredOneOf(parameterNotFoundAction, ['Deny', 'Allow'], path.child('parameterNotFoundAction')),
  ];
}

/** Policies that older versions accepted can still get other metadata. */
function unlessSame<T extends KubernetesObject & { spec?: unknown }>(
  validate: (object: DeepReadonly<T>) => FieldError[],
): Validation<T> {
  return {
    validateCreate: validate,
    validateUpdate: (object, old) => (jsonEquals(object.spec, old.spec) ? [] : validate(object)),
  };
}

function always<T extends KubernetesObject>(validate: (object: DeepReadonly<T>) => FieldError[]): Validation<T> {
  return { validateCreate: validate, validateUpdate: validate };
}

function validateConstraints(constraints: DeepReadonly<MatchResources> | undefined): FieldError[] {
  const path = spec.child('matchConstraints');
  if (constraints === undefined) return required(undefined, path);
  return [...validateMatch(constraints, path), ...required(constraints.resourceRules, path.child('resourceRules'))];
}

function validateMatch(match: DeepReadonly<MatchResources> | undefined, path: FieldPath): FieldError[] {
  return [
    ...optionalOneOf(match?.matchPolicy, ['Equivalent', 'Exact'], path.child('matchPolicy')),
    ...validateLabelSelector(match?.namespaceSelector, path.child('namespaceSelector')),
    ...validateLabelSelector(match?.objectSelector, path.child('objectSelector')),
    ...(['resourceRules', 'excludeResourceRules'] as const).flatMap((list) =>
      each(match?.[list], path.child(list), (rule, place) => {
        const isNew = unique();
        return [
          ...each(rule.resourceNames, place.child('resourceNames'), (name, at) => [
            ...invalids(isPathSegmentName(name), at, name),
            ...isNew(name, at),
          ]),
          ...validateRequestRule(rule, place),
        ];
      }),
    ),
  ];
}

/** A deleted object cannot be mutated. */
function validateMutatedOperations(match: DeepReadonly<MatchResources> | undefined, path: FieldPath): FieldError[] {
  return (match?.resourceRules ?? [])
    .flatMap(({ operations = [] }) => operations)
    .flatMap((operation) =>
      oneOf(operation, ['*', 'CONNECT', 'CREATE', 'UPDATE'], path.child('resourceRules', 'operations')),
    );
}

export function validatePolicyStatus({ status }: DeepReadonly<ValidatingAdmissionPolicy>): FieldError[] {
  const path = FieldPath.of('status');
  return [
    ...each(
      status?.typeChecking?.expressionWarnings,
      path.child('typeChecking', 'expressionWarnings'),
      (warning, place) => [
        ...required(warning.warning, place.child('warning')),
        ...required(warning.fieldRef.trim(), place.child('fieldRef')),
      ],
    ),
    ...validateConditions(status?.conditions, path.child('conditions')),
  ];
}
