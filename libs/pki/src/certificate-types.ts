/** A certificate and its private key (PKCS #8), both PEM. */
export interface KeyPair {
  readonly certificatePem: string;
  readonly keyPem: string;
}

export type CertificateUsage = 'server' | 'client';

export interface CertificateRequestOptions {
  /** The user name, for clients. */
  readonly commonName: string;
  /** The groups, for clients. */
  readonly organizations?: readonly string[];
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
}

export interface CertificateRequest extends CertificateRequestOptions {
  readonly usages: readonly CertificateUsage[];
  /** Lifetime in days. Default 365. */
  readonly days?: number;
}

/** The contents of a PKCS #10 certificate request (RFC 2986). */
export interface RequestedSubject {
  /** If there are several, the last one, as in Go; '' if there is none. */
  readonly commonName: string;
  readonly organizations: readonly string[];
  readonly dnsNames: readonly string[];
  /** As text. IPv6 addresses are not normalised. */
  readonly ipAddresses: readonly string[];
  readonly emailAddresses: readonly string[];
  readonly uris: readonly string[];
}

export interface SigningOptions {
  /** Kubernetes' names: `digital signature`, `client auth`, … */
  readonly usages: readonly string[];
  /** Milliseconds since the epoch. */
  readonly notBefore: number;
  readonly notAfter: number;
}
