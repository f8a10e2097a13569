import { type IncomingMessage } from 'node:http';
import { Injectable } from '@nestjs/common';
import { getOrCreate } from '#machinery';
import { SessionCookie } from './cookie';
import { OidcService } from './oidc.service';
import { type Session } from './session';
import { SessionStore } from './session-store';

/** Finds the session of a request, with credentials that are valid now. */
@Injectable()
export class SessionFinder {
  /** By session ID, since issuers may accept a refresh token only once. */
  private readonly renewing = new Map<string, Promise<Session | undefined>>();

  constructor(
    private readonly cookie: SessionCookie,
    private readonly store: SessionStore,
    private readonly oidc: OidcService,
  ) {}

  /** Undefined without a session, or if it has ended. */
  async find(request: Pick<IncomingMessage, 'headers'>): Promise<Session | undefined> {
    const secret = this.cookie.secretOf(request);
    const session = secret === undefined ? undefined : await this.store.find(secret);
    if (secret === undefined || session === undefined || !this.oidc.mustRenew(session.credentials)) return session;
    return getOrCreate(this.renewing, session.id, () =>
      this.renew(secret, session).finally(() => this.renewing.delete(session.id)),
    );
  }

  /** Ends the session if the issuer does not renew its token. */
  private async renew(secret: string, session: Session): Promise<Session | undefined> {
    const credentials = await this.oidc.renew(session.credentials);
    if (credentials !== undefined) return this.store.renew(secret, session, credentials);
    await this.store.delete(session);
    return undefined;
  }
}
