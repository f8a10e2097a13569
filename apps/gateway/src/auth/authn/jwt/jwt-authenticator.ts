import { type OidcConfig } from '../../../config';

interface ClaimOrExpression {
  readonly claim?: string;
  /** CEL, with the variable `claims`. */
  readonly expression?: string;
}

export interface PrefixedClaimOrExpression extends ClaimOrExpression {
  /** Before the value of the claim. */
  readonly prefix?: string;
}

/** Either a claim with its value, or an expression that must be true. */
export interface ClaimValidationRule extends ClaimOrExpression {
  readonly requiredValue?: string;
  readonly message?: string;
}

export interface UserValidationRule {
  /** CEL, with the variable `user`. */
  readonly expression?: string;
  readonly message?: string;
}

/** Which tokens are accepted, and which users they stand for. The fields are the same as in an AuthenticationConfiguration. */
export interface JwtAuthenticator {
  readonly issuer: {
    readonly url: string;
    readonly discoveryURL?: string;
    readonly certificateAuthority?: string;
    readonly audiences: readonly string[];
    readonly audienceMatchPolicy?: string;
    readonly egressSelectorType?: string;
  };
  readonly claimValidationRules?: readonly ClaimValidationRule[];
  readonly claimMappings: {
    readonly username: PrefixedClaimOrExpression;
    readonly groups?: PrefixedClaimOrExpression;
    readonly uid?: ClaimOrExpression;
    readonly extra?: readonly { readonly key?: string; readonly valueExpression?: string }[];
  };
  readonly userValidationRules?: readonly UserValidationRule[];
}

/** Converts kube-apiserver's `--oidc-*`. */
export function authenticatorOf(config: OidcConfig): JwtAuthenticator {
  const { url, caPem, clientId, usernameClaim = 'sub', groupsClaim, groupsPrefix = '', requiredClaims = {} } = config;
  return {
    issuer: { url, audiences: [clientId], ...(caPem === undefined ? {} : { certificateAuthority: caPem }) },
    claimValidationRules: Object.entries(requiredClaims).map(([claim, requiredValue]) => ({ claim, requiredValue })),
    claimMappings: {
      username: { claim: usernameClaim, prefix: usernamePrefixOf(config) },
      ...(groupsClaim === undefined ? {} : { groups: { claim: groupsClaim, prefix: groupsPrefix } }),
    },
  };
}

function usernamePrefixOf({ url, usernameClaim, usernamePrefix }: OidcConfig): string {
  if (usernamePrefix === undefined) return usernameClaim === 'email' ? '' : `${url}#`;
  return usernamePrefix === '-' ? '' : usernamePrefix;
}
