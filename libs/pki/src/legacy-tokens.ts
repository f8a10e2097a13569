import crypto from 'node:crypto';
import { jwtVerify, SignJWT } from 'jose';
import {
  algorithmOf,
  type ObjectIdentity,
  signatureKeys,
  signingAlgorithms,
  TokenError,
  toTokenError,
  keyId,
} from './tokens';

/** `iss` of tokens in Secrets, whatever the cluster's issuer is. */
const ISSUER = 'kubernetes/serviceaccount';
const PREFIX = 'kubernetes.io/serviceaccount';

/** The claims of a token in a Secret of type `kubernetes.io/service-account-token`. It has no expiration and no audience. */
export interface LegacyTokenClaims {
  readonly namespace: string;
  readonly serviceAccount: ObjectIdentity;
  readonly secretName: string;
}

/** Issues the token for such a Secret. @param keyPem the private key that signs ServiceAccount tokens */
export async function issueLegacyToken(
  keyPem: string,
  { namespace, serviceAccount, secretName }: LegacyTokenClaims,
): Promise<string> {
  const key = crypto.createPrivateKey(keyPem);
  return new SignJWT({
    [`${PREFIX}/namespace`]: namespace,
    [`${PREFIX}/secret.name`]: secretName,
    [`${PREFIX}/service-account.name`]: serviceAccount.name,
    [`${PREFIX}/service-account.uid`]: serviceAccount.uid,
  })
    .setProtectedHeader({ alg: algorithmOf(key), kid: keyId(crypto.createPublicKey(key)) })
    .setIssuer(ISSUER)
    .setSubject(`system:serviceaccount:${namespace}:${serviceAccount.name}`)
    .sign(key);
}

/**
 * Verifies tokens from Secrets. The returned function rejects with `TokenError` for all other tokens. The caller must check
 * whether the Secret still contains the token.
 * @param keyPems public or private keys, PEM
 */
export function createLegacyTokenReader(keyPems: readonly string[]): (token: string) => Promise<LegacyTokenClaims> {
  const keyOf = signatureKeys(keyPems);
  return async (token) => {
    const { payload } = await jwtVerify(token, keyOf, { algorithms: signingAlgorithms, issuer: ISSUER }).catch(
      (error: unknown) => {
        throw toTokenError(error);
      },
    );
    const claim = (name: string): string => {
      const value = payload[`${PREFIX}/${name}`];
      if (typeof value !== 'string' || value === '') throw new TokenError(`token has no claim ${name}`, false);
      return value;
    };
    const claims = {
      namespace: claim('namespace'),
      serviceAccount: { name: claim('service-account.name'), uid: claim('service-account.uid') },
      secretName: claim('secret.name'),
    };
    if (payload.sub !== `system:serviceaccount:${claims.namespace}:${claims.serviceAccount.name}`)
      throw new TokenError('sub claim is invalid', false);
    return claims;
  };
}
