import { oidcSettings, type Settings, SettingsError, type SettingsTable } from '#process';
import { type GatewayConfig, type OidcConfig } from '../../config';

/** kube-apiserver's `--oidc-*` and `--authentication-config`, for users who authenticate with ID tokens. */
export const oidcUserSettings = {
  ...oidcSettings,
  OIDC_USERNAME_CLAIM: {
    kind: 'string',
    default: 'sub',
    needs: 'OIDC_ISSUER_URL',
    help: 'claim with the name of the user',
  },
  OIDC_USERNAME_PREFIX: {
    kind: 'string',
    optional: true,
    absent: 'OIDC_ISSUER_URL followed by #, or none if the claim is email',
    needs: 'OIDC_ISSUER_URL',
    help: 'prefix of user names; - for none',
  },
  OIDC_GROUPS_CLAIM: {
    kind: 'string',
    optional: true,
    absent: 'no groups',
    needs: 'OIDC_ISSUER_URL',
    help: "claim with the user's groups",
  },
  OIDC_GROUPS_PREFIX: {
    kind: 'string',
    optional: true,
    needs: 'OIDC_GROUPS_CLAIM',
    help: 'prefix of group names',
  },
  OIDC_REQUIRED_CLAIM: {
    kind: 'list',
    optional: true,
    needs: 'OIDC_ISSUER_URL',
    help: 'claims that a token must have: hd=example.com',
  },
  OIDC_SIGNING_ALGS: {
    kind: 'list',
    default: 'RS256',
    needs: 'OIDC_ISSUER_URL',
    help: 'accepted algorithms of signatures',
  },
  AUTHENTICATION_CONFIG: {
    kind: 'path',
    optional: true,
    absent: 'the OIDC_* settings apply',
    help: 'path of an AuthenticationConfiguration of apiserver.config.k8s.io/v1, instead of OIDC_*',
  },
} as const satisfies SettingsTable;

/** @throws SettingsError if the settings are incomplete, or contradict each other */
export function issuersConfig(
  values: Settings<typeof oidcUserSettings>,
): Pick<GatewayConfig, 'oidc' | 'authenticationConfigPath'> {
  const { AUTHENTICATION_CONFIG: authenticationConfigPath } = values;
  const oidc = oidcConfig(values);
  if (authenticationConfigPath === undefined) return oidc === undefined ? {} : { oidc };
  if (oidc === undefined) return { authenticationConfigPath };
  throw new SettingsError(['AUTHENTICATION_CONFIG and OIDC_ISSUER_URL are mutually exclusive.']);
}

/** Undefined without an issuer. */
function oidcConfig(values: Settings<typeof oidcUserSettings>): OidcConfig | undefined {
  const { OIDC_ISSUER_URL: url, OIDC_CLIENT_ID: clientId } = values;
  if (url === undefined) return undefined;
  if (clientId === undefined || !url.startsWith('https:')) {
    throw new SettingsError(['OIDC_ISSUER_URL needs https and an OIDC_CLIENT_ID.']);
  }
  return {
    url,
    clientId,
    caPem: values.OIDC_CA_FILE,
    algorithms: values.OIDC_SIGNING_ALGS,
    usernameClaim: values.OIDC_USERNAME_CLAIM,
    usernamePrefix: values.OIDC_USERNAME_PREFIX,
    groupsClaim: values.OIDC_GROUPS_CLAIM,
    groupsPrefix: values.OIDC_GROUPS_PREFIX,
    requiredClaims: Object.fromEntries((values.OIDC_REQUIRED_CLAIM ?? []).map(splitClaim)),
  };
}

function splitClaim(text: string): readonly [string, string] {
  const separator = text.indexOf('=');
  if (separator < 1)
    throw new SettingsError([`OIDC_REQUIRED_CLAIM has ${text}: it must be a claim like hd=example.com.`]);
  return [text.slice(0, separator), text.slice(separator + 1)];
}
