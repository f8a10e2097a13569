import { Readable } from 'node:stream';
import { FakeClock } from '#testing';
import { type Access, Authorizer } from './authorizer';
import { endpointsOf } from './endpoints';
import { RegistryHttp } from './registry-http';

const scope = 'repository:app:pull';
const [endpoint] = endpointsOf('registry.example', {});
const access: Access = { endpoint: endpoint!, scope, credentials: { username: 'alice', password: 'secret' } };

/** An authorizer whose token server responds with `body`, and the URLs of its token requests. */
function authorizerWith(body: object) {
  const clock = new FakeClock();
  const requests: URL[] = [];
  const http = new RegistryHttp(clock);
  jest.spyOn(http, 'get').mockImplementation((_, url) => {
    requests.push(new URL(url));
    const content = Readable.from([Buffer.from(JSON.stringify(body))]) as never;
    return Promise.resolve({ status: 200, headers: {}, url, method: 'GET', body: content });
  });
  const authorizer = new Authorizer(http, clock);
  const meetChallenge = (challenge: string) =>
    authorizer.meetChallenge(access, challenge, { clock, random: () => 0, signal: new AbortController().signal });
  return { authorizer, meetChallenge, clock, requests };
}

test.each([
  ['scope="repository:app:pull"', [scope]],
  [
    'scope="repository:mirror/app:pull,push registry:catalog:*"',
    ['repository:mirror/app:pull,push', 'registry:catalog:*', scope],
  ],
  ['scope=""', [scope]],
  ['error="invalid_token"', [scope]],
])('a token request has the scopes of the challenge and of the request: %s', async (parameter, scopes) => {
  const { meetChallenge, requests } = authorizerWith({ token: 't' });
  expect(
    await meetChallenge(`Negotiate abc==, Bearer realm="https://auth.example/token?a=b",service="x, y",${parameter}`),
  ).toBe('Bearer t');
  expect(requests[0]?.searchParams.getAll('scope')).toEqual(scopes);
  expect(requests[0]?.searchParams.get('service')).toBe('x, y');
  expect(requests[0]?.searchParams.get('a')).toBe('b');
});

test('a token request has no service if the challenge has none', async () => {
  const { meetChallenge, requests } = authorizerWith({ access_token: 't' });
  expect(await meetChallenge('Bearer realm="https://auth.example/token"')).toBe('Bearer t');
  expect(requests[0]?.searchParams.has('service')).toBe(false);
});

test.each([
  ['no lifetime', {}, 60],
  ['a lifetime', { expires_in: 300 }, 300],
  ['a lifetime as text', { expires_in: '300' }, 300],
  [
    'an earlier issue time',
    { expires_in: 300, issued_at: new Date(new FakeClock().now() - 100_000).toISOString() },
    200,
  ],
  ['a lifetime below the minimum', { expires_in: 1 }, 60],
])('a token with %s is cached until shortly before it expires', async (_, body, seconds) => {
  const { authorizer, meetChallenge, clock } = authorizerWith({ token: 't', ...body });
  await meetChallenge('Bearer realm="https://auth.example/token"');
  await clock.advance((seconds - 6) * 1000);
  expect(authorizer.known(access)).toBe('Bearer t');
  await clock.advance(2000);
  expect(authorizer.known(access)).toBeUndefined();
});
