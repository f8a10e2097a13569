/** CEL values by schema, and the rules (`x-kubernetes-validations`) of custom resources. Loads the language on demand. */
export { toCelValue } from '../src/extensions/cel-values';
export { ruleTypeOf } from '../src/extensions/rule-types';
export { isUnchanged, oldItemFinder, oldMember } from '../src/extensions/correlation';
export { ValidationRules } from '../src/extensions/validation-rules';
export { expressionProblem, policyVariableTypes } from '../src/admission-registration/expression-validation';
