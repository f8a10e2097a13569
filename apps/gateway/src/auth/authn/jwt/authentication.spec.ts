import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestResponse, type Harness, startHarness } from '../../../testing/harness';
import { startTokenIssuer, type TokenIssuer } from '../../../testing/token-issuer';

describe('users of an AuthenticationConfiguration', () => {
  let issuers: readonly TokenIssuer[];
  let harness: Harness;
  let directory: string;

  const whoAmI = (token: string): Promise<TestResponse> =>
    harness.call('POST', '/apis/authentication.k8s.io/v1/selfsubjectreviews', {
      body: { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview' },
      headers: { authorization: token },
    });

  beforeAll(async () => {
    issuers = await Promise.all([startTokenIssuer(), startTokenIssuer()]);
    directory = mkdtempSync(join(tmpdir(), 'nestor-authentication-'));
    const path = join(directory, 'authentication.json');
    const jwt = issuers.map(({ url, caPem }, index) => ({
      issuer: { url, certificateAuthority: caPem, audiences: ['nestor', 'other'], audienceMatchPolicy: 'MatchAny' },
      claimMappings: {
        username: { expression: `'${index}:' + claims.repository` },
        extra: [{ key: 'ci.example/ref', valueExpression: 'claims.ref' }],
      },
      claimValidationRules: [{ expression: "claims.ref != 'fork'", message: 'forks have no access' }],
    }));
    const anonymous = { enabled: true, conditions: [{ path: '/readyz' }] };
    const content = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt, anonymous };
    writeFileSync(path, JSON.stringify(content));
    harness = await startHarness(undefined, { authenticationConfigPath: path });
  });
  afterAll(async () => {
    await harness.stop();
    for (const issuer of issuers) issuer.stop();
    rmSync(directory, { recursive: true });
  });

  it('come from several issuers', async () => {
    for (const [index, issuer] of issuers.entries()) {
      const token = await issuer.sign({ repository: 'web', ref: 'main' }, 'other');
      expect((await whoAmI(`Bearer ${token}`)).body.status.userInfo).toEqual({
        username: `${index}:web`,
        groups: ['system:authenticated'],
        extra: { 'ci.example/ref': ['main'] },
      });
    }
  });

  it.each([
    ['a rule refuses', 'fork', 'nestor'],
    ['are for others', 'main', 'third'],
  ])('have no tokens that %s', async (_, ref, audience) => {
    const token = await issuers[0]?.sign({ repository: 'web', ref }, audience);
    expect((await whoAmI(`Bearer ${token}`)).status).toBe(401);
  });

  it('do without credentials only what the conditions allow', async () => {
    const status = async (path: string): Promise<number> =>
      (await harness.call('GET', path, { headers: { authorization: '' } })).status;
    expect([await status('/readyz?verbose'), await status('/version')]).toEqual([200, 401]);
  });
});
