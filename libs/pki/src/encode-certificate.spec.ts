import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import * as fc from 'fast-check';
import { createPrivateKey, generateKeyPairSync, KeyObject, webcrypto, X509Certificate } from 'node:crypto';
import { createCa, exportKey, issueCertificate } from './certificates';
import { identityOf } from './client-identity';

const now = Date.UTC(2030, 0, 1, 0, 5, 0, 123);
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const text = fc.oneof(fc.string({ minLength: 1 }), fc.string({ unit: 'grapheme', minLength: 1 }));

const requests = fc.record({
  commonName: text,
  organizations: fc.array(text, { maxLength: 3 }),
  dnsNames: fc.array(fc.domain(), { maxLength: 4 }),
  ipAddresses: fc.array(fc.oneof(fc.ipV4(), fc.constantFrom('::1', 'fd00:10::a')), { maxLength: 3 }),
  usages: fc.subarray(['client', 'server'] as const, { minLength: 1 }),
  // Times have another encoding from 2050 on.
  days: fc.integer({ min: 1, max: 15_000 }),
});

it('issues certificates in which OpenSSL and @peculiar/x509 find what was requested', async () => {
  const ca = await createCa('kubernetes', now);
  const issuer = new X509Certificate(ca.certificatePem);
  const property = fc.property(requests, async (request) => {
    const { commonName, organizations, dnsNames, ipAddresses, usages, days } = request;
    const { certificatePem, keyPem } = await issueCertificate(ca, request, now);
    const certificate = new X509Certificate(certificatePem);
    expect(certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey)).toBe(true);
    expect(certificate.checkPrivateKey(createPrivateKey(keyPem))).toBe(true);
    expect(certificate.ca).toBe(false);
    expect(certificate.keyUsage).toHaveLength(usages.length);
    expect(Date.parse(certificate.validFrom)).toBe(Date.UTC(2030, 0, 1));
    expect(Date.parse(certificate.validTo)).toBe(Date.UTC(2030, 0, 1 + days, 0, 5));
    expect(identityOf(certificatePem)).toEqual({ commonName, organizations });
    const names = new x509.X509Certificate(certificatePem).getExtension(x509.SubjectAlternativeNameExtension)?.names;
    expect(names?.items.map(({ value }) => value) ?? []).toEqual([...dnsNames, ...ipAddresses]);
  });
  await fc.assert(property, { numRuns: 15 });
});

it.each(['kubernetes', 'front_proxy'])('names the CA %s of an earlier version byte by byte', async (name) => {
  const keys = await webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify']);
  const identifier = await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto);
  const earlier = await x509.X509CertificateGenerator.createSelfSigned(
    { name: [{ CN: [name] }], keys, signingAlgorithm: algorithm, extensions: [identifier] },
    webcrypto,
  );
  const ca = { certificatePem: earlier.toString('pem'), keyPem: exportKey(KeyObject.from(keys.privateKey)) };
  const { certificatePem } = await issueCertificate(ca, { commonName: 'jane', usages: ['client'] }, now);
  const issued = new x509.X509Certificate(certificatePem);
  expect(Buffer.from(issued.issuerName.toArrayBuffer())).toEqual(Buffer.from(earlier.subjectName.toArrayBuffer()));
  expect(issued.getExtension(x509.AuthorityKeyIdentifierExtension)?.keyId).toBe(identifier.keyId);
});

it('refuses the key of a CA on another curve', async () => {
  const keyPem = exportKey(generateKeyPairSync('ec', { namedCurve: 'P-384' }).privateKey);
  await expect(createCa('kubernetes', now, keyPem)).rejects.toThrow('must be EC P-256');
});
