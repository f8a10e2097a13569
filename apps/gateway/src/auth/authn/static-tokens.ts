import { createHash } from 'node:crypto';
import { Inject, Injectable } from '@nestjs/common';
import { type UserInfo } from '#kinds';
import { type GatewayConfig, type StaticToken } from '../../config';
import { CONFIG } from '../../core/tokens';
import { type TokenAuthenticator } from './token-authenticator';

/** Parses a token file in upstream's format: `token,user,uid,"group1,group2"` on each line. */
export function parseTokenFile(text: string): StaticToken[] {
  return text
    .split('\n')
    .map((line) => line.trim())
    .filter((line) => line !== '' && !line.startsWith('#'))
    .map((line) => {
      const cells = [...line.matchAll(/(?:^|,)(?:"((?:[^"]|"")*)"|([^,]*))/g)].map(
        ([, quoted, plain]) => quoted?.replaceAll('""', '"') ?? plain ?? '',
      );
      const [token = '', user = '', uid = '', groups = ''] = cells;
      return { token, user, uid, groups: groups.split(',').filter((group) => group !== '') };
    });
}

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
