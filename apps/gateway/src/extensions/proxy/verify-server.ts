import { X509Certificate } from 'node:crypto';
import tls from 'node:tls';

const serverPurposes = new Set(['1.3.6.1.5.5.7.3.1', '2.5.29.37.0']);

/** DER of the object identifiers that rule out a certificate here. Node has no parser for these parts. */
const refusedIdentifiers = [
  '0603551d1e', // name constraints
  '06092a864886f70d010104', // MD5 with RSA
  '06092a864886f70d010105', // SHA-1 with RSA
  '06072a8648ce3d0401', // SHA-1 with ECDSA
].map((hex) => Buffer.from(hex, 'hex'));

/**
 * Verifies a server as Go does, after a handshake with `rejectUnauthorized: false`. OpenSSL's verdict counts, with one
 * exception. It takes a certificate whose subject equals its issuer for self-signed, and does not look for a CA. Pepr's
 * certificates are like that, since both names are empty.
 * @param ca the trusted certificates as PEM; undefined for the system's defaults
 * @returns why the server is not trusted, with OpenSSL's code; undefined if it is
 */
export function verifyServer(socket: tls.TLSSocket, host: string, ca: string | undefined): Error | undefined {
  if (socket.authorized) return undefined;
  const code = String(socket.authorizationError);
  const peer = socket.getPeerCertificate();
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID') return tls.checkServerIdentity(host, peer) ?? failure(code);
  if (code !== 'DEPTH_ZERO_SELF_SIGNED_CERT' || ca === undefined) return failure(code);
  const leaf = new X509Certificate(peer.raw);
  const issuer = certificatesIn(ca).find(
    (candidate) => candidate.ca && candidate.subject === leaf.issuer && leaf.verify(candidate.publicKey),
  );
  if (issuer === undefined) return failure(code);
  const chain = [leaf, issuer];
  if (!chain.every(isCurrent)) return failure('CERT_HAS_EXPIRED');
  if (!chain.every(isForServers)) return failure('INVALID_PURPOSE');
  if (chain.some(({ raw }) => refusedIdentifiers.some((identifier) => raw.includes(identifier)))) return failure(code);
  return tls.checkServerIdentity(host, peer);
}

function certificatesIn(pem: string): X509Certificate[] {
  const blocks = pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? [];
  return blocks.flatMap((block) => {
    try {
      return [new X509Certificate(block)];
    } catch {
      // Go skips a malformed certificate of a bundle, too.
      return [];
    }
  });
}

function isCurrent({ validFrom, validTo }: X509Certificate): boolean {
  const now = Date.now();
  return Date.parse(validFrom) <= now && now <= Date.parse(validTo);
}

function isForServers(certificate: X509Certificate): boolean {
  // Node's `keyUsage` is the extended key usage, and is absent if the certificate has none.
  const purposes = certificate.keyUsage as readonly string[] | undefined;
  return purposes?.some((purpose) => serverPurposes.has(purpose)) ?? true;
}

function failure(code: string): Error {
  return Object.assign(new Error(`tls: failed to verify certificate: ${code}`), { code });
}
