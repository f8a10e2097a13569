import { type IncomingMessage } from 'node:http';
import { type SubjectAccessReview, type TokenReview } from '#api';
import { type ObjectClient } from '#client';
import { serviceUnavailable } from '#machinery';
import { silentLogger } from '#telemetry';
import { FakeClock } from '#testing';
import { DelegatedAccess, kubeletLifetimes } from './delegated-access';

/** An API that knows the tokens `reader` and `other`. Only `reader` may get /metrics. */
class Api {
  readonly reviews: string[] = [];
  isAvailable = true;

  readonly client = {
    create: async (_resource: unknown, review: TokenReview | SubjectAccessReview) => {
      if (!this.isAvailable) throw serviceUnavailable('no gateway');
      if ('token' in review.spec) {
        const { token = '' } = review.spec;
        this.reviews.push(`token ${token}`);
        const isKnown = ['reader', 'other'].includes(token);
        return { ...review, status: isKnown ? { authenticated: true, user: { username: token } } : { user: {} } };
      }
      const { user, nonResourceAttributes } = (review as SubjectAccessReview).spec;
      this.reviews.push(`${user} ${nonResourceAttributes?.verb} ${nonResourceAttributes?.path}`);
      return { ...review, status: { allowed: user === 'reader' && nonResourceAttributes?.path === '/metrics' } };
    },
  } as unknown as Pick<ObjectClient, 'create'>;

  take(): string[] {
    return this.reviews.splice(0);
  }
}

const request = (authorization?: string, url = '/metrics?x=1') =>
  ({ method: 'GET', url, headers: { authorization } }) as IncomingMessage;

function setUp(lifetimes = kubeletLifetimes) {
  const clock = new FakeClock();
  const api = new Api();
  return { clock, api, access: new DelegatedAccess({ client: api.client, clock, logger: silentLogger(), lifetimes }) };
}

test('admits users that may get the path', async () => {
  const { access, api } = setUp();
  await access.admit(request('Bearer reader'));
  expect(api.take()).toEqual(['token reader', 'reader get /metrics']);
  await expect(access.admit(request('bearer other'))).rejects.toMatchObject({
    code: 403,
    message: 'forbidden: User "other" cannot get path "/metrics"',
  });
});

test.each([undefined, '', 'Basic cmVhZGVy', 'Bearer', 'Bearer wrong'])('returns 401 to %p', async (authorization) => {
  const { access } = setUp();
  await expect(access.admit(request(authorization))).rejects.toMatchObject({ code: 401, message: 'Unauthorized' });
});

test('keeps responses for the lifetimes of the kubelet', async () => {
  const { access, api, clock } = setUp();
  await access.admit(request('Bearer reader'));
  await access.admit(request('Bearer other')).catch(() => undefined);
  api.take();
  const scrape = async (): Promise<string[]> => {
    await Promise.all([
      access.admit(request('Bearer reader')),
      access.admit(request('Bearer other')).catch(() => undefined),
    ]);
    return api.take();
  };
  await clock.advance(29_000);
  expect(await scrape()).toEqual([]);
  await clock.advance(1000);
  expect(await scrape()).toEqual(['other get /metrics']);
  await clock.advance(90_000);
  expect((await scrape()).sort()).toEqual(['other get /metrics', 'token other', 'token reader']);
  await clock.advance(180_000);
  expect(await scrape()).toContain('reader get /metrics');
});

test('concurrent requests with one token cause one review', async () => {
  const { access, api } = setUp();
  await Promise.all(Array.from({ length: 10 }, () => access.admit(request('Bearer reader'))));
  expect(api.take()).toEqual(['token reader', 'reader get /metrics']);
});

test('limits pending reviews', async () => {
  const { access, api } = setUp();
  const results = await Promise.allSettled(
    Array.from({ length: 150 }, (_, index) => access.authenticate(request(`Bearer wrong-${index}`))),
  );
  const codes = results.map((result) => (result.status === 'rejected' ? (result.reason as { code: number }).code : 0));
  expect(codes.filter((code) => code === 401)).toHaveLength(100);
  expect(codes.filter((code) => code === 429)).toHaveLength(50);
  expect(api.take()).toHaveLength(100);
  await access.authenticate(request('Bearer reader'));
});

test('does not remember that the API was unavailable', async () => {
  const { access, api } = setUp();
  api.isAvailable = false;
  await expect(access.admit(request('Bearer reader'))).rejects.toMatchObject({ code: 401 });
  const action = { nonResourceAttributes: { verb: 'get', path: '/metrics' } };
  await expect(access.isAllowed({ username: 'reader' }, action)).rejects.toMatchObject({ code: 503 });
  api.isAvailable = true;
  await access.admit(request('Bearer reader'));
});
