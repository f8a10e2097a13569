import { isIP } from 'node:net';
import { parse } from 'ipaddr.js';
import { type CertificateSigningRequest, type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import {
  type Informer,
  InjectClient,
  InjectConfig,
  type Lister,
  InjectInformer,
  InjectLister,
  InjectWatches,
  Reconciler,
  type Watches,
} from '#controller';
import { type Stored, keyOf } from '#machinery';
import { type RequestedSubject } from '#pki';
import { type NodeControllerConfig } from '../config';
import { kubeletServingProblem, nodeUserPrefix, signers } from './kubelet-requests';
import { approvedBecause, isUndecided, type SigningRequest, subjectOf } from './signing-request';

const message = 'Auto approving kubelet serving certificate for the name and addresses of its Node.';

/**
 * Approves serving certificates of node agents for the node's own name and the addresses in its Node object. Upstream requires manual
 * approval; see docs/internals/adr/0011-node-identity.md.
 */
@Reconciler({ for: resources.certificateSigningRequests, name: 'kubelet_serving_approver' })
export class KubeletServingApproverReconciler implements Reconciler<CertificateSigningRequest> {
  constructor(
    @InjectClient('kubelet-serving-approver') private readonly client: ObjectClient,
    @InjectConfig() private readonly config: NodeControllerConfig,
    @InjectInformer(resources.certificateSigningRequests)
    private readonly requests: Informer<CertificateSigningRequest>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectWatches() watches: Watches,
  ) {
    this.requests.addIndex('requester', ({ spec }) => [spec.username ?? '']);
    // A request may arrive before the agent has reported its addresses.
    watches.mapped(
      resources.nodes,
      ({ metadata }) =>
        this.requests.lister.byIndex('requester', `${nodeUserPrefix}${metadata.name}`).filter(isUndecided).map(keyOf),
      (node, old) => addressesOf(node).join() !== addressesOf(old).join(),
    );
  }

  async reconcile(request: Stored<CertificateSigningRequest>): Promise<void> {
    if (this.config.approvesServingCertificates === false) return;
    if (!isUndecided(request) || request.spec.signerName !== signers.kubeletServing) return;
    const subject = subjectOf(request);
    if (!this.isItsOwn(request, subject)) return;
    const options = { subresource: 'approval' };
    await this.client.update(resources.certificateSigningRequests, approvedBecause(request, message), options);
  }

  /** Whether the requester is the node itself, and the request has only its name and addresses. */
  private isItsOwn({ spec }: SigningRequest, subject: RequestedSubject): boolean {
    if (kubeletServingProblem(subject, spec.usages ?? []) !== undefined) return false;
    if (spec.username !== subject.commonName || spec.groups?.includes('system:nodes') !== true) return false;
    const nodeName = subject.commonName.slice(nodeUserPrefix.length);
    const node = this.nodes.get('', nodeName);
    if (node === undefined) return false;
    const addresses = addressesOf(node);
    return (
      subject.dnsNames.every((dnsName) => dnsName === nodeName) &&
      subject.ipAddresses.every((address) => addresses.includes(canonical(address)))
    );
  }
}

function addressesOf({ status }: Stored<Node>): string[] {
  return (status?.addresses ?? [])
    .filter(({ type, address }) => (type === 'InternalIP' || type === 'ExternalIP') && isIP(address) !== 0)
    .map(({ address }) => canonical(address));
}

function canonical(address: string): string {
  return isIP(address) === 0 ? address : parse(address).toString();
}
