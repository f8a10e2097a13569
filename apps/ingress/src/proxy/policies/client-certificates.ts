import { X509Certificate } from 'node:crypto';
import { type DetailedPeerCertificate, type TLSSocket } from 'node:tls';
import { utf8HeaderValue } from '#machinery';
import { type ClientCa, type ClientCertificateRule } from '../../table/routing-table';
import { type LocalResponse, misdirected } from '../local-response';
import { type ClientVerification, type Fields } from '../exchange';
import { type RoutedRequest } from '../routed-request';

/** The errors that `optional_no_ca` accepts: the certificate is in order, but its issuer is unknown. */
const unknownIssuer = /SELF_SIGNED|UNABLE_TO_(?:GET_ISSUER_CERT_LOCALLY|VERIFY_LEAF_SIGNATURE)|CERT_UNTRUSTED/;

/** What the client of a finished handshake has presented. */
export function verificationOf(socket: TLSSocket, { id: caId }: ClientCa): ClientVerification {
  const peer: Partial<DetailedPeerCertificate> | null = socket.getPeerCertificate(true);
  if (peer?.raw === undefined) return { caId };
  const chain = new Set<Partial<DetailedPeerCertificate>>();
  // A root is its own issuer.
  for (let one: typeof peer | undefined = peer; one && !chain.has(one); one = one.issuerCertificate) chain.add(one);
  const certificate = new X509Certificate(peer.raw);
  return {
    caId,
    certificate: {
      pem: certificate.toString(),
      subject: distinguishedName(certificate.subject),
      issuer: distinguishedName(certificate.issuer),
      intermediates: Math.max(0, chain.size - 2),
      error: socket.authorized ? undefined : String(socket.authorizationError),
    },
  };
}

/** Node.js writes one escaped part on each line, in the order of the certificate. RFC 2253 starts with the last. */
function distinguishedName(lines: string | undefined): string {
  return (lines ?? '').split('\n').reverse().join(',');
}

/** The response to a client whose certificate the route does not accept. Undefined if it does. */
export function certificateRefusal(routed: RoutedRequest): LocalResponse | undefined {
  const rule = routed.route.clientCertificate;
  if (rule === undefined) return undefined;
  const { isTls, verification } = routed.request.origin;
  // The connection was opened for another host, or before the CA changed.
  if (isTls && rule.mode !== 'off' && verification?.caId !== rule.ca.id) return misdirected;
  const certificate = presented(routed);
  const error = certificate && errorOf(certificate, rule);
  const isAccepted =
    certificate === undefined
      ? rule.mode !== 'on'
      : error === undefined || (rule.mode === 'optional_no_ca' && unknownIssuer.test(error));
  if (!isAccepted) {
    if (rule.errorPage !== undefined) return { status: 302, fields: ['location', routed.expand(rule.errorPage)] };
    return { status: 400, message: `the client certificate is ${error === undefined ? 'missing' : 'not valid'}` };
  }
  const isOther = routed.compiled.subjectPattern?.test(certificate?.subject ?? '') === false;
  return isOther ? { status: 403, message: 'the client certificate is not authorized' } : undefined;
}

/** Replaces the `ssl-client-` fields of a request with what the handshake has shown. */
export function withCertificateFields(given: Fields, routed: RoutedRequest): Fields {
  const rule = routed.route.clientCertificate;
  if (rule === undefined) return given;
  const fields = given.filter((_, index) => !given[index - (index % 2)]?.startsWith('ssl-client-'));
  const certificate = presented(routed);
  if (certificate === undefined) return [...fields, 'ssl-client-verify', 'NONE'];
  const error = errorOf(certificate, rule);
  fields.push('ssl-client-verify', error === undefined ? 'SUCCESS' : `FAILED:${error}`);
  fields.push('ssl-client-subject-dn', utf8HeaderValue(certificate.subject));
  fields.push('ssl-client-issuer-dn', utf8HeaderValue(certificate.issuer));
  if (rule.forwardsCertificate) fields.push('ssl-client-cert', encodeURIComponent(certificate.pem));
  return fields;
}

/** The client's certificate, if it was checked against the CA of the route. */
function presented({ request, route }: RoutedRequest): ClientVerification['certificate'] {
  const { verification } = request.origin;
  return verification?.caId === route.clientCertificate?.ca.id ? verification?.certificate : undefined;
}

function errorOf(
  { error, intermediates }: NonNullable<ClientVerification['certificate']>,
  { maximumIntermediates }: ClientCertificateRule,
): string | undefined {
  return error ?? (intermediates > maximumIntermediates ? 'CERT_CHAIN_TOO_LONG' : undefined);
}
