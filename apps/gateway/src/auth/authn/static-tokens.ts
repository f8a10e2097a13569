import { createHash } from 'node:crypto';
import { Inject, Injectable } from '@nestjs/common';
import { type UserInfo } from '#kinds';
import { type GatewayConfig } from '../../config';
import { CONFIG } from '../../core/tokens';
import { type TokenAuthenticator } from './token-authenticator';

/**
 * Authenticates tokens from the configuration. Tokens are looked up by hash, so that response times reveal nothing
 * about them.
 */
@Injectable()
export class StaticTokenAuthenticator implements TokenAuthenticator {
  private readonly users: ReadonlyMap<string, UserInfo>;

  constructor(@Inject(CONFIG) { tokens = [] }: GatewayConfig) {
    this.users = new Map(
      tokens.map(({ token, user, uid, groups }) => [digest(token), { name: user, uid, groups } satisfies UserInfo]),
    );
  }

  authenticate(token: string): Promise<UserInfo | undefined> {
    return Promise.resolve(this.users.get(digest(token)));
  }
}

function digest(token: string): string {
  return createHash('sha256').update(token).digest('base64');
}
