import { authenticatorOf, type JwtAuthenticator } from './jwt-authenticator';
import { userOfClaims } from './user-of-claims';

const url = 'https://id.example';
const claims = { sub: '42', email: 'anna@example.com', groups: ['dev'], hd: 'example.com' };

it.each([
  [{}, `${url}#42`, []],
  [{ usernamePrefix: '-' }, '42', []],
  [{ usernameClaim: 'email', groupsClaim: 'groups', groupsPrefix: 'oidc:' }, 'anna@example.com', ['oidc:dev']],
  [{ usernameClaim: 'email', usernamePrefix: 'id:', groupsClaim: 'hd' }, 'id:anna@example.com', ['example.com']],
  [{ groupsClaim: 'roles', requiredClaims: { hd: 'example.com' } }, `${url}#42`, []],
])('with %p names the user %s', (config, name, groups) => {
  expect(userOfClaims(claims, authenticatorOf({ url, clientId: 'nestor', ...config }))).toEqual({ name, groups });
});

it.each([
  [{ usernameClaim: 'name' }, {}, 'no claim name'],
  [{ usernameClaim: 'email' }, { email_verified: false }, 'not verified'],
  [{ requiredClaims: { hd: 'other.example' } }, {}, 'the claim hd'],
  [{ groupsClaim: 'groups' }, { groups: [1] }, 'not a list of strings'],
])('with %p refuses a token with %p', (config, more, reason) => {
  expect(() => userOfClaims({ ...claims, ...more }, authenticatorOf({ url, clientId: 'nestor', ...config }))).toThrow(
    reason,
  );
});

describe('expressions', () => {
  const authenticator = (more: object): JwtAuthenticator => ({
    issuer: { url, audiences: ['nestor'] },
    claimMappings: { username: { expression: "claims.email.split('@')[0]" }, ...more },
  });

  it('name the user, its groups, uid and extra values', () => {
    const mapped = authenticator({
      groups: { claim: '', expression: "claims['https://id.example/roles'].split(',')" },
      uid: { claim: 'sub' },
      extra: [
        { key: 'id.example/level', valueExpression: 'string(claims.level)' },
        { key: 'id.example/none', valueExpression: "''" },
      ],
    });
    expect(userOfClaims({ ...claims, 'https://id.example/roles': 'dev,,ops', level: 3 }, mapped)).toEqual({
      name: 'anna',
      groups: ['dev', 'ops'],
      uid: '42',
      extra: { 'id.example/level': ['3'] },
    });
  });

  it.each([
    [{ claimValidationRules: [{ expression: 'claims.exp < 10', message: 'too long' }] }, 'too long'],
    [{ claimValidationRules: [{ expression: 'claims.missing == 1' }] }, 'no such key: missing'],
    [{ userValidationRules: [{ expression: "!user.username.startsWith('a')", message: 'no a' }] }, 'no a'],
    [{ claimMappings: { username: { expression: 'claims.exp' } } }, 'the user name is not a string'],
  ])('with %j refuse the token', (more, reason) => {
    expect(() => userOfClaims({ ...claims, exp: 20 }, { ...authenticator({}), ...more })).toThrow(reason);
  });
});
