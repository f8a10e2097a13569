import { field, type FieldError, FieldPath, struct } from '#machinery';
import {
  boolean,
  type ConfigurationKind,
  decodeConfiguration,
  invalidFile,
  list,
  requireValid,
  string,
} from '../../../core/configuration/configuration-file';
import { type JwtAuthenticator } from './jwt-authenticator';
import { validateAuthenticator } from './validation';

/** What an AuthenticationConfiguration says about requests without credentials. */
export interface AnonymousConfig {
  readonly enabled?: boolean;
  /** The paths for which they are accepted. Default: all. */
  readonly conditions?: readonly { readonly path?: string }[];
}

export interface AuthenticationConfiguration {
  readonly jwt: readonly JwtAuthenticator[];
  readonly anonymous?: AnonymousConfig;
}

const claimOrExpression = { claim: string, expression: string };
const prefixed = struct('PrefixedClaimOrExpression', { ...claimOrExpression, prefix: string });
const file: ConfigurationKind = {
  title: 'the authentication configuration',
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'AuthenticationConfiguration',
  fields: {
    jwt: list(
      struct('JWTAuthenticator', {
        issuer: struct('Issuer', {
          url: string,
          discoveryURL: string,
          certificateAuthority: string,
          audiences: list(string),
          audienceMatchPolicy: string,
          egressSelectorType: string,
        }),
        claimValidationRules: list(
          struct('ClaimValidationRule', { ...claimOrExpression, requiredValue: string, message: string }),
        ),
        claimMappings: struct('ClaimMappings', {
          username: prefixed,
          groups: prefixed,
          uid: struct('ClaimOrExpression', claimOrExpression),
          extra: list(struct('ExtraMapping', { key: string, valueExpression: string })),
        }),
        userValidationRules: list(struct('UserValidationRule', { expression: string, message: string })),
      }),
    ),
    anonymous: struct('AnonymousAuthConfig', {
      enabled: boolean,
      conditions: list(struct('AnonymousAuthCondition', { path: string })),
    }),
  },
};
const maximumAuthenticators = 64;

/**
 * Reads upstream's AuthenticationConfiguration, YAML or JSON.
 * @param serviceAccountIssuer its tokens have an authenticator of their own
 * @throws SettingsError with all problems
 */
export function parseAuthenticationConfiguration(
  text: string,
  serviceAccountIssuer: string,
): AuthenticationConfiguration {
  const { content, strictErrors } = decodeConfiguration<AuthenticationConfiguration>(text, file);
  if (strictErrors.length > 0) throw invalidFile(file.title, strictErrors);
  const { jwt = [], anonymous } = content;
  requireValid(file.title, [...validateAll(jwt, serviceAccountIssuer), ...validateAnonymous(anonymous)]);
  return { jwt, ...(anonymous === undefined ? {} : { anonymous }) };
}

function validateAll(authenticators: readonly JwtAuthenticator[], serviceAccountIssuer: string): FieldError[] {
  const root = FieldPath.root.child('jwt');
  if (authenticators.length > maximumAuthenticators) {
    return [field.tooMany(root, authenticators.length, maximumAuthenticators)];
  }
  const seen = { url: new Set<string>(), discoveryURL: new Set<string>() };
  return authenticators.flatMap((authenticator, index) => {
    const path = root.index(index);
    const errors = validateAuthenticator(authenticator, path, serviceAccountIssuer);
    for (const name of ['url', 'discoveryURL'] as const) {
      const value = authenticator.issuer?.[name];
      if (value === undefined || value === '') continue;
      if (seen[name].has(value)) errors.push(field.duplicate(path.child('issuer').child(name), value));
      seen[name].add(value);
    }
    return errors;
  });
}

function validateAnonymous({ enabled = false, conditions = [] }: AnonymousConfig = {}): readonly FieldError[] {
  if (enabled || conditions.length === 0) return [];
  const path = FieldPath.root.child('anonymous').child('conditions');
  return [field.invalid(path, conditions, 'enabled should be set to true when conditions are defined')];
}
