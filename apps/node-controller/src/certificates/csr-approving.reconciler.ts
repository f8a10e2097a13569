import { type CertificateSigningRequest, type SubjectAccessReview, resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, type ReconcileResult, InjectLogger, Reconciler } from '#controller';
import { type Stored } from '#machinery';
import { type Logger } from '#telemetry';
import { kubeletClientProblem, signers } from './kubelet-requests';
import { approvedBecause, isUndecided, type SigningRequest, subjectOf } from './signing-request';

/** How often to check again whether a requester has been granted the permission. */
const retryMs = 60_000;

/** Requests that are approved automatically, and the permission that the requester needs. The more specific rule comes first. */
const recognizers = [
  {
    subresource: 'selfnodeclient',
    isFor: ({ spec }: SigningRequest, commonName: string) => spec.username === commonName,
    message: 'Auto approving self kubelet client certificate after SubjectAccessReview.',
  },
  {
    subresource: 'nodeclient',
    isFor: () => true,
    message: 'Auto approving kubelet client certificate after SubjectAccessReview.',
  },
] as const;

/** Approves client certificates of node agents if the requester has the permission (`csrapproving`). */
@Reconciler({ for: resources.certificateSigningRequests, name: 'csrapproving' })
export class CsrApprovingReconciler implements Reconciler<CertificateSigningRequest> {
  constructor(
    @InjectClient('certificate-controller') private readonly client: ObjectClient,
    @InjectLogger() private readonly logger: Logger,
  ) {}

  async reconcile(request: Stored<CertificateSigningRequest>): Promise<ReconcileResult | void> {
    const { name } = request.metadata;
    if (!isUndecided(request) || request.spec.signerName !== signers.kubeletClient) return;
    const subject = subjectOf(request);
    if (kubeletClientProblem(subject, request.spec.usages ?? []) !== undefined) return;
    for (const { subresource, isFor, message } of recognizers) {
      if (!isFor(request, subject.commonName) || !(await this.isAllowed(request, subresource))) continue;
      const options = { subresource: 'approval' };
      await this.client.update(resources.certificateSigningRequests, approvedBecause(request, message), options);
      return;
    }
    this.logger.debug({ csr: name }, 'not approved: the requester lacks the permission');
    return { requeueAfterMs: retryMs };
  }

  private async isAllowed({ spec }: SigningRequest, subresource: string): Promise<boolean> {
    const review: SubjectAccessReview = {
      apiVersion: 'authorization.k8s.io/v1',
      kind: 'SubjectAccessReview',
      spec: {
        user: spec.username,
        ...(spec.uid === undefined ? {} : { uid: spec.uid }),
        groups: [...(spec.groups ?? [])],
        ...(spec.extra === undefined ? {} : { extra: structuredClone(spec.extra) as Record<string, string[]> }),
        resourceAttributes: {
          group: 'certificates.k8s.io',
          resource: 'certificatesigningrequests',
          verb: 'create',
          subresource,
        },
      },
    };
    const response = await this.client.create(resources.subjectAccessReviews, review);
    return response.status?.allowed === true;
  }
}
