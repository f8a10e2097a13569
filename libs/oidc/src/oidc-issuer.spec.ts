import { exportJWK, generateKeyPair, type JWK, type JWTPayload, SignJWT } from 'jose';
import { once } from 'node:events';
import https from 'node:https';
import { type AddressInfo } from 'node:net';
import { systemClock } from '#machinery';
import { createCa, issueCertificate } from '#pki';
import { type AuthorizationRequest, OidcClient } from './oidc-client';
import { OidcIssuer } from './oidc-issuer';

describe('OidcIssuer', () => {
  let server: https.Server;
  let issuer: OidcIssuer;
  let url: string;
  let keys: JWK[];
  let isDown: boolean;
  let aheadMs: number;
  let tokens: object;
  let authorization: string | undefined;
  const nowSeconds = (): number => Math.floor((Date.now() + aheadMs) / 1000);

  /** Publishes a new key. @returns a function that signs with it */
  async function addKey(kid?: string): Promise<(claims?: JWTPayload) => Promise<string>> {
    const { publicKey, privateKey } = await generateKeyPair('ES256');
    const id = kid === undefined ? {} : { kid };
    keys.push({ ...(await exportJWK(publicKey)), ...id });
    return (claims) =>
      new SignJWT({ iss: url, aud: 'c', sub: 'ann', iat: nowSeconds(), exp: nowSeconds() + 600, ...claims })
        .setProtectedHeader({ alg: 'ES256', ...id })
        .sign(privateKey);
  }
  const userOf = async (token: Promise<string>): Promise<unknown> => (await issuer.verify(await token, ['c'])).sub;

  beforeEach(async () => {
    [keys, isDown, aheadMs] = [[], false, 0];
    const ca = await createCa('issuer', Date.now());
    const request = { commonName: 'issuer', ipAddresses: ['127.0.0.1'], usages: ['server'] } as const;
    const { certificatePem: cert, keyPem: key } = await issueCertificate(ca, request, Date.now());
    server = https.createServer({ cert, key }, (incoming, response) => {
      if (incoming.url === '/token') {
        ({ authorization } = incoming.headers);
        const body = JSON.stringify({ access_token: 'a', token_type: 'Bearer', ...tokens });
        return void response.writeHead('error' in tokens ? 400 : 200, { 'content-type': 'application/json' }).end(body);
      }
      const endpoints = {
        jwks_uri: `${url}/keys`,
        authorization_endpoint: `${url}/auth`,
        token_endpoint: `${url}/token`,
      };
      const metadata = {
        issuer: url,
        ...endpoints,
        scopes_supported: ['openid', 'email'],
        id_token_signing_alg_values_supported: ['ES256'],
      };
      response.writeHead(isDown ? 503 : 200).end(JSON.stringify(incoming.url === '/keys' ? { keys } : metadata));
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const clock = { ...systemClock, now: () => Date.now() + aheadMs, monotonic: () => aheadMs };
    issuer = new OidcIssuer({ url, caPem: ca.certificatePem, algorithms: ['ES256'], clock });
  });
  afterEach(async () => {
    await issuer.close();
    server.closeAllConnections();
    await once(server.close(), 'close');
  });

  it('keeps its keys while the issuer is down', async () => {
    const sign = await addKey('a');
    await userOf(sign());
    [isDown, aheadMs] = [true, 86_400_000];
    expect([await userOf(sign()), await userOf(sign())]).toEqual(['ann', 'ann']);
    await expect(userOf((await addKey('b'))())).rejects.toThrow('status 503');
  });

  it.each([['b'], ['a'], [undefined]])('finds a new key with the ID %s', async (kid) => {
    await userOf((await addKey('a'))());
    aheadMs = 2000;
    expect(await userOf((await addKey(kid))())).toBe('ann');
  });

  it('refuses a key that the issuer does not publish', async () => {
    await addKey('a');
    const sign = await addKey('a');
    keys.pop();
    await expect(userOf(sign())).rejects.toThrow('signature verification failed');
  });

  it('allows a minute of clock skew for nbf, and none for exp', async () => {
    const sign = await addKey('a');
    expect(await userOf(sign({ nbf: nowSeconds() + 50 }))).toBe('ann');
    await expect(userOf(sign({ nbf: nowSeconds() + 300 }))).rejects.toThrow('"nbf" claim timestamp check failed');
    await expect(userOf(sign({ exp: nowSeconds() - 2 }))).rejects.toThrow('"exp" claim timestamp check failed');
  });

  it('asks for offline_access only if the issuer offers it', async () => {
    const client = new OidcClient({ issuer, clientId: 'c', scopes: ['groups', 'offline_access'] });
    const { url: address } = await client.begin('https://localhost/');
    expect(new URL(address).searchParams.get('scope')).toBe('openid groups');
  });

  describe('a sign-in', () => {
    const request: AuthorizationRequest = { state: 's', nonce: 'n', verifier: 'v' };
    const client = (): OidcClient => new OidcClient({ issuer, clientId: 'c', clientSecret: 'a-b c', scopes: [] });
    const finish = (): Promise<unknown> => client().finish(new URL('https://localhost/?code=1&state=s'), request);

    it('sends the secret, and keeps the refresh token unless there is a new one', async () => {
      const idToken = await (await addKey('a'))({ nonce: 'n' });
      tokens = { id_token: idToken, refresh_token: 'r' };
      expect(await finish()).toMatchObject({ idToken, refreshToken: 'r' });
      expect(authorization).toBe(`Basic ${btoa('c:a-b%20c')}`);
      tokens = { id_token: idToken };
      expect(await client().refresh('r')).toMatchObject({ idToken, refreshToken: 'r' });
    });

    it('fails with a token for another request, or with a wrong signature', async () => {
      tokens = { id_token: await (await addKey('a'))({ nonce: 'other' }) };
      await expect(finish()).rejects.toThrow('"nonce"');
      tokens = { id_token: await (await addKey('a'))({ nonce: 'n' }) };
      keys.pop();
      await expect(finish()).rejects.toThrow('signature verification failed');
    });

    it('fails with the reason that the issuer gives', async () => {
      tokens = { error: 'invalid_grant', error_description: 'the code was used' };
      await expect(finish()).rejects.toThrow('the OIDC issuer refuses: the code was used');
    });
  });
});
