import { type UserInfo } from '#kinds';
import { type GatewayConfig } from '../../config';

/** Authenticates tokens of one type. */
export interface TokenAuthenticator {
  /**
   * @returns undefined if the token is of another type
   * @throws Unauthorized if the token is invalid or has expired
   */
  authenticate(token: string): Promise<UserInfo | undefined>;
}

/** The keys whose ServiceAccount tokens are accepted. */
export function verificationKeys({ serviceAccounts }: GatewayConfig): readonly string[] {
  return [serviceAccounts.keyPem, ...(serviceAccounts.verificationKeyPems ?? [])];
}
