import { createHash, createPublicKey, type KeyObject, randomBytes, sign, X509Certificate } from 'node:crypto';
import { ipBytes } from '#network';
import { type SigningOptions } from './certificate-types';
import {
  bitString,
  element,
  explicitTag,
  implicitTag,
  namedBits,
  objectIdentifier,
  readHeader,
  sequence,
  Tag,
  time,
} from './der';
import { keyUsages } from './key-usages';

const ecdsaWithSha256 = sequence(objectIdentifier('1.2.840.10045.4.3.2'));
const version3 = element(explicitTag(0), element(Tag.Integer, Buffer.of(2)));
const derTrue = element(Tag.Boolean, Buffer.of(0xff));
const attributeTypes = { commonName: '2.5.4.3', organization: '2.5.4.10' };
const extensionTypes = {
  subjectKeyIdentifier: '2.5.29.14',
  keyUsage: '2.5.29.15',
  subjectAltName: '2.5.29.17',
  basicConstraints: '2.5.29.19',
  authorityKeyIdentifier: '2.5.29.35',
  extKeyUsage: '2.5.29.37',
};
/** The choices of GeneralName (RFC 5280, 4.2.1.6). */
const generalNameChoices = { email: 1, dns: 2, url: 6, ip: 7 };
const printable = /^[A-Za-z0-9 '()+,\-./:=?]*$/;

export interface AlternativeName {
  readonly type: keyof typeof generalNameChoices;
  readonly value: string;
}

/** What a certificate says. */
export interface Certified extends SigningOptions {
  /** A Name in DER. */
  readonly subject: Buffer;
  /** A SubjectPublicKeyInfo in DER. */
  readonly publicKey: Buffer;
  readonly names: readonly AlternativeName[];
  readonly isCa?: boolean;
}

export interface Issuer {
  /** A Name in DER. */
  readonly subject: Buffer;
  /** EC P-256. */
  readonly privateKey: KeyObject;
}

/**
 * Signs a certificate (RFC 5280, 4.1).
 * @returns PEM
 * @throws Error for unknown usages, and for malformed IP addresses
 */
export function encodeCertificate(certified: Certified, issuer: Issuer): string {
  const toBeSigned = sequence(
    version3,
    serialNumber(),
    ecdsaWithSha256,
    issuer.subject,
    sequence(time(certified.notBefore), time(certified.notAfter)),
    certified.subject,
    certified.publicKey,
    element(explicitTag(3), sequence(...extensionsOf(certified, publicKeyOf(issuer.privateKey)))),
  );
  const signature = sign('sha256', toBeSigned, issuer.privateKey);
  // OpenSSL reads it, so that a malformed certificate is never handed out.
  return new X509Certificate(sequence(toBeSigned, ecdsaWithSha256, bitString(signature))).toString();
}

/** Values are PrintableStrings if possible. Clients compare an issuer with the subject of an existing CA byte by byte. */
export function nameOf(commonName: string, organizations: readonly string[] = []): Buffer {
  const attribute = (type: string, text: string): Buffer => {
    const value = element(printable.test(text) ? Tag.PrintableString : Tag.Utf8String, Buffer.from(text));
    return element(Tag.Set, sequence(objectIdentifier(type), value));
  };
  return sequence(
    ...organizations.map((name) => attribute(attributeTypes.organization, name)),
    attribute(attributeTypes.commonName, commonName),
  );
}

/** @throws Error unless the key is EC P-256 */
export function publicKeyOf(privateKey: KeyObject): Buffer {
  if (privateKey.asymmetricKeyDetails?.namedCurve !== 'prime256v1') throw new Error('the key of a CA must be EC P-256');
  return createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
}

function extensionsOf(certified: Certified, issuerKey: Buffer): Buffer[] {
  const { subject, publicKey, names, isCa = false } = certified;
  const { flags, extended } = keyUsages(certified.usages);
  const extensions = [
    extension('basicConstraints', isCa ? sequence(derTrue) : sequence(), true),
    extension('subjectKeyIdentifier', element(Tag.OctetString, identifierOf(publicKey))),
    extension('authorityKeyIdentifier', sequence(element(implicitTag(0), identifierOf(issuerKey)))),
  ];
  // A Key Usage without any bit makes the certificate invalid (RFC 5280, 4.2.1.3).
  if (flags !== 0) extensions.push(extension('keyUsage', namedBits(flags), true));
  if (extended.length > 0) extensions.push(extension('extKeyUsage', sequence(...extended.map(objectIdentifier))));
  if (names.length > 0) {
    // If the subject is empty, the subjectAltName extension must be marked critical (RFC 5280, 4.2.1.6).
    const isCritical = subject.equals(sequence());
    extensions.push(extension('subjectAltName', sequence(Buffer.concat(names.map(generalName))), isCritical));
  }
  return extensions;
}

function extension(type: keyof typeof extensionTypes, value: Buffer, isCritical = false): Buffer {
  // DER leaves out a field that has its default value.
  const critical = isCritical ? [derTrue] : [];
  return sequence(objectIdentifier(extensionTypes[type]), ...critical, element(Tag.OctetString, value));
}

function generalName({ type, value }: AlternativeName): Buffer {
  const bytes = type === 'ip' ? ipBytes(value) : Buffer.from(value, 'latin1');
  if (bytes === undefined) throw new Error(`a certificate cannot name ${JSON.stringify(value)}: it is no IP address`);
  return element(implicitTag(generalNameChoices[type]), Uint8Array.from(bytes));
}

/** The hash of the key's own bits, which follow its algorithm and the count of unused bits (RFC 5280, 4.2.1.2). */
function identifierOf(publicKey: Buffer): Buffer {
  const algorithm = readHeader(publicKey, readHeader(publicKey, 0).contents);
  const { contents, end } = readHeader(publicKey, algorithm.end);
  return createHash('sha1')
    .update(publicKey.subarray(contents + 1, end))
    .digest();
}

/** 126 random bits. Serial numbers are positive (RFC 5280, 4.1.2.2), and DER allows no leading zeros. */
function serialNumber(): Buffer {
  const bytes = randomBytes(16);
  bytes[0] = (bytes.readUInt8(0) & 0x3f) | 0x40;
  return element(Tag.Integer, bytes);
}
