// A gateway looks at a site for a client that cannot. Both paths take `namespace` and `host` in the query.

/** Responds with `SiteRecords`. */
export const siteRecordsPath = '/nestor/v1/site-records';

/** Responds with the `SiteVisit` of the cluster's own ingress. */
export const siteVisitPath = '/nestor/v1/site-visit';

export interface SiteRecords {
  /** What the host resolves to. Empty if it has no record, and absent if the resolver has failed. */
  readonly addresses?: readonly string[];
  /** Those of `addresses` that present a certificate for the host. */
  readonly certified: readonly string[];
}

/** The outcome of one GET of a site's root. Certificates are compared with the host, but not verified. */
export type SiteVisit =
  /** No TLS handshake has succeeded, which may be the fault of the visitor's network. */
  | { readonly outcome: 'unreachable'; readonly reason: string }
  | { readonly outcome: 'silent'; readonly hasCertificate: boolean; readonly reason: string }
  | { readonly outcome: 'response'; readonly hasCertificate: boolean; readonly status: number };
