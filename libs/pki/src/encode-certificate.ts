import { AsnConvert, OctetString } from '@peculiar/asn1-schema';
import * as asn1 from '@peculiar/asn1-x509';
import { createHash, createPublicKey, type KeyObject, randomBytes, sign, X509Certificate } from 'node:crypto';
import { type SigningOptions } from './certificate-types';
import { keyUsages } from './key-usages';

const ecdsaWithSha256 = new asn1.AlgorithmIdentifier({ algorithm: '1.2.840.10045.4.3.2' });
const attributeTypes = { commonName: '2.5.4.3', organization: '2.5.4.10' };
const generalNameFields = { email: 'rfc822Name', dns: 'dNSName', url: 'uniformResourceIdentifier', ip: 'iPAddress' };
const printable = /^[A-Za-z0-9 '()+,\-./:=?]*$/;

export interface AlternativeName {
  readonly type: keyof typeof generalNameFields;
  readonly value: string;
}

/** What a certificate says. */
export interface Certified extends SigningOptions {
  readonly subject: asn1.Name;
  readonly publicKey: asn1.SubjectPublicKeyInfo;
  readonly names: readonly AlternativeName[];
  readonly isCa?: boolean;
}

export interface Issuer {
  readonly subject: asn1.Name;
  /** EC P-256. */
  readonly privateKey: KeyObject;
}

/**
 * Signs a certificate. `@peculiar/x509` builds on the same structures, but parses all that it has encoded and loads a dozen
 * more packages, which would be a tenth of a cluster's start.
 * @returns PEM
 * @throws Error for unknown usages
 */
export function encodeCertificate(certified: Certified, issuer: Issuer): string {
  const tbsCertificate = new asn1.TBSCertificate({
    version: asn1.Version.v3,
    serialNumber: serialNumber(),
    signature: ecdsaWithSha256,
    issuer: issuer.subject,
    validity: new asn1.Validity({ notBefore: new Date(certified.notBefore), notAfter: new Date(certified.notAfter) }),
    subject: certified.subject,
    subjectPublicKeyInfo: certified.publicKey,
    extensions: new asn1.Extensions(extensionsOf(certified, publicKeyOf(issuer.privateKey))),
  });
  const signature = sign('sha256', Buffer.from(AsnConvert.serialize(tbsCertificate)), issuer.privateKey);
  const certificate = new asn1.Certificate({
    tbsCertificate,
    signatureAlgorithm: ecdsaWithSha256,
    signatureValue: toArrayBuffer(signature),
  });
  // OpenSSL reads it, so that a malformed certificate is never handed out.
  return new X509Certificate(Buffer.from(AsnConvert.serialize(certificate))).toString();
}

/** Values are PrintableStrings if possible. Clients compare an issuer with the subject of an existing CA byte by byte. */
export function nameOf(commonName: string, organizations: readonly string[] = []): asn1.Name {
  const attribute = (type: string, text: string): asn1.RelativeDistinguishedName => {
    const value = new asn1.AttributeValue(printable.test(text) ? { printableString: text } : { utf8String: text });
    return new asn1.RelativeDistinguishedName([new asn1.AttributeTypeAndValue({ type, value })]);
  };
  return new asn1.Name([
    ...organizations.map((name) => attribute(attributeTypes.organization, name)),
    attribute(attributeTypes.commonName, commonName),
  ]);
}

/** @throws Error unless the key is EC P-256 */
export function publicKeyOf(privateKey: KeyObject): asn1.SubjectPublicKeyInfo {
  if (privateKey.asymmetricKeyDetails?.namedCurve !== 'prime256v1') throw new Error('the key of a CA must be EC P-256');
  const der = createPublicKey(privateKey).export({ type: 'spki', format: 'der' });
  return AsnConvert.parse(der, asn1.SubjectPublicKeyInfo);
}

function extensionsOf(certified: Certified, issuerKey: asn1.SubjectPublicKeyInfo): asn1.Extension[] {
  const { subject, publicKey, names, isCa = false } = certified;
  const { flags, extended } = keyUsages(certified.usages);
  const keyIdentifier = new asn1.KeyIdentifier(identifierOf(issuerKey));
  const extensions = [
    extension(asn1.id_ce_basicConstraints, new asn1.BasicConstraints({ cA: isCa }), true),
    extension(asn1.id_ce_subjectKeyIdentifier, new asn1.SubjectKeyIdentifier(identifierOf(publicKey))),
    extension(asn1.id_ce_authorityKeyIdentifier, new asn1.AuthorityKeyIdentifier({ keyIdentifier })),
  ];
  // A Key Usage without any bit makes the certificate invalid (RFC 5280, 4.2.1.3).
  if (flags !== 0) extensions.push(extension(asn1.id_ce_keyUsage, new asn1.KeyUsage(flags), true));
  if (extended.length > 0) extensions.push(extension(asn1.id_ce_extKeyUsage, new asn1.ExtendedKeyUsage([...extended])));
  if (names.length > 0) {
    const generalNames = names.map(({ type, value }) => new asn1.GeneralName({ [generalNameFields[type]]: value }));
    // If the subject is empty, the subjectAltName extension must be marked critical (RFC 5280, 4.2.1.6).
    const isCritical = subject.length === 0;
    extensions.push(extension(asn1.id_ce_subjectAltName, new asn1.SubjectAlternativeName(generalNames), isCritical));
  }
  return extensions;
}

function extension(extnID: string, value: object, critical = false): asn1.Extension {
  return new asn1.Extension({ extnID, critical, extnValue: new OctetString(AsnConvert.serialize(value)) });
}

/** RFC 5280, 4.2.1.2. */
function identifierOf({ subjectPublicKey }: asn1.SubjectPublicKeyInfo): ArrayBuffer {
  return toArrayBuffer(createHash('sha1').update(Buffer.from(subjectPublicKey)).digest());
}

/** 126 random bits. Serial numbers are positive (RFC 5280, 4.1.2.2), and DER allows no leading zeros. */
function serialNumber(): ArrayBuffer {
  const bytes = randomBytes(16);
  bytes[0] = (bytes.readUInt8(0) & 0x3f) | 0x40;
  return toArrayBuffer(bytes);
}

function toArrayBuffer(bytes: Uint8Array): ArrayBuffer {
  return Uint8Array.from(bytes).buffer;
}
