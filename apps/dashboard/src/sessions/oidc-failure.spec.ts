import { unauthorized } from '#machinery';
import { OidcSignInError, signInPageFor } from './oidc-failure';

describe('the sign-in page after a failed OIDC sign-in', () => {
  it('gets the reason and the error code of the issuer', () => {
    const refused = new OidcSignInError('refused', 'the issuer refuses', 'access_denied');
    expect(signInPageFor(refused)).toBe('/login#error=refused&issuer=access_denied');
    expect(signInPageFor(unauthorized())).toBe('/login#error=unknown-user');
  });

  it('shows no text from unexpected errors', () => {
    expect(signInPageFor(new Error('secret'))).toBe('/login#error=failed');
    for (const code of ['<script>', 'Call 555 1234', 'a'.repeat(41), '']) {
      expect(signInPageFor(new OidcSignInError('refused', 'the issuer refuses', code))).toBe('/login#error=refused');
    }
  });
});
