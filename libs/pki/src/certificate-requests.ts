import crypto from 'node:crypto';
import { CertificateRequestError } from './certificate-request-error';
import {
  type CertificateRequestOptions,
  type KeyPair,
  type RequestedSubject,
  type SigningOptions,
} from './certificate-types';
import type * as pkcs10 from './pkcs10';

/** Loads the X.509 library on demand, since that takes 0.2 s. */
function loadPkcs10(): typeof pkcs10 {
  // Not `import()`: the tools disagree about the file extension that it needs for TypeScript sources.
  // eslint-disable-next-line @typescript-eslint/no-require-imports
  return require('./pkcs10') as typeof pkcs10;
}

/** Creates an EC P-256 key and a certificate request for it. */
export async function createCertificateRequest(
  options: CertificateRequestOptions,
): Promise<{ readonly requestPem: string; readonly keyPem: string }> {
  return loadPkcs10().createRequest(options);
}

/** Parses a request and verifies its signature. @throws CertificateRequestError, with Go's message where that is short */
export function readCertificateRequest(pem: string): RequestedSubject {
  return loadPkcs10().readRequest(derOf(pem));
}

/**
 * Issues a certificate for the request's subject, key and alternative names, with the given usages. Other extensions of the
 * request are ignored.
 */
export async function signCertificateRequest(
  ca: KeyPair,
  requestPem: string,
  options: SigningOptions,
): Promise<string> {
  return loadPkcs10().signRequest(ca, derOf(requestPem), options);
}

/** The first PEM block, as Go's `pem.Decode` finds it. */
function derOf(pem: string): Buffer {
  const [, type, body = ''] = /-----BEGIN ([^-]+)-----\s+([\s\S]*?)-----END \1-----/.exec(pem) ?? [];
  if (type !== 'CERTIFICATE REQUEST') throw new CertificateRequestError('PEM block type must be CERTIFICATE REQUEST');
  return Buffer.from(body, 'base64');
}

/** Parses a chain of PEM certificates. @throws Error with upstream's message if the text is not valid as an issued certificate */
export function readCertificates(pem: string): crypto.X509Certificate[] {
  const certificates: crypto.X509Certificate[] = [];
  for (const [block, type = '', body = ''] of pem.matchAll(/-----BEGIN ([^-]+)-----\s+([\s\S]*?)-----END \1-----/g)) {
    if (type !== 'CERTIFICATE') throw new Error(`only CERTIFICATE PEM blocks are allowed, found "${type}"`);
    if (/^[^\n]*:/m.test(body)) throw new Error('no PEM block headers are permitted');
    try {
      certificates.push(new crypto.X509Certificate(block));
    } catch (cause) {
      throw new Error('x509: malformed certificate', { cause });
    }
  }
  if (certificates.length === 0) throw new Error('must contain at least one CERTIFICATE PEM block');
  return certificates;
}
