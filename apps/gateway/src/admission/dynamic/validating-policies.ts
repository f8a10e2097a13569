import {
  resources,
  type ValidatingAdmissionPolicy,
  type ValidatingAdmissionPolicyBinding,
  type Validation,
} from '#api';
import { compileExpression, ExpressionError } from '#cel';
import { type DeepReadonly } from '#machinery';
import { type AdmissionPlugin, type AdmissionRequest } from '../admission';
import { policyDenial } from './policy-denial';
import { isConcerned, MissingParams, type PolicyDependencies, type Scope, scopesFor } from './policy-scope';

/** Upstream's limit. */
const maximumLength = 10 * 1024;

/** What ValidatingAdmissionPolicies want to have in the audit log. Each binding and each object with parameters may have another value. */
class PolicyAnnotations {
  private readonly found = new Map<string, Set<string>>();

  add(policy: string, key: string, value: string): void {
    const text = value.trim().slice(0, maximumLength);
    if (text === '') return;
    const name = `${policy}/${key}`;
    const values = this.found.get(name);
    if (values === undefined) this.found.set(name, new Set([text]));
    else values.add(text);
  }

  publish({ audit }: AdmissionRequest): void {
    for (const [name, values] of this.found) audit?.annotate(name, [...values].join(', '));
  }
}

type Policy = DeepReadonly<ValidatingAdmissionPolicy>;
type Binding = DeepReadonly<ValidatingAdmissionPolicyBinding>;

/** Upstream's limit for all validations of a policy, about a second. */
const maximumCost = 10_000_000;
const exhausted = 'validation failed due to running out of cost budget, no further validation rules will be run';

interface Decision {
  readonly message: string;
  readonly reason: string;
  /** Index of the failed validation in the policy. */
  readonly expressionIndex?: number;
}

/** Evaluates ValidatingAdmissionPolicies for each of their bindings. */
export function validatingPolicyAdmission(dependencies: PolicyDependencies): AdmissionPlugin {
  const bindings = dependencies.table.require(resources.validatingAdmissionPolicyBindings);
  const policies = dependencies.table.require(resources.validatingAdmissionPolicies);
  return {
    name: 'ValidatingAdmissionPolicy',
    async validate(request) {
      // A policy could otherwise keep itself, or others, from being removed.
      if (bindings.cache.size === 0 || request.resource.definition.group === 'admissionregistration.k8s.io') return;
      const annotations = new PolicyAnnotations();
      try {
        for (const { object } of bindings.cache.range(bindings.cache.prefix)) {
          const binding = object as Binding;
          const policy = policies.cache.get(policies.key('', binding.spec?.policyName ?? ''))?.object;
          if (policy !== undefined) await applyBinding(policy, binding, request, dependencies, annotations);
        }
      } finally {
        annotations.publish(request);
      }
    },
  };
}

async function applyBinding(
  policy: Policy,
  binding: Binding,
  request: AdmissionRequest,
  dependencies: PolicyDependencies,
  annotations: PolicyAnnotations,
): Promise<void> {
  const { spec = {} } = policy;
  try {
    for (const scope of await scopesFor(spec, binding.spec ?? {}, request, dependencies)) {
      enforce(evaluate(policy, scope, annotations), policy, binding, request);
    }
  } catch (error) {
    if (!(error instanceof MissingParams)) throw error;
    enforce([{ message: error.message, reason: 'Invalid' }], policy, binding, request);
  }
}

function evaluate({ metadata, spec = {} }: Policy, scope: Scope, annotations: PolicyAnnotations): readonly Decision[] {
  const { validations = [], auditAnnotations = [], failurePolicy } = spec;
  const meter = { spent: 0 };
  const names = Object.keys(scope);
  const failure = (error: unknown, describe: (text: string) => string): readonly Decision[] => {
    if (!(error instanceof ExpressionError)) throw error;
    return failurePolicy === 'Ignore' ? [] : [{ message: describe(error.message), reason: 'Invalid' }];
  };
  try {
    if (!isConcerned(spec, scope)) return [];
  } catch (error) {
    return failure(error, (text) => text);
  }
  const failed = validations.flatMap((validation, expressionIndex) => {
    const { expression, reason = 'Invalid' } = validation;
    try {
      const holds = compileExpression(expression, names).evaluate(scope, meter) === true;
      if (meter.spent > maximumCost) throw new ExpressionError(exhausted);
      if (holds) return [];
      return [{ message: messageOf(validation, scope, names), reason, expressionIndex }];
    } catch (error) {
      return failure(error, (text) => `expression '${expression}' resulted in error: ${text}`);
    }
  });
  const unknown = auditAnnotations.flatMap(({ key, valueExpression }) => {
    try {
      const value = compileExpression(valueExpression, names).evaluate(scope, meter);
      if (meter.spent > maximumCost) throw new ExpressionError(exhausted);
      if (typeof value === 'string') annotations.add(metadata?.name ?? '', key, value);
      return [];
    } catch (error) {
      return failure(error, (text) => `valueExpression '${valueExpression}' resulted in error: ${text}`);
    }
  });
  return [...failed, ...unknown];
}

function messageOf(
  { expression, message, messageExpression = '' }: DeepReadonly<Validation>,
  scope: Scope,
  names: readonly string[],
): string {
  if (messageExpression !== '') {
    try {
      const text = compileExpression(messageExpression, names).evaluate(scope);
      if (typeof text === 'string' && text.trim() !== '') return text.trim();
    } catch (error) {
      if (!(error instanceof ExpressionError)) throw error;
    }
  }
  return message ?? `failed expression: ${expression.trim()}`;
}

/** Warns of failed validations, or denies the request with the first one. @throws ApiError */
function enforce(decisions: readonly Decision[], policy: Policy, binding: Binding, request: AdmissionRequest): void {
  const subject = `ValidatingAdmissionPolicy '${policy.metadata?.name}' with binding '${binding.metadata?.name}'`;
  const { validationActions = [] } = binding.spec ?? {};
  if (validationActions.includes('Warn')) {
    for (const { message } of decisions) request.warn(`Validation failed for ${subject}: ${message}`);
  }
  const [first] = decisions;
  if (first !== undefined && validationActions.includes('Audit')) {
    const { message, expressionIndex = 0 } = first;
    const names = { policy: policy.metadata?.name, binding: binding.metadata?.name };
    const failure = { message, ...names, expressionIndex, validationActions };
    request.audit?.annotate('validation.policy.admission.k8s.io/validation_failure', JSON.stringify([failure]));
  }
  if (first === undefined || !validationActions.includes('Deny')) return;
  throw policyDenial(request, `${subject} denied request: ${first.message}`, first.reason);
}
