import { type KeyPair } from '#pki';

/** What a user authenticates to the API server with. */
export type Credentials = TokenCredentials | KeyPair;

export interface TokenCredentials {
  readonly token: string;
  /** For tokens of an OpenID Connect issuer. */
  readonly renewal?: {
    /** Milliseconds since the epoch. */
    readonly expiresAt: number;
    readonly refreshToken?: string;
  };
}

export interface SessionUser {
  readonly name: string;
  readonly groups: readonly string[];
}
