/** Expressions in the Common Expression Language, with the functions of Kubernetes. See README.md. */
export { type CelType, formatType, listOf, mapOf, optionalOf, parseType, structOf, types } from './src/values/types';
export { type SizedType } from './src/cost/estimate';
export {
  checkTypes,
  compileExpression,
  type Expression,
  ExpressionError,
  type Meter,
  type TypedExpression,
} from './src/expression';
export { type AuthorizationQuery, authorizerValue, resourceCheckValue } from './src/functions/authorizer';
export { compilePattern } from './src/functions/patterns';
export { toJson } from './src/json';
export { Duration, Timestamp } from './src/values/times';
export { Optional } from './src/values/values';
