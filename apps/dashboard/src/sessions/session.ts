import { type Credentials, type SessionUser } from '../cluster/credentials';

/** A signed-in browser. */
export interface Session {
  /** Identifies it in memory and the database, and is no secret. */
  readonly id: string;
  readonly user: SessionUser;
  readonly credentials: Credentials;
  readonly csrfToken: string;
  readonly expiresAt: Date;
}
