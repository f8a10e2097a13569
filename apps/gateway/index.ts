/** The API server: see README.md. */
export { createGateway, type GatewayDependencies, type RunningGateway } from './src/gateway';
export { type GatewayIdentityOptions, gatewayBusIdentity } from './src/transport/bus/gateway-identity';
export { type GatewayConfig, type StaticToken } from './src/config';
export { admissionConfig, admissionSettings } from './src/admission/settings';
export { parseEnabledPlugins } from './src/admission/optional-plugins';
export { parseFeatureGates } from './src/feature-gates';
export { parseTokenFile } from './src/auth/authn/static-tokens';
export { auditConfig, auditSettings } from './src/api/audit/settings';
export { encryptionConfig, encryptionSettings } from './src/storage/encryption/settings';
export { issuersConfig, oidcUserSettings } from './src/auth/authn/oidc-settings';
