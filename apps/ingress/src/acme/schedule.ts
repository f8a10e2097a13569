// Decides whether to order, for which hosts, and when. Times are milliseconds since the epoch.
import { type AcmeCertificate, type AcmeStatus, type FailureReason } from '#acme';
import { type DeepReadonly, formatTime } from '#machinery';
import { type StoredCertificate } from './tls-secret';

const minuteMs = 60_000;
export const hourMs = 60 * minuteMs;
/** Let's Encrypt issues five certificates for the same hosts in a week. A loop that deletes the Secret must not use them up at once. */
const maximumDuplicates = 3;

/** The first and the longest pause. It triples with each failure. Let's Encrypt allows five failed validations of a host in an hour. */
const pausesMs: Readonly<Record<FailureReason, readonly [number, number]>> = {
  SelfCheck: [2_000, 2 * minuteMs],
  Unavailable: [5_000, hourMs],
  Storage: [2_000, 10 * minuteMs],
  Refused: [minuteMs, 6 * hourMs],
  RateLimited: [hourMs, 24 * hourMs],
};

/** Why an attempt has failed. Tenants read the message. */
export class AttemptError extends Error {
  /** @param retryAfter what the CA has asked for, and whether that concerns all certificates */
  constructor(
    readonly reason: FailureReason,
    message: string,
    readonly retryAfter?: { readonly ms: number; readonly isForAll: boolean },
  ) {
    super(message);
  }
}

/** A host that is no longer needed causes no order. The next renewal leaves it out. */
export function needsOrder(
  { hosts, directory }: AcmeCertificate['spec'],
  stored: StoredCertificate | undefined,
  now: number,
): boolean {
  if (hosts.length === 0) return false;
  return stored?.directory !== directory || now >= stored.renewAt || hosts.some((host) => !stored.hosts.includes(host));
}

/**
 * Whether to order for the hosts that have passed the self-check. One wrong DNS record must not let the other hosts expire, and a short
 * DNS failure must not take a valid certificate from its host.
 */
export function isWorthOrdering(
  spec: AcmeCertificate['spec'],
  reachable: readonly string[],
  stored: StoredCertificate | undefined,
  now: number,
): boolean {
  if (!needsOrder({ ...spec, hosts: reachable }, stored, now)) return false;
  if (stored === undefined || now >= stored.notAfter - stored.lifetimeMs / 10) return true;
  return spec.hosts.every((host) => reachable.includes(host) || !stored.hosts.includes(host));
}

/** What forbids an attempt for the longest time. @param others all other records, because the CA counts hosts and not Secrets */
export function findPause(
  record: DeepReadonly<AcmeCertificate>,
  others: readonly DeepReadonly<AcmeCertificate>[],
  now: number,
): { readonly until: number; readonly message: string } | undefined {
  const { hosts, directory } = record.spec;
  const { failure } = record.status;
  const pauses = failure === undefined ? [] : [{ until: Date.parse(failure.retryAt), message: failure.message }];
  const statuses = [record, ...others].map(({ status }) => status);
  for (const { hold } of statuses) {
    if (hold?.directory === directory && hold.hosts?.some((host) => hosts.includes(host)) !== false)
      pauses.push({ until: Date.parse(hold.until), message: `the CA has asked to wait until ${hold.until}` });
  }
  const duplicate = statuses
    .flatMap(({ issued = [] }) => issued)
    .filter((one) => one.directory === directory && one.hosts.join() === hosts.join())
    .map(({ until }) => until)
    .sort()
    .at(-maximumDuplicates);
  if (duplicate !== undefined) {
    const message = `these hosts have just got ${maximumDuplicates} certificates, so the next order waits until ${duplicate}; check what deletes the Secret, and the clock`;
    pauses.push({ until: Date.parse(duplicate), message });
  }
  return pauses.sort((a, b) => b.until - a.until).find(({ until }) => until > now);
}

export function afterFailure(
  { spec, status }: DeepReadonly<AcmeCertificate>,
  error: AttemptError,
  now: number,
): AcmeStatus {
  const { reason, retryAfter } = error;
  const count = status.failure?.reason === reason ? status.failure.count + 1 : 1;
  const [firstMs, longestMs] = pausesMs[retryAfter !== undefined && reason === 'RateLimited' ? 'Unavailable' : reason];
  const pauseMs = Math.max(retryAfter?.ms ?? 0, Math.min(longestMs, firstMs * 3 ** (count - 1)));
  // Stored times have whole seconds, and a retry must not come early.
  const retryAt = formatTime(now + pauseMs + 999);
  const failure = { reason, count, retryAt, message: error.message.slice(0, 800) };
  if (retryAfter === undefined && reason !== 'RateLimited') return { failure };
  return {
    failure: { ...failure, message: `${failure.message}; the next attempt is at ${retryAt}` },
    hold: { directory: spec.directory, hosts: retryAfter?.isForAll ? undefined : spec.hosts, until: retryAt },
  };
}

export function countIssuance(
  { spec, status }: DeepReadonly<AcmeCertificate>,
  stored: StoredCertificate,
  now: number,
): AcmeStatus {
  const until = formatTime(now + Math.min(24 * hourMs, stored.lifetimeMs));
  const recent = (status.issued ?? []).filter((one) => Date.parse(one.until) > now).slice(-10);
  return { issued: [...recent, { directory: spec.directory, hosts: spec.hosts, until }] };
}

/** The record of an unused Secret stays until this time, so that re-creating an Ingress resets no limit. */
export function endOfLimits({ failure, hold, issued = [] }: AcmeStatus): number {
  const times = [failure?.retryAt, hold?.until, ...issued.map(({ until }) => until)];
  return Math.max(...times.map((time) => (time === undefined ? 0 : Date.parse(time))));
}

/** What a later namespace with the same name takes over from a record: only the CA's limits for its own hosts. */
export function limitsForHosts({ hold, issued = [] }: AcmeStatus, hosts: readonly string[]): AcmeStatus {
  const isOwn = (host: string): boolean => hosts.includes(host);
  const heldHosts = hold?.hosts?.filter(isOwn);
  return {
    hold: hold === undefined || heldHosts?.length === 0 ? undefined : { ...hold, hosts: heldHosts },
    issued: issued.filter((one) => one.hosts.every(isOwn)),
  };
}
