// `@peculiar/x509` resolves its dependencies through decorators' metadata.
import 'reflect-metadata';
import {
  cryptoProvider,
  Pkcs10CertificateRequest,
  Pkcs10CertificateRequestGenerator,
  SubjectAlternativeNameExtension,
} from '@peculiar/x509';
import crypto from 'node:crypto';
import { CertificateRequestError } from './certificate-request-error';
import {
  type CertificateRequestOptions,
  type KeyPair,
  type RequestedSubject,
  type SigningOptions,
} from './certificate-types';
import { alternativeNamesOf, exportKey, issuerOf } from './certificates';
import { readHeader } from './der';
import { type AlternativeName, encodeCertificate } from './encode-certificate';

cryptoProvider.set(crypto.webcrypto);

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const;

/** See `createCertificateRequest` of ./certificate-requests. */
export async function createRequest(
  options: CertificateRequestOptions,
): Promise<{ readonly requestPem: string; readonly keyPem: string }> {
  const keys = await crypto.webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const names = alternativeNamesOf(options);
  const request = await Pkcs10CertificateRequestGenerator.create({
    name: [
      ...(options.organizations ?? []).map((organization) => ({ O: [organization] })),
      { CN: [options.commonName] },
    ],
    keys,
    signingAlgorithm: algorithm,
    extensions: names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)],
  });
  return { requestPem: request.toString('pem') + '\n', keyPem: exportKey(crypto.KeyObject.from(keys.privateKey)) };
}

/** See `readCertificateRequest` of ./certificate-requests. */
export function readRequest(der: Buffer): RequestedSubject {
  const request = parse(der);
  verifySignature(request, der);
  const names = alternativeNames(request);
  const valuesOf = (type: AlternativeName['type']): string[] =>
    names.filter((name) => name.type === type).map(({ value }) => value);
  return {
    commonName: request.subjectName.getField('CN').at(-1) ?? '',
    organizations: request.subjectName.getField('O'),
    dnsNames: valuesOf('dns'),
    ipAddresses: valuesOf('ip'),
    emailAddresses: valuesOf('email'),
    uris: valuesOf('url'),
  };
}

/** See `signCertificateRequest` of ./certificate-requests. */
export function signRequest(ca: KeyPair, der: Buffer, options: SigningOptions): string {
  const request = parse(der);
  verifySignature(request, der);
  const certified = {
    // Not as JSON: the library would read quotes and backslashes in it as syntax, and certify another name than was approved.
    subject: Buffer.from(request.subjectName.toArrayBuffer()),
    publicKey: Buffer.from(request.publicKey.rawData),
    names: alternativeNames(request),
    usages: options.usages,
    notBefore: options.notBefore,
    notAfter: options.notAfter,
  };
  return encodeCertificate(certified, issuerOf(ca));
}

function parse(der: Buffer): Pkcs10CertificateRequest {
  try {
    return new Pkcs10CertificateRequest(der);
  } catch (cause) {
    throw new CertificateRequestError('asn1: structure error: not a certificate request', { cause });
  }
}

function alternativeNames(request: Pkcs10CertificateRequest): AlternativeName[] {
  const known = new Set<string>(['dns', 'ip', 'email', 'url']);
  return request.extensions
    .filter((extension) => extension instanceof SubjectAlternativeNameExtension)
    .flatMap((extension) => extension.names.toJSON())
    .filter((name): name is AlternativeName => known.has(name.type));
}

const failures: Readonly<Record<string, string>> = {
  ec: 'x509: ECDSA verification failure',
  rsa: 'crypto/rsa: verification error',
  ed25519: 'x509: Ed25519 verification failure',
};

/** Synchronous, unlike the library's function, because the validation of objects is synchronous. */
function verifySignature(request: Pkcs10CertificateRequest, der: Buffer): void {
  const { hash } = request.signatureAlgorithm as { hash?: { name?: string } };
  let isValid = false;
  let type = '';
  try {
    const key = crypto.createPublicKey({ key: Buffer.from(request.publicKey.rawData), format: 'der', type: 'spki' });
    type = key.asymmetricKeyType ?? '';
    const digest = type === 'ed25519' ? null : (hash?.name ?? 'sha256').replace('-', '').toLowerCase();
    isValid = crypto.verify(digest, signedPart(der), { key, dsaEncoding: 'der' }, Buffer.from(request.signature));
  } catch (cause) {
    throw new CertificateRequestError('x509: cannot verify signature: algorithm unimplemented', { cause });
  }
  if (!isValid) throw new CertificateRequestError(failures[type] ?? 'x509: signature verification failure');
}

/** The signed bytes: the first element of the outer sequence, as received. */
function signedPart(der: Buffer): Buffer {
  const { contents } = readHeader(der, 0);
  const { end } = readHeader(der, contents);
  return der.subarray(contents, end);
}
