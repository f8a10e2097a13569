import crypto, { X509Certificate } from 'node:crypto';
import { readPrivateFile, writeFileAtomically } from '#host';
import { errorMessage } from '#machinery';
import { type KeyPair, identityOf, isIssuedByAny } from '#pki';

/**
 * Writes certificate and key to one file, so that a crash cannot leave one without the other. Only the owner may read
 * it.
 */
export async function writeKeyPair(file: string, { certificatePem, keyPem }: KeyPair): Promise<void> {
  await writeFileAtomically(file, `${certificatePem.trimEnd()}\n${keyPem}`);
}

/** @returns undefined if the file is missing or damaged */
export async function readKeyPair(file: string): Promise<KeyPair | undefined> {
  const text = (await readPrivateFile(file)) ?? '';
  const key = text.indexOf('-----BEGIN PRIVATE KEY-----');
  return key < 0 ? undefined : { certificatePem: text.slice(0, key), keyPem: text.slice(key) };
}

export interface Expectation {
  readonly commonName: string;
  readonly caPem: string;
  /** Milliseconds since the epoch. */
  readonly now: number;
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
}

/** Why a certificate cannot be used. Undefined if it can. */
export function problemOf(pair: KeyPair, expected: Expectation): string | undefined {
  try {
    const certificate = new X509Certificate(pair.certificatePem);
    if (!certificate.checkPrivateKey(crypto.createPrivateKey(pair.keyPem)))
      return 'it does not belong to its private key';
    if (identityOf(pair.certificatePem).commonName !== expected.commonName)
      return `it is not for ${expected.commonName}`;
    if (!isIssuedByAny(pair.certificatePem, expected.caPem)) return 'it is signed by another CA';
    if (Date.parse(certificate.validTo) <= expected.now) return `it expired on ${certificate.validTo}`;
    const covers =
      (expected.dnsNames ?? []).every((name) => certificate.checkHost(name, { subject: 'never' }) !== undefined) &&
      (expected.ipAddresses ?? []).every((address) => certificate.checkIP(address) !== undefined);
    return covers ? undefined : 'it does not have the required names and addresses';
  } catch (error) {
    return errorMessage(error);
  }
}

/**
 * When to renew a certificate: after 70 to 90 % of its lifetime.
 * @param random 0 ≤ x < 1, so that nodes do not renew at the same time
 */
export function renewalTime({ certificatePem }: KeyPair, random: number): number {
  const { validFrom, validTo } = new X509Certificate(certificatePem);
  const from = Date.parse(validFrom);
  return from + (Date.parse(validTo) - from) * (0.7 + 0.2 * random);
}
