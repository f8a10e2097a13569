import crypto, { X509Certificate } from 'node:crypto';
import path from 'node:path';
import { type Clock, errorMessage, systemClock } from '#machinery';
import { makePrivateDirectory, readPrivateFile, writeFileAtomically } from '#host';
import { type CertificateRequest, type KeyPair } from './certificate-types';
import { createCa, issueCertificate } from './certificates';
import { identityOf } from './client-identity';
import { createSigningKey } from './tokens';

export interface SignedRequest extends CertificateRequest {
  /** File name and common name of the CA, which is created on first use. Absent: the cluster's. */
  readonly ca?: string;
}

export interface PkiOptions<Name extends string> {
  /** The certificates to create, by file name. */
  readonly certificates: Readonly<Record<Name, SignedRequest>>;
  readonly clock?: Clock;
}

export interface Pki<Name extends string> {
  readonly ca: KeyPair;
  /** The other CAs that the requests name, by that name. */
  readonly otherCas: Readonly<Record<string, KeyPair>>;
  /** Private key (PKCS #8 PEM) that signs ServiceAccount tokens. */
  readonly serviceAccountKeyPem: string;
  readonly certificates: Readonly<Record<Name, KeyPair>>;
  /** Certificates that this call has issued, because they were missing, about to expire, or for other names. */
  readonly issued: readonly Name[];
}

/** Certificates are renewed when less than this fraction of their lifetime is left. */
const renewalPart = 0.2;

/**
 * Loads the keys and certificates in a directory, and creates missing ones: `ca`, `service-account`, and a `.crt` and `.key` for
 * each certificate and each other CA. Can be repeated, also after a crash, but not by several processes at the same time.
 *
 * CAs and the ServiceAccount key are never replaced, since that would break the cluster: if a file is damaged or
 * missing, the error names it. Other certificates are reissued if they are expired, for other names, or signed by another
 * CA.
 */
export async function ensurePki<Name extends string>(directory: string, options: PkiOptions<Name>): Promise<Pki<Name>> {
  const now = (options.clock ?? systemClock).now();
  await makePrivateDirectory(directory);
  const names = Object.keys(options.certificates) as Name[];
  const others = new Set(names.flatMap((name) => options.certificates[name].ca ?? []));
  const [ca, serviceAccountKeyPem, ...otherPairs] = await Promise.all([
    ensureCa(directory, 'ca', 'kubernetes', now),
    ensureSigningKey(path.join(directory, 'service-account.key')),
    ...[...others].map(async (name) => [name, await ensureCa(directory, name, name, now)] as const),
  ]);
  const otherCas = Object.fromEntries(otherPairs);

  const certificates: Partial<Record<Name, KeyPair>> = {};
  const issued = new Set<Name>();
  // Concurrently, because most of the time is spent waiting for the disk.
  await Promise.all(
    names.map(async (name) => {
      const request = options.certificates[name];
      const signer = otherCas[request.ca ?? ''] ?? ca;
      let pair = await readPair(directory, name);
      if (pair === undefined || !isUsable(pair, request, signer, now)) {
        pair = await issueCertificate(signer, request, now);
        await writePair(directory, name, pair);
        issued.add(name);
      }
      certificates[name] = pair;
    }),
  );
  return {
    ca,
    otherCas,
    serviceAccountKeyPem,
    certificates: certificates as Record<Name, KeyPair>,
    issued: names.filter((name) => issued.has(name)),
  };
}

async function ensureCa(directory: string, name: string, commonName: string, now: number): Promise<KeyPair> {
  const keyFile = path.join(directory, `${name}.key`);
  const certificateFile = path.join(directory, `${name}.crt`);
  const keyPem = await readPrivateFile(keyFile);
  const certificatePem = await readPrivateFile(certificateFile);
  if (certificatePem !== undefined && keyPem !== undefined) {
    const key = parse(keyFile, () => crypto.createPrivateKey(keyPem));
    const certificate = parse(certificateFile, () => new X509Certificate(certificatePem));
    if (!certificate.checkPrivateKey(key)) throw new Error(`${certificateFile} and ${keyFile} do not match`);
    if (Date.parse(certificate.validTo) > now) return { certificatePem, keyPem };
    throw new Error(`${certificateFile} expired on ${certificate.validTo}`);
  }
  if (certificatePem !== undefined) throw new Error(`${keyFile} is missing, but ${certificateFile} is there`);
  if (keyPem !== undefined) parse(keyFile, () => crypto.createPrivateKey(keyPem));

  // The key is written first: after a crash between the two writes, a new certificate can be created for it.
  const ca = await createCa(commonName, now, keyPem);
  await writePair(directory, name, ca);
  return ca;
}

async function ensureSigningKey(file: string): Promise<string> {
  const existing = await readPrivateFile(file);
  if (existing !== undefined) {
    parse(file, () => crypto.createPrivateKey(existing));
    return existing;
  }
  const key = createSigningKey();
  await writeFileAtomically(file, key);
  return key;
}

async function readPair(directory: string, name: string): Promise<KeyPair | undefined> {
  const keyPem = await readPrivateFile(path.join(directory, `${name}.key`));
  const certificatePem = await readPrivateFile(path.join(directory, `${name}.crt`));
  return keyPem === undefined || certificatePem === undefined ? undefined : { keyPem, certificatePem };
}

async function writePair(directory: string, name: string, pair: KeyPair): Promise<void> {
  await writeFileAtomically(path.join(directory, `${name}.key`), pair.keyPem);
  await writeFileAtomically(path.join(directory, `${name}.crt`), pair.certificatePem);
}

function parse<T>(file: string, read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new Error(`${file} is damaged: ${errorMessage(cause)}`, { cause });
  }
}

/** Whether a certificate matches the request and does not expire soon. */
function isUsable(pair: KeyPair, request: CertificateRequest, ca: KeyPair, now: number): boolean {
  let certificate: X509Certificate;
  try {
    certificate = new X509Certificate(pair.certificatePem);
    if (!certificate.checkPrivateKey(crypto.createPrivateKey(pair.keyPem))) return false;
  } catch {
    // Damaged certificates are reissued.
    return false;
  }
  const validFrom = Date.parse(certificate.validFrom);
  const validTo = Date.parse(certificate.validTo);
  if (now < validFrom || now > validTo - (validTo - validFrom) * renewalPart) return false;
  if (!certificate.verify(new X509Certificate(ca.certificatePem).publicKey)) return false;

  const identity = identityOf(pair.certificatePem);
  return (
    identity.commonName === request.commonName &&
    sameSet(identity.organizations, request.organizations ?? []) &&
    sameSet(usagesOf(certificate), request.usages) &&
    // Additional names are fine: a machine may lose an address and get it back later.
    (request.dnsNames ?? []).every((name) => certificate.checkHost(name, { subject: 'never' }) !== undefined) &&
    (request.ipAddresses ?? []).every((address) => certificate.checkIP(address) !== undefined)
  );
}

const usageNames: Readonly<Record<string, string>> = {
  '1.3.6.1.5.5.7.3.1': 'server',
  '1.3.6.1.5.5.7.3.2': 'client',
};

/** Node's property `keyUsage` has the extended key usages. */
function usagesOf(certificate: X509Certificate): string[] {
  const usages = (certificate.keyUsage as readonly string[] | undefined) ?? [];
  return usages.map((oid) => usageNames[oid] ?? oid);
}

function sameSet(a: readonly string[], b: readonly string[]): boolean {
  return a.length === b.length && a.every((value) => b.includes(value));
}
