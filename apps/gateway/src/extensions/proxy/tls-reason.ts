import { type PeerCertificate } from 'node:tls';

/** OpenSSL's errors for certificates of an unknown authority. */
const unknownAuthority = new Set([
  'DEPTH_ZERO_SELF_SIGNED_CERT',
  'SELF_SIGNED_CERT_IN_CHAIN',
  'UNABLE_TO_GET_ISSUER_CERT',
  'UNABLE_TO_GET_ISSUER_CERT_LOCALLY',
  'UNABLE_TO_VERIFY_LEAF_SIGNATURE',
]);

/** Go's text for a failed TLS handshake. */
export function tlsReason(error: NodeJS.ErrnoException): string {
  const { code = '', message } = error;
  const reason = certificateReason(code, error);
  if (reason !== undefined) return `tls: failed to verify certificate: x509: ${reason}`;
  // The rest of OpenSSL's message is about its source code.
  const [, problem] = /:SSL routines:[^:]*:([^:]+):/.exec(message) ?? [];
  if (problem === undefined) return message;
  return problem === 'wrong version number' ? 'http: server gave HTTP response to HTTPS client' : `tls: ${problem}`;
}

function certificateReason(code: string, error: Error): string | undefined {
  if (unknownAuthority.has(code)) return 'certificate signed by unknown authority';
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID') {
    return 'certificate has expired or is not yet valid';
  }
  if (code === 'INVALID_PURPOSE') return 'certificate specifies an incompatible key usage';
  if (code !== 'ERR_TLS_CERT_ALTNAME_INVALID') return undefined;
  const { host, cert } = error as Error & { host?: string; cert?: PeerCertificate };
  const names = (cert?.subjectaltname ?? '').split(', ').map((name) => name.replace(/^(?:DNS|IP Address):/, ''));
  if (names[0] === '') return 'certificate relies on legacy Common Name field, use SANs instead';
  return `certificate is valid for ${names.join(', ')}, not ${host ?? ''}`;
}
