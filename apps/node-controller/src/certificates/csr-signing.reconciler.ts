import { type CertificateSigningRequest, resources } from '#api';
import { type ObjectClient } from '#client';
import { InjectClient, InjectClock, InjectConfig, Reconciler, TerminalError } from '#controller';
import { type Clock, type Stored, formatTime } from '#machinery';
import { signCertificateRequest } from '#pki';
import { X509Certificate } from 'node:crypto';
import { type NodeControllerConfig } from '../config';
import { signerRules } from './kubelet-requests';
import { conditionOf, requestPem, type SigningRequest, subjectOf, withAddedCondition } from './signing-request';

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
/** `--cluster-signing-duration`. */
const defaultDurationMs = 365 * 24 * hourMs;
const minimumDurationMs = 10 * minuteMs;
/** Certificates are valid from five minutes earlier, for clients whose clocks are slow. */
const backdateMs = 5 * minuteMs;
/** The lifetime of shorter certificates is not reduced by `backdateMs`. */
const shortMs = 8 * hourMs;

/** Signs approved requests for the four built-in signers of `kubernetes.io` (`csrsigning`). */
@Reconciler({ for: resources.certificateSigningRequests, name: 'csrsigning' })
export class CsrSigningReconciler implements Reconciler<CertificateSigningRequest> {
  constructor(
    @InjectClient('certificate-controller') private readonly client: ObjectClient,
    @InjectClock() private readonly clock: Clock,
    @InjectConfig() private readonly config: NodeControllerConfig,
  ) {}

  async reconcile(request: Stored<CertificateSigningRequest>): Promise<void> {
    if (this.config.signingCa === undefined || !isWaiting(request)) return;
    const { signerName, usages = [] } = request.spec;
    const problem = signerRules.get(signerName)?.(subjectOf(request), usages);
    await this.client.update(
      resources.certificateSigningRequests,
      problem === undefined ? await this.signed(request) : this.failed(request, problem),
      { subresource: 'status' },
    );
  }

  private failed(request: SigningRequest, message: string): SigningRequest {
    const lastUpdateTime = formatTime(this.clock.now());
    const reason = 'SignerValidationFailure';
    return withAddedCondition(request, { type: 'Failed', status: 'True', reason, message, lastUpdateTime });
  }

  private async signed(request: SigningRequest): Promise<SigningRequest> {
    const { signingCa: ca } = this.config;
    if (ca === undefined) throw new TypeError('there is no CA to sign with');
    const now = this.clock.now();
    const caEnd = Date.parse(new X509Certificate(ca.certificatePem).validTo);
    if (now >= caEnd) throw new TerminalError(`the signer has expired: NotAfter=${formatTime(caEnd)}`);
    const durationMs = this.durationMs(request.spec.expirationSeconds);
    const end = now + durationMs - (durationMs < shortMs ? 0 : backdateMs);
    const pem = await signCertificateRequest(ca, requestPem(request), {
      usages: request.spec.usages ?? [],
      notBefore: now - backdateMs,
      notAfter: Math.min(end, caEnd),
    });
    return { ...request, status: { ...request.status, certificate: Buffer.from(pem).toString('base64') } };
  }

  /** The requested lifetime, limited to between ten minutes and the configured maximum. */
  private durationMs(seconds: number | undefined): number {
    const longest = this.config.signingDurationMs ?? defaultDurationMs;
    return seconds === undefined ? longest : Math.min(longest, Math.max(minimumDurationMs, seconds * 1000));
  }
}

function isWaiting(request: SigningRequest): boolean {
  return (
    signerRules.has(request.spec.signerName) &&
    conditionOf(request, 'Approved') !== undefined &&
    conditionOf(request, 'Denied') === undefined &&
    conditionOf(request, 'Failed') === undefined &&
    !request.status?.certificate
  );
}
