import { X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { genericServerResponse } from '#machinery';
import { jsonWebKeySet, openIdConfiguration } from '#pki';
import { requireJson } from '../../core/request/accept';
import { jsonResult } from '../../core/request/api-result';
import { type PathRoute } from '../../core/request/path-route';

const configurationPath = '/.well-known/openid-configuration';
const keySetPath = '/openid/v1/jwks';

interface IssuerOptions {
  readonly issuer: string;
  readonly jwksUri?: string;
  readonly readKeys: () => Promise<readonly string[]>;
  /** The gateway's serving certificate. */
  readonly certificatePem: string;
}

/**
 * Serves the OpenID Connect discovery document and the keys with which others verify service account tokens (KEP-1393).
 */
export function issuerRoute(
  { issuer, jwksUri, readKeys, certificatePem }: IssuerOptions,
  serverAddress: () => string,
): PathRoute {
  const respond = (document: unknown, contentType: string) => {
    const result = jsonResult(200, document);
    return {
      ...result,
      headers: { ...result.headers, 'content-type': contentType, 'cache-control': 'public, max-age=3600' },
    };
  };
  return async (request) => {
    const { path, method } = request;
    const place = path.replace(/\/$/, '');
    if (place !== configurationPath && place !== keySetPath) return undefined;
    if (method !== 'GET') throw genericServerResponse(405);
    const keyPems = await readKeys();
    if (place === keySetPath) return respond(await jsonWebKeySet(keyPems), 'application/jwk-set+json');
    requireJson(request.header('accept'));
    const address = verifiableAddress(serverAddress(), certificatePem);
    return respond(
      openIdConfiguration(issuer, jwksUri ?? `https://${address}${keySetPath}`, keyPems),
      'application/json',
    );
  };
}

/**
 * The gateway's address if its certificate is valid for it, otherwise the name of the Service `default/kubernetes`. The
 * address of a gateway in a container is not known when its certificate is issued.
 */
function verifiableAddress(address: string, certificatePem: string): string {
  const host = address.slice(0, address.lastIndexOf(':'));
  const certificate = new X509Certificate(certificatePem);
  const match = isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host);
  return match === undefined ? 'kubernetes.default.svc' : address;
}
