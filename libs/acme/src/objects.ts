import { declareCustomResource } from '#api';
import { type DeepReadonly, type KubernetesObject } from '#machinery';

export type FailureReason = 'SelfCheck' | 'Unavailable' | 'Refused' | 'RateLimited' | 'Storage';

/** The controller's record of one TLS Secret. It is cluster-scoped, so no role within a namespace can change it. */
export interface AcmeCertificate extends KubernetesObject {
  readonly spec: {
    readonly namespace: string;
    readonly secretName: string;
    /** Sorted, and without the hosts that cannot or must not be ordered. */
    readonly hosts: readonly string[];
    readonly directory: string;
    readonly email: string;
  };
  readonly status: AcmeStatus;
}

/** Times are in the format of RFC 3339. */
export interface AcmeStatus {
  /** What the Secret contains. Absent if it has no valid certificate, or if nothing uses it. */
  readonly certificate?: {
    readonly serialNumber: string;
    readonly renewAt: string;
    readonly notAfter: string;
    /** Whether somebody else has to renew it. */
    readonly isForeign: boolean;
  };
  /** Why some hosts get no certificate, or no new one. */
  readonly problem?: string;
  /** The thumbprint of the account's key. While it is set, all replicas answer the challenges for `spec.hosts`. */
  readonly thumbprint?: string;
  /** The order in progress, which the next attempt continues. */
  readonly order?: { readonly url: string; readonly hosts: readonly string[] };
  /** The last failed attempt. A change of `spec` removes it. */
  readonly failure?: {
    readonly reason: FailureReason;
    readonly message: string;
    /** Consecutive failures with this reason. */
    readonly count: number;
    readonly retryAt: string;
  };
  /** The CA's `Retry-After`. It applies to each record with one of the hosts, or to all records if `hosts` is absent. */
  readonly hold?: { readonly directory: string; readonly hosts?: readonly string[]; readonly until: string };
  /** Recent certificates, with the time until which each counts as a duplicate. */
  readonly issued?: readonly {
    readonly directory: string;
    readonly hosts: readonly string[];
    readonly until: string;
  }[];
}

export const acmeCertificates = declareCustomResource<AcmeCertificate>(
  'ingress.nestor.dev/v1alpha1',
  'AcmeCertificate',
  { namespaced: false },
);

/** Tenants cannot read the records, so their Ingresses and Gateways get events. A failure is repeated for as long as it lasts. */
export const acmeEvents = {
  failed: 'CertificateFailed',
  settled: 'CertificateSettled',
  fieldPath: (secretName: string): string => `tls{${secretName}}`,
} as const;

/** The Secret with the private keys of the account and of unfinished orders. */
export const acmeKeysSecret = { namespace: 'kube-system', name: 'nestor-acme' } as const;

const managerLabel = 'app.kubernetes.io/managed-by';

/** Marks the TLS Secrets that the controller has created. */
export const acmeLabels = { [managerLabel]: 'nestor-acme' } as const;

export function hasAcmeLabel({ metadata }: DeepReadonly<KubernetesObject>): boolean {
  return metadata?.labels?.[managerLabel] === acmeLabels[managerLabel];
}
