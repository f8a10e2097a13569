import { createHash, createPrivateKey } from 'node:crypto';
import { errors, jwtVerify, SignJWT } from 'jose';

/** What a gateway knows about a subscriber to the public bus. */
export interface SubscriberClaims {
  readonly user: string;
  readonly groups: readonly string[];
  /** The subscriber proves that it has the seed of this NATS key. */
  readonly publicKey: string;
  /** Patterns of the subjects that the token is limited to. Absent: RBAC alone decides. */
  readonly subjects?: readonly string[];
  /** Milliseconds since the epoch; a whole second. */
  readonly expiresAt: number;
}

const algorithm = 'HS256';

/**
 * Issues and verifies the tokens of subscribers. Their key is derived from the key of ServiceAccount tokens, which all gateways share.
 * Neither the API nor a broker accepts them.
 */
export class SubscriberTokens {
  private readonly key: Uint8Array;

  constructor(serviceAccountKeyPem: string) {
    const { d: secret } = createPrivateKey(serviceAccountKeyPem).export({ format: 'jwk' });
    this.key = new Uint8Array(createHash('sha256').update(`bus subscribers ${secret}`).digest());
  }

  issue({ user, groups, publicKey, subjects, expiresAt }: SubscriberClaims): Promise<string> {
    // NATS clients expect the key in `sub` and the user in `name`.
    return new SignJWT({ name: user, groups, subjects })
      .setProtectedHeader({ alg: algorithm })
      .setSubject(publicKey)
      .setExpirationTime(expiresAt / 1000)
      .sign(this.key);
  }

  async verify(token: string, now: number): Promise<SubscriberClaims | 'expired' | 'invalid'> {
    type Payload = Pick<SubscriberClaims, 'groups' | 'subjects'> & { name: string; sub: string; exp: number };
    try {
      const options = { algorithms: [algorithm], currentDate: new Date(now) };
      const { name, groups, sub, subjects, exp } = (await jwtVerify<Payload>(token, this.key, options)).payload;
      return { user: name, groups, publicKey: sub, subjects, expiresAt: exp * 1000 };
    } catch (error) {
      if (error instanceof errors.JWTExpired) return 'expired';
      if (error instanceof errors.JOSEError) return 'invalid';
      throw error;
    }
  }
}
