/** Validation of custom resources by their schemas and rules, and CEL values by schema. Loads the language on demand. */
export { toCelValue } from '../src/extensions/cel-values';
export { ruleTypeOf } from '../src/extensions/rule-types';
export { ValidationRules } from '../src/extensions/validation-rules';
export { expressionProblem, policyVariableTypes } from '../src/admission-registration/expression-validation';
export { SchemaValidator } from '../src/extensions/schema-validator';
export { typedSchema } from '../src/extensions/typed-schema';
