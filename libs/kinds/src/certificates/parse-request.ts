import { CertificateRequestError, type RequestedSubject, readCertificateRequest } from '#pki';

/** Parses `spec.request`, PEM in base64. Returns an error text if it is no certificate request or is badly signed. */
export function parseRequest(request: string | null | undefined): RequestedSubject | string {
  try {
    return readCertificateRequest(Buffer.from(request ?? '', 'base64').toString('latin1'));
  } catch (error) {
    if (error instanceof CertificateRequestError) return error.message;
    throw error;
  }
}
