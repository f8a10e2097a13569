import { type AuthenticationConfiguration, parseAuthenticationConfiguration } from './configuration';

const own = 'https://kubernetes.default.svc';
const parse = (content: object): AuthenticationConfiguration =>
  parseAuthenticationConfiguration(
    JSON.stringify({ apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', ...content }),
    own,
  );
const issuer = { url: 'https://id.example', audiences: ['nestor'] };
const username = { claim: 'sub', prefix: '' };
const one = (more: object): object => ({ jwt: [{ issuer, claimMappings: { username }, ...more }] });
const mapped = (more: object): object => one({ claimMappings: { username, ...more } });
const named = (expression: string): object => mapped({ username: { expression } });

it('reads issuers and the conditions of anonymous requests', () => {
  const content = { ...one({}), anonymous: { enabled: true, conditions: [{ path: '/readyz' }] } };
  expect(parse(content)).toEqual(content);
  expect(parse({})).toEqual({ jwt: [] });
});

it.each([
  [{ jwts: [] }, 'unknown field "jwts"'],
  [{ jwt: [{}] }, 'jwt[0].issuer.url: Required value'],
  [one({ issuer: { ...issuer, url: own } }), `URL must not overlap with disallowed issuers: [${own}]`],
  [one({ issuer: { ...issuer, url: 'http://id.example?a#b' } }), 'URL scheme must be https'],
  [one({ issuer: { ...issuer, discoveryURL: `${issuer.url}/` } }), 'discoveryURL must be different from URL'],
  [one({ issuer: { url: issuer.url } }), 'audiences: Required value: at least one jwt[0].issuer.audiences is required'],
  [
    one({ issuer: { ...issuer, audiences: ['a', 'b'] } }),
    'audienceMatchPolicy must be MatchAny for multiple audiences',
  ],
  [
    one({ issuer: { ...issuer, certificateAuthority: 'x' } }),
    'data does not contain any valid RSA or ECDSA certificates',
  ],
  [{ jwt: [...Object.values(one({})).flat(), ...Object.values(one({})).flat()] }, 'jwt[1].issuer.url: Duplicate value'],
  [mapped({ username: {} }), 'claimMappings.username: Required value: claim or expression is required'],
  [mapped({ username: { claim: 'sub' } }), 'username.prefix: Required value: prefix is required when claim is set'],
  [
    mapped({ groups: { claim: 'a', expression: 'b' } }),
    'groups: Invalid value: "": claim and expression can\'t both be set',
  ],
  [named('claims.'), 'compilation failed'],
  [named('claims.email'), 'claims.email_verified must be used in claimMappings.username.expression'],
  [mapped({ extra: [{ key: 'a.k8s.io/b', valueExpression: "'a'" }] }), 'reserved for Kubernetes use'],
  [mapped({ extra: [{ key: 'b', valueExpression: "'a'" }] }), 'must be a domain-prefixed path'],
  [one({ claimValidationRules: [{ expression: "'a'" }] }), 'must evaluate to bool'],
  [one({ claimValidationRules: [{ claim: 'hd', message: 'no' }] }), 'may not be specified when claim is set'],
  [one({ userValidationRules: [{ expression: 'user.name == "a"' }] }), "undefined field 'name'"],
  [{ anonymous: { conditions: [{ path: '/' }] } }, 'enabled should be set to true when conditions are defined'],
])('refuses %j', (content, problem) => {
  expect(() => parse(content)).toThrow(problem);
});

it('accepts an address that is verified', () => {
  const verified = { expression: 'claims.?email_verified.orValue(true) == true' };
  expect(() => parse({ jwt: Object.values(one({ claimValidationRules: [verified] })).flat() })).not.toThrow();
  expect(() => parse(named("claims.email_verified ? claims.email : ''"))).not.toThrow();
});
