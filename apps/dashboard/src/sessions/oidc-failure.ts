import { ApiError } from '#machinery';

/**
 * Why a sign-in with OpenID Connect has failed, for the page:
 *
 * - `other-browser`: the issuer's response does not belong to a sign-in that this browser began in the last ten minutes
 * - `refused`: the issuer refuses, with an error code of OAuth 2.0 or OpenID Connect
 * - `unknown-user`: the API server does not accept the issuer's token
 * - `failed`: anything else. The log of the dashboard has the details
 */
export type OidcFailure = 'other-browser' | 'refused' | 'unknown-user' | 'failed';

/** The user cannot sign in for a reason that the page may show. */
export class OidcSignInError extends Error {
  constructor(
    readonly reason: OidcFailure,
    message: string,
    readonly code?: string,
  ) {
    super(message);
  }
}

/** Error codes are names such as `access_denied` (RFC 6749, 4.1.2.1). Other text could come from anybody who writes a link. */
const codePattern = /^[a-z_]{1,40}$/;

/** The address of the sign-in page, which shows the reason. It stands after `#`, so that no server logs it. */
export function signInPageFor(error: unknown): string {
  const query = new URLSearchParams({ error: reasonOf(error) });
  const code = error instanceof OidcSignInError ? error.code : undefined;
  if (code !== undefined && codePattern.test(code)) query.set('issuer', code);
  return `/login#${query.toString()}`;
}

function reasonOf(error: unknown): OidcFailure {
  if (error instanceof OidcSignInError) return error.reason;
  return error instanceof ApiError && error.code === 401 ? 'unknown-user' : 'failed';
}
