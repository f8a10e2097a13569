/** The objects and settings of certificates by ACME. See README.md. */
export { DomainLimits } from './src/domain-limits';
export {
  type AcmeCertificate,
  acmeCertificates,
  acmeEvents,
  acmeKeysSecret,
  acmeLabels,
  type AcmeStatus,
  type FailureReason,
  hasAcmeLabel,
} from './src/objects';
