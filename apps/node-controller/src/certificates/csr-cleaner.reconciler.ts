import { type CertificateSigningRequest, resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, InjectClock, type ReconcileResult, Reconciler } from '#controller';
import { type Clock, type Stored, ignoring, objectKey } from '#machinery';
import { readCertificates } from '#pki';
import { conditionOf, type SigningRequest } from './signing-request';

const hourMs = 3_600_000;
/** How long approved, denied and failed requests are kept. */
const decidedMs = hourMs;
const pendingMs = 24 * hourMs;
/** Timers are limited to 2³¹ ms. */
const longestWaitMs = 24 * hourMs;

/** Deletes old certificate signing requests, which node agents keep creating (`csrcleaner`). */
@Reconciler({ for: resources.certificateSigningRequests, name: 'csrcleaner' })
export class CsrCleanerReconciler implements Reconciler<CertificateSigningRequest> {
  constructor(
    @InjectClient('certificate-controller') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
  ) {}

  async reconcile(request: Stored<CertificateSigningRequest>): Promise<ReconcileResult | void> {
    const due = removalTime(request);
    const waitMs = due - this.clock.now();
    if (waitMs > 0) return due === Infinity ? undefined : { requeueAfterMs: Math.min(waitMs, longestWaitMs) };
    const options = { preconditions: { uid: request.metadata.uid } };
    await ignoring(
      this.client.delete(resources.certificateSigningRequests, objectKey(request), options),
      'NotFound',
      'Conflict',
    );
  }
}

/** When a request may be deleted, in milliseconds since the epoch; Infinity if that is not known yet. */
export function removalTime(request: SigningRequest): number {
  const { status, metadata } = request;
  const since = (type: string): number => Date.parse(conditionOf(request, type)?.lastUpdateTime ?? '');
  const isIssued = Boolean(status?.certificate);
  const times = [
    since('Denied') + decidedMs,
    since('Failed') + decidedMs,
    ...(isIssued ? [since('Approved') + decidedMs, expiration(status?.certificate ?? '')] : []),
    ...((status?.conditions ?? []).length === 0 ? [Date.parse(metadata?.creationTimestamp ?? '') + pendingMs] : []),
  ];
  return Math.min(...times.map((time) => (Number.isNaN(time) ? Infinity : time)));
}

function expiration(certificate: string): number {
  const [first] = readCertificates(Buffer.from(certificate, 'base64').toString('latin1'));
  return Date.parse(first?.validTo ?? '');
}
