import { createCa, issueCertificate } from '#pki';

/** A script that gives the domain of a Compose service a certificate, in a lab without a CA. Without one, `up` exits with 3. */
export async function addCertificateScript(namespace: string, service: string, host: string): Promise<string> {
  const ca = await createCa('test', Date.now());
  const request = { commonName: host, dnsNames: [host], usages: ['server'] } as const;
  const { certificatePem, keyPem } = await issueCertificate(ca, request, Date.now());
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { namespace, name: `${service}-tls` },
    type: 'kubernetes.io/tls',
    data: { 'tls.crt': btoa(certificatePem), 'tls.key': btoa(keyPem) },
  };
  return `echo '${JSON.stringify(secret)}' | kubectl apply -f -`;
}
