import { X509Certificate } from 'node:crypto';
import { type ConnectionOptions, createSecureContext, type SecureContext } from 'node:tls';
import { type BackendIdentity, type BackendTls, type Endpoint } from '../table/routing-table';

const minVersion = 'TLSv1.2';
/** Parsing certificates is slow. Endpoints of the same table share their settings. */
const contexts = new WeakMap<BackendTls, SecureContext>();

/** What `node:tls` needs to connect to an endpoint and to check its certificate. */
export function backendTlsOptions({ tls }: Endpoint): ConnectionOptions {
  if (tls === undefined) return { rejectUnauthorized: false };
  const { identities } = tls;
  return {
    servername: tls.serverName,
    secureContext: contextOf(tls),
    rejectUnauthorized: identities !== undefined,
    checkServerIdentity: (_host, { raw }) => identities && identityError(new X509Certificate(raw), identities),
  };
}

function contextOf(tls: BackendTls): SecureContext {
  const known = contexts.get(tls);
  if (known !== undefined) return known;
  const { caBundlePem: ca, clientCertificate } = tls;
  const context = createSecureContext({
    minVersion,
    ...(ca === undefined ? {} : { ca }),
    ...(clientCertificate === undefined
      ? {}
      : { cert: clientCertificate.certificatePem, key: clientCertificate.keyPem }),
  });
  contexts.set(tls, context);
  return context;
}

function identityError(certificate: X509Certificate, identities: readonly BackendIdentity[]): Error | undefined {
  const uris = urisOf(certificate);
  const isKnown = identities.some(({ type, value }) =>
    type === 'uri' ? uris.includes(value) : certificate.checkHost(value, { subject: 'never' }) !== undefined,
  );
  if (isKnown) return undefined;
  const names = identities.map(({ value }) => value).join(', ');
  return new Error(
    `the certificate of the backend is for ${certificate.subjectAltName ?? 'no name'}, not for ${names}`,
  );
}

/** Node.js writes alternative names as `DNS:a.com, URI:"spiffe://a.com/x, y"`, with quotes where a value could be mistaken. */
function urisOf({ subjectAltName = '' }: X509Certificate): readonly string[] {
  const names = subjectAltName.matchAll(/(?:^|, )([^:,]+):("(?:[^"\\]|\\.)*"|[^,]*)/g);
  return [...names].flatMap(([, type, value = '']) =>
    type === 'URI' ? [value.startsWith('"') ? (JSON.parse(value) as string) : value] : [],
  );
}
