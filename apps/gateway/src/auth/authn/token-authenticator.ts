import { hash } from 'node:crypto';
import { type UserInfo } from '#kinds';

/** A token that an authenticator has verified. */
export interface AcceptedToken {
  readonly user: UserInfo;
  /**
   * Called for each later request with the token. It repeats all checks whose result can change, such as expiration and revocation, but
   * not the check of the signature. If it returns false, or is absent, the token is verified anew.
   */
  readonly isStillValid?: () => boolean;
}

/** Authenticates tokens of one type. */
export interface TokenAuthenticator {
  /** Returns undefined for a token of another type. Throws Unauthorized if the token is invalid or has expired. */
  authenticate(token: string): Promise<AcceptedToken | undefined>;
}

/** Tokens are looked up by this hash, so that neither response times nor the memory of the process reveal them. */
export function digestOf(token: string): string {
  return hash('sha256', token, 'base64');
}
