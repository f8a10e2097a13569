import crypto from 'node:crypto';
import {
  type JWK,
  type JWTPayload,
  SignJWT,
  decodeJwt,
  decodeProtectedHeader,
  errors,
  exportJWK,
  jwtVerify,
} from 'jose';
import { type Clock, errorMessage, systemClock } from '#machinery';

export const signingAlgorithms = ['ES256', 'RS256'];

export function algorithmOf({ asymmetricKeyType }: crypto.KeyObject): string {
  return asymmetricKeyType === 'rsa' ? 'RS256' : 'ES256';
}

/** A new EC P-256 private key, PKCS #8 PEM. */
export function createSigningKey(): string {
  const { privateKey } = crypto.generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

export interface ObjectIdentity {
  readonly name: string;
  readonly uid: string;
}

/** The private claim `kubernetes.io` of a bound token (KEP-1205, KEP-4193). */
export interface BoundClaims {
  readonly namespace: string;
  readonly serviceaccount: ObjectIdentity;
  readonly pod?: ObjectIdentity;
  readonly secret?: ObjectIdentity;
  readonly node?: { readonly name: string; readonly uid?: string };
  /** Seconds since the epoch. A later use of the token shows that the client does not reload it. */
  readonly warnafter?: number;
}

export interface TokenClaims {
  /** `system:serviceaccount:<namespace>:<name>` */
  readonly subject: string;
  readonly audiences: readonly string[];
  /** Seconds since the epoch. */
  readonly issuedAt: number;
  readonly expiresAt: number;
  /** `jti`, audited as `authentication.kubernetes.io/credential-id`. */
  readonly id: string;
  readonly bound: BoundClaims;
}

export interface IssuedToken {
  readonly token: string;
  /** Seconds since the epoch. */
  readonly expiresAt: number;
}

export interface TokenIssuer {
  issue(request: {
    readonly bound: BoundClaims;
    readonly audiences: readonly string[];
    readonly expirationSeconds: number;
  }): Promise<IssuedToken>;
}

export interface TokenVerifier {
  /**
   * Verifies signature, lifetime and audience of a token, and resolves with its claims. Rejects with `TokenError` if it is not
   * valid. The caller must check whether the objects that it is bound to still exist.
   */
  verify(token: string, audiences: readonly string[]): Promise<TokenClaims>;
}

export class TokenError extends Error {
  override readonly name = 'TokenError';

  /** @param foreign whether the token was not issued here, so that another authenticator may accept it */
  constructor(
    message: string,
    readonly foreign: boolean,
    options?: ErrorOptions,
  ) {
    super(message, options);
  }
}

interface IssuerConfig {
  /** `iss`, a URL. */
  readonly issuer: string;
  /** Private key, PEM. The verifier may be given public keys. */
  readonly keyPem: string;
  readonly clock?: Clock;
  /** For tests. */
  readonly createId?: () => string;
}

export function createTokenIssuer({
  issuer,
  keyPem,
  clock = systemClock,
  createId = crypto.randomUUID,
}: IssuerConfig): TokenIssuer {
  const key = crypto.createPrivateKey(keyPem);
  const kid = keyId(crypto.createPublicKey(key));
  return {
    async issue({ bound, audiences, expirationSeconds }) {
      const now = Math.floor(clock.now() / 1000);
      const expiresAt = now + expirationSeconds;
      const token = await new SignJWT({ 'kubernetes.io': bound })
        .setProtectedHeader({ alg: algorithmOf(key), kid })
        .setAudience([...audiences])
        .setIssuer(issuer)
        .setIssuedAt(now)
        .setNotBefore(now)
        .setExpirationTime(expiresAt)
        .setJti(createId())
        .setSubject(`system:serviceaccount:${bound.namespace}:${bound.serviceaccount.name}`)
        .sign(key);
      return { token, expiresAt };
    },
  };
}

/** How far the clock of the machine that issued a token may be ahead, as upstream allows. */
const skewSeconds = 60;
const expired = 'service account token has expired';

/** Selects the key by `kid`. After a key rotation, also pass the old keys until their tokens have expired. */
export function createTokenVerifier({
  issuer,
  keyPems,
  findRsaKey,
  clock = systemClock,
}: {
  /** The accepted values of `iss`. */
  readonly issuer: string | readonly string[];
  /** Public or private keys, PEM. */
  readonly keyPems: readonly string[];
  /** Is asked for one more key by RS256 tokens of these issuers, until it has one. If it rejects, `verify` rejects with its error. */
  readonly findRsaKey?: () => Promise<string | undefined>;
  readonly clock?: Clock;
}): TokenVerifier {
  const issuers = [issuer].flat();
  let keyOf = signatureKeys(keyPems);
  let hasRsaKey = false;
  return {
    async verify(token, audiences) {
      const rsaKey = !hasRsaKey && isRsaTokenOf(issuers, token) ? await findRsaKey?.() : undefined;
      if (rsaKey !== undefined) {
        keyOf = signatureKeys([...keyPems, rsaKey]);
        hasRsaKey = true;
      }
      let payload: JWTPayload;
      try {
        const currentDate = new Date(clock.now());
        const options = { algorithms: signingAlgorithms, issuer: issuers, currentDate, clockTolerance: skewSeconds };
        ({ payload } = await jwtVerify(token, keyOf, options));
      } catch (error) {
        throw toTokenError(error);
      }
      const claims = readClaims(payload);
      // jose applies the tolerance to `exp`, too.
      if (claims.expiresAt * 1000 <= clock.now()) throw new TokenError(expired, false);
      if (!claims.audiences.some((audience) => audiences.includes(audience))) {
        throw new TokenError(
          `token audiences ${JSON.stringify(claims.audiences)} is invalid for the target audiences ${JSON.stringify(audiences)}`,
          false,
        );
      }
      return claims;
    },
  };
}

function isRsaTokenOf(issuers: readonly string[], token: string): boolean {
  try {
    return decodeProtectedHeader(token).alg === 'RS256' && issuers.includes(decodeJwt(token).iss ?? '');
  } catch {
    // `jwtVerify` reports what is wrong with the token.
    return false;
  }
}

/** Finds the key of a token by its `kid`. @throws TokenError for an unknown key */
export function signatureKeys(keyPems: readonly string[]): (header: { kid?: string }) => crypto.KeyObject {
  const keys = new Map(keyPems.map((pem) => crypto.createPublicKey(pem)).map((key) => [keyId(key), key]));
  return ({ kid }) => {
    const key = keys.get(kid ?? '');
    if (key === undefined) throw new TokenError('signed by an unknown key', true);
    return key;
  };
}

/** Converts an error of `jwtVerify`. */
export function toTokenError(error: unknown): TokenError {
  if (error instanceof TokenError) return error;
  if (error instanceof errors.JWTExpired) return new TokenError(expired, false, { cause: error });
  if (error instanceof errors.JWTClaimValidationFailed) {
    return new TokenError(error.message, error.claim === 'iss', { cause: error });
  }
  if (error instanceof errors.JWSSignatureVerificationFailed)
    return new TokenError('invalid signature', false, { cause: error });
  return new TokenError(errorMessage(error), true, { cause: error });
}

function readClaims(payload: JWTPayload): TokenClaims {
  const bound = payload['kubernetes.io'] as Partial<BoundClaims> | undefined;
  const account = bound?.serviceaccount;
  if (
    typeof bound?.namespace !== 'string' ||
    typeof account?.name !== 'string' ||
    typeof account.uid !== 'string' ||
    payload.exp === undefined ||
    payload.sub !== `system:serviceaccount:${bound.namespace}:${account.name}`
  ) {
    throw new TokenError('token has no valid service account claims', false);
  }
  return {
    subject: payload.sub,
    audiences: typeof payload.aud === 'string' ? [payload.aud] : (payload.aud ?? []),
    issuedAt: payload.iat ?? 0,
    expiresAt: payload.exp,
    id: payload.jti ?? '',
    bound: bound as BoundClaims,
  };
}

/** The `kid` of a key, derived like upstream's: the SHA-256 of the public key's DER, in base64url. */
export function keyId(publicKey: crypto.KeyObject): string {
  return crypto
    .createHash('sha256')
    .update(publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64url');
}

/** The document at `/openid/v1/jwks`, with which other services verify ServiceAccount tokens. */
export async function jsonWebKeySet(keyPems: readonly string[]): Promise<{ readonly keys: readonly JWK[] }> {
  const keys = await Promise.all(
    keyPems.map(async (pem) => {
      const key = crypto.createPublicKey(pem);
      return { use: 'sig', kid: keyId(key), alg: algorithmOf(key), ...(await exportJWK(key)) };
    }),
  );
  return { keys };
}

/** The document at `/.well-known/openid-configuration`. */
export function openIdConfiguration(
  issuer: string,
  jwksUri: string,
  keyPems: readonly string[],
): Readonly<Record<string, string | string[]>> {
  return {
    issuer,
    jwks_uri: jwksUri,
    response_types_supported: ['id_token'],
    subject_types_supported: ['public'],
    id_token_signing_alg_values_supported: [...new Set(keyPems.map((pem) => algorithmOf(crypto.createPublicKey(pem))))],
  };
}
