import { Inject, Injectable } from '@nestjs/common';
import { type Author, authErrors, type KeyRange, type KeyValueStore, type StoreAdministration } from '#store';
import { type Caller, type Credentials } from './call';
import { DEPENDENCIES, type StoreServerDependencies } from './config';

class AuthenticatedCaller implements Caller {
  constructor(
    private readonly administration: StoreAdministration,
    readonly author: Author,
  ) {}

  get store(): KeyValueStore {
    return this.administration.authorized(this.author);
  }

  checkRead(range: KeyRange): void {
    this.administration.auth.check(this.author, 'read', range);
  }

  checkUser(): void {
    this.administration.auth.checkUser(this.author);
  }

  checkAdmin(): void {
    this.administration.auth.checkAdmin(this.author);
  }
}

/** A caller of a store without authentication: every check passes. */
class UnrestrictedCaller implements Caller {
  readonly author: Author = { user: '', revision: 0 };

  constructor(readonly store: KeyValueStore) {}

  checkRead(): void {
    // Allowed.
  }

  checkUser(): void {
    // Allowed.
  }

  checkAdmin(): void {
    // Allowed.
  }
}

/** Identifies callers by their token or by the common name of their client certificate. */
@Injectable()
export class Authenticator {
  constructor(@Inject(DEPENDENCIES) private readonly dependencies: StoreServerDependencies) {}

  /**
   * Another member may have issued the token a moment ago. Resolves when this member has applied the log far enough to know it.
   * @returns undefined if there is nothing to wait for
   */
  ready(credentials: Credentials): Promise<void> | undefined {
    const { administration } = this.dependencies.store;
    if (administration?.auth.isEnabled !== true) return undefined;
    const { token } = credentials;
    return token === undefined ? undefined : administration.settleToken(token);
  }

  /** No credentials: the caller is anonymous, which some methods allow. @throws StoreError if the token is invalid */
  authenticate(credentials: Credentials): Caller {
    const { administration } = this.dependencies.store;
    if (administration === undefined) return new UnrestrictedCaller(this.dependencies.store);
    const { isEnabled, revision } = administration.auth;
    const user = isEnabled ? userOf(administration, credentials) : '';
    return new AuthenticatedCaller(administration, { user, revision });
  }
}

function userOf(administration: StoreAdministration, { token, commonName = '' }: Credentials): string {
  if (token === undefined) return commonName;
  const user = administration.userOf(token);
  if (user === undefined) throw authErrors.invalidAuthToken();
  return user;
}
