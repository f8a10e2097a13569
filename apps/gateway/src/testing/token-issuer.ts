import { once } from 'node:events';
import { createServer } from 'node:https';
import { type AddressInfo } from 'node:net';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { createCa, issueCertificate } from '#pki';

/** An issuer of tokens, as another cluster or a CI system is: it publishes its keys, and signs nobody in. */
export interface TokenIssuer {
  readonly url: string;
  readonly caPem: string;
  sign(claims: Readonly<Record<string, unknown>>, audience: string): Promise<string>;
  stop(): void;
}

export async function startTokenIssuer(): Promise<TokenIssuer> {
  const ca = await createCa('issuer', Date.now());
  const request = { commonName: 'issuer', dnsNames: ['localhost'], usages: ['server'] } as const;
  const { certificatePem, keyPem } = await issueCertificate(ca, request, Date.now());
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const key = await exportJWK(publicKey);
  const server = createServer({ cert: certificatePem, key: keyPem }, (incoming, response) => {
    const documents: Readonly<Record<string, object>> = {
      '/.well-known/openid-configuration': { issuer: url, jwks_uri: `${url}/keys` },
      '/keys': { keys: [key] },
    };
    const document = documents[incoming.url ?? ''];
    response.writeHead(document === undefined ? 404 : 200, { 'content-type': 'application/json' });
    response.end(JSON.stringify(document ?? {}));
  });
  await once(server.listen(0, 'localhost'), 'listening');
  const url = `https://localhost:${(server.address() as AddressInfo).port}`;
  return {
    url,
    caPem: ca.certificatePem,
    sign: (claims, audience) =>
      new SignJWT(claims)
        .setProtectedHeader({ alg: 'ES256' })
        .setIssuer(url)
        .setAudience(audience)
        .setExpirationTime('1h')
        .sign(privateKey),
    stop() {
      server.close();
      server.closeAllConnections();
    },
  };
}
