import { createPrivateKey, generateKeyPair, type KeyObject, X509Certificate } from 'node:crypto';
import { promisify } from 'node:util';
import { type CertificateRequest, type KeyPair } from './certificate-types';
import { identityOf } from './client-identity';
import {
  type AlternativeName,
  type Certified,
  encodeCertificate,
  type Issuer,
  nameOf,
  publicKeyOf,
} from './encode-certificate';

const dayMs = 86_400_000;
const caDays = 3650;

/** Certificates are valid from a few minutes earlier, for machines whose clocks are slow. */
const skewMs = 5 * 60_000;

/**
 * Creates a self-signed CA that is valid for ten years.
 * @param now milliseconds since the epoch
 * @param keyPem an existing key (PKCS #8, EC P-256) to reuse. Default: a new key
 */
export async function createCa(commonName: string, now: number, keyPem?: string): Promise<KeyPair> {
  const privateKey = keyPem === undefined ? await generateKey() : createPrivateKey(keyPem);
  const ca = { subject: nameOf(commonName), privateKey };
  // Go and browsers require a subject alternative name.
  const certificatePem = encodeCertificate(
    { ...certifiedCa(ca, now), names: [{ type: 'dns', value: commonName }] },
    ca,
  );
  return { certificatePem, keyPem: exportKey(privateKey) };
}

/** Creates a key and a certificate for it, signed by the CA. */
export async function issueCertificate(ca: KeyPair, request: CertificateRequest, now: number): Promise<KeyPair> {
  const privateKey = await generateKey();
  const certified = {
    subject: nameOf(request.commonName, request.organizations),
    publicKey: publicKeyOf(privateKey),
    names: alternativeNamesOf(request),
    usages: ['digital signature', ...request.usages.map((usage) => `${usage} auth`)],
    ...validity(now, request.days ?? 365),
  };
  return { certificatePem: encodeCertificate(certified, issuerOf(ca)), keyPem: exportKey(privateKey) };
}

/** Certifies one CA with another, so that those who trust only `signer` accept the certificates of `ca`. */
export function crossSign(signer: KeyPair, ca: KeyPair, now: number): string {
  return encodeCertificate(certifiedCa(issuerOf(ca), now), issuerOf(signer));
}

/** Rebuilds the CA's subject from its common name, because Nestor's CAs have no other attribute in their subject. */
export function issuerOf({ certificatePem, keyPem }: KeyPair): Issuer {
  const { commonName } = identityOf(certificatePem);
  if (commonName === '') throw new Error(`the CA has no common name: ${new X509Certificate(certificatePem).subject}`);
  return { subject: nameOf(commonName), privateKey: createPrivateKey(keyPem) };
}

export function alternativeNamesOf(request: Pick<CertificateRequest, 'dnsNames' | 'ipAddresses'>): AlternativeName[] {
  return [
    ...(request.dnsNames ?? []).map((value) => ({ type: 'dns' as const, value })),
    ...(request.ipAddresses ?? []).map((value) => ({ type: 'ip' as const, value })),
  ];
}

export function exportKey(key: KeyObject): string {
  return key.export({ type: 'pkcs8', format: 'pem' }).toString();
}

function certifiedCa({ subject, privateKey }: Issuer, now: number): Certified {
  const usages = ['digital signature', 'cert sign', 'crl sign'];
  return { subject, publicKey: publicKeyOf(privateKey), names: [], usages, isCa: true, ...validity(now, caDays) };
}

function validity(now: number, days: number): Pick<Certified, 'notBefore' | 'notAfter'> {
  return { notBefore: now - skewMs, notAfter: now + days * dayMs };
}

async function generateKey(): Promise<KeyObject> {
  const { privateKey } = await promisify(generateKeyPair)('ec', { namedCurve: 'P-256' });
  return privateKey;
}
