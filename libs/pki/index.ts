/**
 * The cluster's CA, certificates, ServiceAccount tokens and kubeconfigs. All keys are EC P-256. Files are
 * written atomically, and only their owner can read them.
 *
 * ```ts
 * const pki = await ensurePki('/home/me/.nestor/pki', {
 *   certificates: {
 *     apiserver: apiServerRequest({ serviceAddress: '10.96.0.1', clusterDomain: 'cluster.local' }),
 *     admin: adminRequest(),
 *   },
 * });
 * https.createServer({ cert: pki.certificates.apiserver.certificatePem, key: pki.certificates.apiserver.keyPem });
 * ```
 */
export { type BusOperator, type BusPermissions, createBusKey, issueBusToken } from './src/bus-operator';
export { bundleDigest, caAnnotations, isIssuedByAny, isIssuedByFirst, isVouchedFor } from './src/ca-bundle';
export {
  beginRotation,
  bundleOf,
  type CaRotation,
  installSigners,
  readRotation,
  type RotationPhase,
  rotationPhases,
  writeRotation,
} from './src/ca-rotation';
export { ensureBusOperator } from './src/ensure-bus-operator';
export { type NatsMesh, natsServerConfig } from './src/nats-server-config';
export {
  type CertificateRequest,
  type CertificateRequestOptions,
  type KeyPair,
  type RequestedSubject,
} from './src/certificate-types';
export { createCa, issueCertificate } from './src/certificates';
export {
  type BootstrapToken,
  bootstrapTokens,
  createBootstrapToken,
  expirationOf,
  formatBootstrapToken,
  isSignedBy,
  parseBootstrapToken,
  secretsEqual,
  signDetached,
} from './src/bootstrap-tokens';
export { CertificateRequestError } from './src/certificate-request-error';
export {
  createCertificateRequest,
  readCertificateRequest,
  readCertificates,
  signCertificateRequest,
} from './src/certificate-requests';
export { identityOf } from './src/client-identity';
export { type SignedRequest, ensurePki } from './src/ensure-pki';
export { type KeptPki, keepPki } from './src/keep-pki';
export { isKeyUsage, keyUsageNames } from './src/key-usages';
export { type ClusterInfo, clusterInfoKubeconfig, kubeconfig, readClusterInfo } from './src/kubeconfig';
export { type SubscriberClaims, SubscriberTokens } from './src/subscriber-tokens';
export { createLegacyTokenReader, issueLegacyToken, type LegacyTokenClaims } from './src/legacy-tokens';
export { KeyPairHolder, type RenewedKeyPair } from './src/renewed-key-pair';
export { publicKeyPin } from './src/public-key-pin';
export {
  adminRequest,
  apiServerRequest,
  frontProxyCa,
  frontProxyRequest,
  kubeletClientRequest,
  nodeRequest,
} from './src/requests';
export {
  type BoundClaims,
  type TokenClaims,
  TokenError,
  type TokenIssuer,
  type TokenVerifier,
  createSigningKey,
  createTokenIssuer,
  createTokenVerifier,
  jsonWebKeySet,
  keyId,
  openIdConfiguration,
} from './src/tokens';
