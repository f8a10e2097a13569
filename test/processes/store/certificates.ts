import { createCa, issueCertificate, type KeyPair } from '#pki';

export interface Certificates {
  readonly ca: KeyPair;
  readonly server: KeyPair;
  readonly client: KeyPair;
}

/** @param days lifetime of the server and client certificates; negative for expired ones */
export async function makeCertificates(days = 1, now = Date.now()): Promise<Certificates> {
  const ca = await createCa('store-ca', now);
  const addresses = { dnsNames: ['localhost'], ipAddresses: ['127.0.0.1'] };
  return {
    ca,
    server: await issueCertificate(ca, { commonName: 'store', ...addresses, usages: ['server'], days }, now),
    client: await issueCertificate(ca, { commonName: 'gateway', usages: ['client'], days }, now),
  };
}

export function serverTls({ ca, server }: Certificates): {
  certificatePem: string;
  keyPem: string;
  clientCaPem: string;
} {
  return { certificatePem: server.certificatePem, keyPem: server.keyPem, clientCaPem: ca.certificatePem };
}

export function clientTls({ ca, client }: Certificates): {
  caPem: string;
  certificatePem: string;
  keyPem: string;
} {
  return { caPem: ca.certificatePem, certificatePem: client.certificatePem, keyPem: client.keyPem };
}
