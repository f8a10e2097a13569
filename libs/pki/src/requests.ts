import { type CertificateRequest } from './certificate-types';
import { type SignedRequest } from './ensure-pki';

// Requests for the certificates of a cluster, with kubeadm's subjects.

export interface ServingNames {
  /** Address of the Service `default/kubernetes`. */
  readonly serviceAddress: string;
  readonly clusterDomain: string;
  /** Names and addresses of the machine besides localhost. */
  readonly dnsNames?: readonly string[];
  readonly ipAddresses?: readonly string[];
}

/** The API server's serving certificate, for all names and addresses that clients inside and outside the cluster use. */
export function apiServerRequest(names: ServingNames): CertificateRequest {
  return {
    commonName: 'kube-apiserver',
    dnsNames: unique([
      'kubernetes',
      'kubernetes.default',
      'kubernetes.default.svc',
      `kubernetes.default.svc.${names.clusterDomain}`,
      'localhost',
      ...(names.dnsNames ?? []),
    ]),
    ipAddresses: unique(['127.0.0.1', '::1', names.serviceAddress, ...(names.ipAddresses ?? [])]),
    usages: ['server'],
  };
}

/** The administrator's certificate. Its group `system:masters` has the role `cluster-admin`. */
export function adminRequest(): CertificateRequest {
  return { commonName: 'kubernetes-admin', organizations: ['system:masters'], usages: ['client'] };
}

/** A node agent's certificate, both as a client of the API server and for its own HTTPS server. */
export function nodeRequest(node: string, ipAddresses: readonly string[]): CertificateRequest {
  return {
    commonName: `system:node:${node}`,
    organizations: ['system:nodes'],
    dnsNames: [node],
    ipAddresses: unique(ipAddresses),
    usages: ['client', 'server'],
  };
}

/** The API server's client certificate for node agents. */
export function kubeletClientRequest(): CertificateRequest {
  return { commonName: 'kube-apiserver-kubelet-client', organizations: ['system:masters'], usages: ['client'] };
}

/** The CA of `frontProxyRequest`. It must sign no other certificates: each allows acting as any user of extension API servers. */
export const frontProxyCa = 'front-proxy-ca';

/** The API server's client certificate for extension API servers, which then trust the user in the headers of a request. */
export function frontProxyRequest(): SignedRequest {
  return { commonName: 'front-proxy-client', usages: ['client'], ca: frontProxyCa };
}

function unique(values: readonly string[]): string[] {
  return [...new Set(values)];
}
