import { type ObjectClient } from '#client';
import { type Identities } from '#controller';

export interface ResourceControllerConfig extends Identities {
  /** PEM of the cluster's CA, for `kube-root-ca.crt`. */
  readonly rootCa: string;
  /**
   * Fills Secrets of type `kubernetes.io/service-account-token`. The client has upstream's identity for this, `system:kube-controller-manager`;
   * the key (PEM) signs ServiceAccount tokens. Absent: those Secrets stay empty.
   */
  readonly tokens?: { readonly client: ObjectClient; readonly keyPem: string };
  /** How many finished pods to keep; beyond that the oldest are deleted. Default 12500. */
  readonly terminatedPodThreshold?: number;
}
