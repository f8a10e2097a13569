import { X509Certificate } from 'node:crypto';
import {
  type CelType,
  checkTypes,
  ExpressionError,
  formatType,
  listOf,
  mapOf,
  structOf,
  type TypedExpression,
  types,
} from '#cel';
import { domainPrefixedPath } from '#kinds';
import { field, type FieldError, type FieldPath } from '#machinery';
import {
  type ClaimValidationRule,
  type JwtAuthenticator,
  type PrefixedClaimOrExpression,
  type UserValidationRule,
} from './jwt-authenticator';

const claims: CelType = mapOf(types.string, types.dyn);
const user: CelType = structOf(
  'kubernetes.UserInfo',
  new Map([
    ['username', types.string],
    ['uid', types.string],
    ['groups', listOf(types.string)],
    ['extra', mapOf(types.string, listOf(types.string))],
  ]),
);

/** Checks an authenticator of an AuthenticationConfiguration with upstream's rules and texts. */
export function validateAuthenticator(
  { issuer, claimMappings, claimValidationRules = [], userValidationRules = [] }: Partial<JwtAuthenticator>,
  path: FieldPath,
  serviceAccountIssuer: string,
): FieldError[] {
  const checked = new Expressions();
  return [
    ...validateIssuer(issuer, path.child('issuer'), serviceAccountIssuer),
    ...validateClaimRules(claimValidationRules, path.child('claimValidationRules'), checked),
    ...validateMappings(claimMappings, path.child('claimMappings'), checked),
    ...validateUserRules(userValidationRules, path.child('userValidationRules'), checked),
  ];
}

/** Checks expressions, and remembers those about claims. */
class Expressions {
  private readonly ofClaims: TypedExpression[] = [];

  validate(source: string, path: FieldPath, variable: 'claims' | 'user', wanted?: 'bool'): readonly FieldError[] {
    try {
      const variables = new Map([[variable, variable === 'claims' ? claims : user]]);
      const expression = checkTypes(source, { variables });
      if (variable === 'claims') this.ofClaims.push(expression);
      const isWanted = wanted === undefined || formatType(expression.type) === wanted;
      return isWanted ? [] : [field.invalid(path, source, `must evaluate to ${wanted}`)];
    } catch (error) {
      if (!(error instanceof ExpressionError)) throw error;
      return [field.invalid(path, source, `compilation failed: ${error.message}`)];
    }
  }

  selectsClaim(name: string): boolean {
    return this.ofClaims.some((expression) => expression.selects('claims', name));
  }
}

function validateIssuer(
  issuer: Partial<JwtAuthenticator['issuer']> = {},
  path: FieldPath,
  serviceAccountIssuer: string,
): readonly FieldError[] {
  const { url = '', discoveryURL = '', certificateAuthority = '', egressSelectorType = '' } = issuer;
  const errors: FieldError[] = [];
  const at = path.child('url');
  if (url === '') errors.push(field.required(at));
  else if (url === serviceAccountIssuer) {
    errors.push(field.invalid(at, url, `URL must not overlap with disallowed issuers: [${serviceAccountIssuer}]`));
  }
  if (url !== '') errors.push(...validateUrl(url, at));
  if (discoveryURL !== '') {
    const place = path.child('discoveryURL');
    if (withoutSlashes(url) === withoutSlashes(discoveryURL)) {
      errors.push(field.invalid(place, discoveryURL, 'discoveryURL must be different from URL'));
    }
    errors.push(...validateUrl(discoveryURL, place));
  }
  errors.push(...validateAudiences(issuer, path));
  if (certificateAuthority !== '' && !isCertificate(certificateAuthority)) {
    const text = 'data does not contain any valid RSA or ECDSA certificates';
    errors.push(field.invalid(path.child('certificateAuthority'), '<omitted>', text));
  }
  if (egressSelectorType !== '') {
    const text = 'egress selectors are not supported';
    errors.push(field.invalid(path.child('egressSelectorType'), egressSelectorType, text));
  }
  return errors;
}

function withoutSlashes(url: string): string {
  return url.replace(/\/+$/, '');
}

function validateUrl(text: string, path: FieldPath): readonly FieldError[] {
  if (!URL.canParse(text)) return [field.invalid(path, text, 'it is not a URL')];
  const url = new URL(text);
  const problems = [
    url.protocol !== 'https:' && 'URL scheme must be https',
    url.username + url.password !== '' && 'URL must not contain a username or password',
    url.search !== '' && 'URL must not contain a query',
    url.hash !== '' && 'URL must not contain a fragment',
  ];
  return problems.flatMap((problem) => (problem === false ? [] : [field.invalid(path, text, problem)]));
}

function validateAudiences(
  { audiences = [], audienceMatchPolicy: policy = '' }: Partial<JwtAuthenticator['issuer']>,
  path: FieldPath,
): readonly FieldError[] {
  const at = path.child('audiences');
  if (audiences.length === 0) return [field.required(at, `at least one ${String(at)} is required`)];
  const errors = audiences.flatMap((audience, index) => [
    ...(audience === '' ? [field.required(at.index(index))] : []),
    ...(audiences.indexOf(audience) < index ? [field.duplicate(at.index(index), audience)] : []),
  ]);
  if (policy === 'MatchAny' || (policy === '' && audiences.length === 1)) return errors;
  const text =
    audiences.length > 1 ? 'must be MatchAny for multiple audiences' : 'must be empty or MatchAny for single audience';
  return [...errors, field.invalid(path.child('audienceMatchPolicy'), policy, `audienceMatchPolicy ${text}`)];
}

function isCertificate(pem: string): boolean {
  try {
    return new X509Certificate(pem).subject !== undefined;
  } catch {
    return false;
  }
}

function validateClaimRules(
  rules: readonly ClaimValidationRule[],
  path: FieldPath,
  checked: Expressions,
): readonly FieldError[] {
  const seen = { claim: new Set<string>(), expression: new Set<string>() };
  return rules.flatMap(({ claim = '', expression = '', requiredValue = '', message = '' }, index) => {
    const at = path.index(index);
    if (claim !== '' && expression !== '') return [field.invalid(at, claim, bothSet)];
    if (claim === '' && expression === '') return [field.required(at, 'claim or expression is required')];
    const errors: FieldError[] = [];
    if (claim !== '') {
      if (message !== '') {
        errors.push(field.invalid(at.child('message'), message, 'may not be specified when claim is set'));
      }
      if (seen.claim.has(claim)) errors.push(field.duplicate(at.child('claim'), claim));
      seen.claim.add(claim);
      return errors;
    }
    if (requiredValue !== '') {
      const text = 'may not be specified when expression is set';
      errors.push(field.invalid(at.child('requiredValue'), requiredValue, text));
    }
    const place = at.child('expression');
    if (seen.expression.has(expression)) return [...errors, field.duplicate(place, expression)];
    seen.expression.add(expression);
    return [...errors, ...checked.validate(expression, place, 'claims', 'bool')];
  });
}

const bothSet = "claim and expression can't both be set";

function validateMappings(
  { username = {}, groups = {}, uid = {}, extra = [] }: Partial<JwtAuthenticator['claimMappings']> = {},
  path: FieldPath,
  checked: Expressions,
): readonly FieldError[] {
  const ofUser = new Expressions();
  const errors = [
    ...validateMapping(username, path.child('username'), ofUser, true),
    ...validateMapping(groups, path.child('groups'), new Expressions(), false),
  ];
  if (uid.claim && uid.expression) errors.push(field.invalid(path.child('uid'), '', bothSet));
  else if (uid.expression) {
    errors.push(...new Expressions().validate(uid.expression, path.child('uid').child('expression'), 'claims'));
  }
  const keys = new Set<string>();
  for (const [index, { key = '', valueExpression = '' }] of extra.entries()) {
    const at = path.child('extra').index(index);
    errors.push(...validateExtraKey(key, at.child('key')));
    if (keys.has(key)) errors.push(field.duplicate(at.child('key'), key));
    else if (valueExpression === '') errors.push(field.required(at.child('valueExpression')));
    else errors.push(...checked.validate(valueExpression, at.child('valueExpression'), 'claims'));
    keys.add(key);
  }
  const isVerified = [ofUser, checked].some((expressions) => expressions.selectsClaim('email_verified'));
  if (ofUser.selectsClaim('email') && !isVerified) {
    const text =
      'claims.email_verified must be used in claimMappings.username.expression or claimMappings.extra[*].valueExpression or claimValidationRules[*].expression when claims.email is used in claimMappings.username.expression';
    errors.push(field.invalid(path.child('username').child('expression'), username.expression, text));
  }
  return errors;
}

function validateMapping(
  { claim = '', prefix, expression = '' }: PrefixedClaimOrExpression,
  path: FieldPath,
  checked: Expressions,
  isRequired: boolean,
): readonly FieldError[] {
  if (claim !== '' && expression !== '') return [field.invalid(path, '', bothSet)];
  if (expression !== '') {
    const text = 'may not be specified when expression is set';
    return [
      ...(prefix === undefined ? [] : [field.invalid(path.child('prefix'), prefix, text)]),
      ...checked.validate(expression, path.child('expression'), 'claims'),
    ];
  }
  if (claim === '') return isRequired ? [field.required(path, 'claim or expression is required')] : [];
  const text = 'prefix is required when claim is set. It can be set to an empty string to disable prefixing';
  return prefix === undefined ? [field.required(path.child('prefix'), text)] : [];
}

function validateExtraKey(key: string, path: FieldPath): readonly FieldError[] {
  const reserved = /^(?:.*\.)?(?:k8s|kubernetes)\.io\//;
  const text = 'k8s.io, kubernetes.io and their subdomains are reserved for Kubernetes use';
  return [
    ...domainPrefixedPath(key, path),
    ...(key === key.toLowerCase() ? [] : [field.invalid(path, key, 'must be lowercase')]),
    ...(reserved.test(key) ? [field.invalid(path, key, text)] : []),
  ];
}

function validateUserRules(
  rules: readonly UserValidationRule[],
  path: FieldPath,
  checked: Expressions,
): readonly FieldError[] {
  const seen = new Set<string>();
  return rules.flatMap(({ expression = '' }, index) => {
    const at = path.index(index).child('expression');
    if (expression === '') return [field.required(at)];
    if (seen.has(expression)) return [field.duplicate(at, expression)];
    seen.add(expression);
    return checked.validate(expression, at, 'user', 'bool');
  });
}
