import { createHash, createPrivateKey, X509Certificate } from 'node:crypto';
import { createSecureContext } from 'node:tls';
import { type Secret } from '#api';
import { type DeepReadonly } from '#machinery';
import { hasAcmeLabel } from '#acme';
import { type ClientCa } from '../table/routing-table';

export interface TlsPair {
  readonly certificatePem: string;
  readonly keyPem: string;
  /** The names that the certificate is for. */
  readonly names: readonly string[];
  readonly isFromAcme?: true;
}

/** Reads a Secret of the type `kubernetes.io/tls`. Throws an error that says what is wrong with it. */
export const readCertificate = cached(parse);

/** Reads `ca.crt` and `ca.crl` of a Secret. Throws an error that says what is wrong with it. */
export const readCa = cached((secret): ClientCa => {
  const pem = decode(secret, 'ca.crt');
  const crlPem = secret.data?.['ca.crl'] === undefined ? undefined : decode(secret, 'ca.crl');
  attempt('ca.crt is not a certificate', () => new X509Certificate(pem));
  attempt('ca.crl is not a revocation list', () => createSecureContext({ ca: pem, crl: crlPem }));
  return { id: createHash('sha256').update(`${pem}${crlPem}`).digest('base64url'), pem, crlPem };
});

/** Checking keys is slow, and every new routing table needs all certificates. */
function cached<T>(read: (secret: DeepReadonly<Secret>) => T): (secret: DeepReadonly<Secret>) => T {
  const results = new WeakMap<DeepReadonly<Secret>, T | Error>();
  return (secret) => {
    let result = results.get(secret);
    if (result === undefined) {
      try {
        result = read(secret);
      } catch (error) {
        result = error as Error;
      }
      results.set(secret, result);
    }
    if (result instanceof Error) throw result;
    return result;
  };
}

function decode({ data = {} }: DeepReadonly<Secret>, key: string): string {
  const value = data[key];
  if (value === undefined || value === '') throw new Error(`it has no ${key}`);
  return Buffer.from(value, 'base64').toString('latin1');
}

function parse(secret: DeepReadonly<Secret>): TlsPair {
  const [certificatePem, keyPem] = [decode(secret, 'tls.crt'), decode(secret, 'tls.key')];
  const certificate = attempt('tls.crt is not a certificate', () => new X509Certificate(certificatePem));
  const key = attempt('tls.key is not a private key', () => createPrivateKey(keyPem));
  if (!certificate.checkPrivateKey(key)) throw new Error('tls.key does not belong to tls.crt');
  // Fails for short keys, and if another certificate of the chain is damaged. The data plane relies on valid ones.
  attempt('tls.crt has a damaged chain or too weak a key', () =>
    createSecureContext({ cert: certificatePem, key: keyPem }),
  );
  const names = [...(certificate.subjectAltName ?? '').matchAll(/DNS:([^,\s"]+)/g)].map(([, name = '']) =>
    name.toLowerCase(),
  );
  const isFromAcme = hasAcmeLabel(secret);
  return { certificatePem, keyPem, names, ...(isFromAcme && { isFromAcme }) };
}

function attempt<T>(problem: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Error(problem, { cause: error });
  }
}
