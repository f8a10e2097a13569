/** OpenID Connect: verifies ID tokens of an issuer, and signs users in. See README.md. */
export { OidcIssuer, type IdTokenClaims, type OidcIssuerOptions } from './src/oidc-issuer';
export { type AuthorizationRequest, OidcClient, type OidcTokens } from './src/oidc-client';
