import { type Secret } from '#api';
import { type DeepReadonly, errorMessage } from '#machinery';
import { type BackendTls, type ClientCertificateRule } from '../../table/routing-table';
import { backendTls } from '../backend-tls';
import { type ClusterObjects } from '../cluster-objects';
import { readCa, readCertificate } from '../read-certificate';
import { type AnnotationReader } from './reader';

/** Reads `auth-tls-secret` and the annotations that go with it. */
export function readClientCertificateRule(
  reader: AnnotationReader,
  objects: ClusterObjects,
): ClientCertificateRule | undefined {
  if (reader.text('auth-tls-secret') === undefined) return undefined;
  const ca = fromSecret(reader, 'auth-tls-secret', objects, readCa);
  const settings = {
    mode: reader.oneOf('auth-tls-verify-client', ['on', 'off', 'optional', 'optional_no_ca']) ?? 'on',
    maximumIntermediates: reader.number('auth-tls-verify-depth') || 1,
    subjectPattern: reader.expression('auth-tls-match-cn'),
    errorPage: reader.template('auth-tls-error-page', /^https?:\/\/[^\s\p{Cc}]+$/u, 'an HTTP URL'),
    forwardsCertificate: reader.flag('auth-tls-pass-certificate-to-upstream') ?? false,
  };
  return ca && { ca, ...settings };
}

/** Reads the `proxy-ssl-` annotations, for backends with TLS. */
export function readBackendTls(reader: AnnotationReader, objects: ClusterObjects): BackendTls | undefined {
  const name = reader.matching('proxy-ssl-name', /^[\w.-]+$/, 'a host name');
  const sendsName = name !== undefined && reader.oneOf('proxy-ssl-server-name', ['on', 'off']) === 'on';
  const serverName = sendsName ? name : undefined;
  if (reader.text('proxy-ssl-secret') === undefined) return serverName ? backendTls({ serverName }) : undefined;
  const verifies = reader.oneOf('proxy-ssl-verify', ['on', 'off']) === 'on';
  if (verifies && name === undefined) return reader.invalid('proxy-ssl-verify', 'it needs proxy-ssl-name');
  return fromSecret(reader, 'proxy-ssl-secret', objects, (secret) => {
    const ca = verifies ? readCa(secret) : undefined;
    return backendTls({
      serverName,
      clientCertificate: secret.data?.['tls.crt'] === undefined ? undefined : readCertificate(secret),
      ...(ca && name && { caBundlePem: ca.pem, identities: [{ type: 'host', value: name }] }),
    });
  });
}

/** @param read throws an error that says what is wrong with the Secret */
function fromSecret<T>(
  reader: AnnotationReader,
  annotation: string,
  objects: ClusterObjects,
  read: (secret: DeepReadonly<Secret>) => T,
): T | undefined {
  const secret = reader.object(annotation, 'Secret', (...key) => objects.secret(...key));
  try {
    return secret && read(secret);
  } catch (error) {
    return reader.invalid(annotation, `Secret "${secret?.metadata?.name}" cannot be used: ${errorMessage(error)}`);
  }
}
