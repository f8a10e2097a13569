import { type Harness, startHarness } from '../../testing/harness';
import { Http2Client } from '../../testing/http2-client';

const reviews = '/apis/authentication.k8s.io/v1/selfsubjectreviews';

describe('impersonation', () => {
  let harness: Harness;
  beforeAll(async () => (harness = await startHarness()));
  afterAll(() => harness.stop());

  it('keeps commas and UTF-8 in the values of headers, in both versions of HTTP', async () => {
    const headers = {
      'impersonate-user': Buffer.from('jörg').toString('latin1'),
      'impersonate-group': ['CN=Dev, OU=Berlin', 'ops'],
      'impersonate-extra-a%2fb': 'x, y',
      'impersonate-extra-100%': 'z',
    };
    const userInfo = {
      username: 'jörg',
      groups: ['CN=Dev, OU=Berlin', 'ops', 'system:authenticated'],
      extra: { 'a/b': ['x, y'], '100%': ['z'] },
    };
    expect((await harness.call('POST', reviews, { body: {}, headers })).body.status).toEqual({ userInfo });
    const client = new Http2Client(harness);
    expect(JSON.parse((await client.call('POST', reviews, {}, headers)).text).status).toEqual({ userInfo });
    client.session.destroy();
  });
});
