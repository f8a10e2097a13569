import { readdir, readFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { rootCertificates } from 'node:tls';

/** Where Debian, Fedora, openSUSE, RHEL and Alpine keep their CAs. The first that exists counts. */
const bundles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const directories = ['/etc/ssl/certs', '/etc/pki/tls/certs'];

/** These places belong to other programs, and only root may read some of them. */
function unusable(error: NodeJS.ErrnoException): undefined {
  if (!['ENOENT', 'ENOTDIR', 'EISDIR', 'EACCES'].includes(error.code ?? '')) throw error;
}

export function certificatesIn(text: string): string[] {
  return text.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g) ?? [];
}

/** Node's own CAs and the system's, each once. `SSL_CERT_FILE` and `SSL_CERT_DIR` replace the system's usual places, as in Go. */
export async function systemCas(env: NodeJS.ProcessEnv): Promise<string[]> {
  const texts = [...rootCertificates];
  const read = async (file: string): Promise<string> => (await readFile(file, 'utf8').catch(unusable)) ?? '';
  for (const file of env['SSL_CERT_FILE'] ? [env['SSL_CERT_FILE']] : bundles) {
    const text = await read(file);
    texts.push(text);
    if (text !== '') break;
  }
  for (const directory of env['SSL_CERT_DIR'] ? env['SSL_CERT_DIR'].split(delimiter) : directories) {
    for (const name of (await readdir(directory).catch(unusable)) ?? []) texts.push(await read(join(directory, name)));
  }
  // Node applies this variable only to connections without a list of CAs.
  if (env['NODE_EXTRA_CA_CERTS']) texts.push(await read(env['NODE_EXTRA_CA_CERTS']));
  const certificates = texts.flatMap(certificatesIn);
  return [...new Map(certificates.map((pem) => [pem.replace(/\s/g, ''), pem])).values()];
}
