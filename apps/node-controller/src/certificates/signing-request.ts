import { type CertificateSigningRequest, type CertificateSigningRequestCondition } from '#api';
import { type DeepReadonly } from '#machinery';
import { type RequestedSubject, readCertificateRequest } from '#pki';

export type SigningRequest = DeepReadonly<CertificateSigningRequest>;

type Condition = CertificateSigningRequestCondition;

export function requestPem({ spec }: SigningRequest): string {
  return Buffer.from(spec.request, 'base64').toString('latin1');
}

/** @throws Error if `spec.request` is not a valid certificate request, which the API should have rejected */
export function subjectOf(request: SigningRequest): RequestedSubject {
  return readCertificateRequest(requestPem(request));
}

export function conditionOf({ status }: SigningRequest, type: string): DeepReadonly<Condition> | undefined {
  return (status?.conditions ?? []).find((condition) => condition.type === type && condition.status !== 'False');
}

/** Whether the request is neither approved nor denied, and has no certificate. */
export function isUndecided(request: SigningRequest): boolean {
  return (
    !request.status?.certificate &&
    conditionOf(request, 'Approved') === undefined &&
    conditionOf(request, 'Denied') === undefined
  );
}

export function withAddedCondition(request: SigningRequest, condition: Condition): SigningRequest {
  const { status } = request;
  return { ...request, status: { ...status, conditions: [...(status?.conditions ?? []), condition] } };
}

export function approvedBecause(request: SigningRequest, message: string): SigningRequest {
  return withAddedCondition(request, { type: 'Approved', status: 'True', reason: 'AutoApproved', message });
}
