import { compileExpression } from '#cel';
import { type UserInfo } from '#kinds';
import { toCelValue } from '#kinds/rules';
import { type JsonValue } from '#machinery';
import { type IdTokenClaims } from '#oidc';
import { type JwtAuthenticator, type PrefixedClaimOrExpression } from './jwt-authenticator';

/** The user for whom a verified token stands. @throws Error if a claim is missing, or a rule refuses it */
export function userOfClaims(claims: IdTokenClaims, authenticator: JwtAuthenticator): UserInfo {
  const { claimMappings, claimValidationRules = [], userValidationRules = [] } = authenticator;
  const evaluate = (expression: string): unknown => evaluateWith('claims', claims, expression);
  const name = userName(claims, claimMappings.username, evaluate);
  const { uid = {}, extra = [] } = claimMappings;
  const uidValue = uid.claim ? claims[uid.claim] : uid.expression ? evaluate(uid.expression) : '';
  if (typeof uidValue !== 'string') throw new Error('the uid is not a string');
  const values = extra
    .map(({ key = '', valueExpression = '' }) => [key, textsOf(evaluate(valueExpression), key)] as const)
    .filter(([, texts]) => texts.length > 0);
  const user: UserInfo = {
    name,
    groups: groupsOf(claims, claimMappings.groups, evaluate),
    ...(uidValue === '' ? {} : { uid: uidValue }),
    ...(values.length === 0 ? {} : { extra: Object.fromEntries(values) }),
  };
  for (const { claim = '', requiredValue = '', expression = '', message } of claimValidationRules) {
    if (claim === '') requireTrue(evaluate(expression), expression, message);
    else if (claims[claim] !== requiredValue) throw new Error(`the claim ${claim} is not ${requiredValue}`);
  }
  const shown = { username: name, uid: user.uid ?? '', groups: user.groups, extra: user.extra ?? {} };
  for (const { expression = '', message } of userValidationRules) {
    requireTrue(evaluateWith('user', shown, expression), expression, message);
  }
  return user;
}

function evaluateWith(variable: 'claims' | 'user', value: object, expression: string): unknown {
  return compileExpression(expression, [variable]).evaluate({ [variable]: toCelValue(value as JsonValue, undefined) });
}

function requireTrue(result: unknown, expression: string, message = 'it is false'): void {
  if (result !== true) throw new Error(`validation expression '${expression}' failed: ${message}`);
}

function userName(
  claims: IdTokenClaims,
  { claim = '', prefix = '', expression = '' }: PrefixedClaimOrExpression,
  evaluate: (expression: string) => unknown,
): string {
  const name = claim === '' ? evaluate(expression) : claims[claim];
  if (typeof name !== 'string' || name === '') {
    throw new Error(claim === '' ? 'the user name is not a string' : `the token has no claim ${claim}`);
  }
  if (claim === 'email' && claims['email_verified'] !== undefined && claims['email_verified'] !== true) {
    throw new Error('the email address is not verified');
  }
  return `${prefix}${name}`;
}

function groupsOf(
  claims: IdTokenClaims,
  { claim = '', prefix = '', expression = '' }: PrefixedClaimOrExpression = {},
  evaluate: (expression: string) => unknown,
): readonly string[] {
  if (claim !== '') return textsOf(claims[claim], `the claim ${claim}`).map((group) => `${prefix}${group}`);
  return expression === '' ? [] : textsOf(evaluate(expression), 'the list of groups');
}

/** Reads a string or a list of strings, without empty ones. */
function textsOf(value: unknown, title: string): readonly string[] {
  const list: readonly unknown[] = Array.isArray(value) ? value : [value ?? ''];
  if (!list.every((entry) => typeof entry === 'string')) throw new Error(`${title} is not a list of strings`);
  return list.filter((text) => text !== '');
}
