import { type UserInfo } from '#kinds';

/** Authenticates tokens of one type. */
export interface TokenAuthenticator {
  /**
   * @returns undefined if the token is of another type
   * @throws Unauthorized if the token is invalid or has expired
   */
  authenticate(token: string): Promise<UserInfo | undefined>;
}
