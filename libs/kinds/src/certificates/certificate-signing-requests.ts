import { type CertificateSigningRequest, type CertificateSigningRequestCondition, resources } from '#api';
import { type DeepReadonly, isPathSegmentName } from '#machinery';
import { humanDuration } from '../common/duration';
import { ageColumn, nameColumn, tableOf } from '../common/table';
import { NONE } from '../common/text';
import { type ResourceStrategy } from '../strategy';
import { validateRequest, validateRequestUpdate } from './validation';

type Condition = CertificateSigningRequestCondition;

export const certificateSigningRequests: ResourceStrategy<CertificateSigningRequest> = {
  resource: resources.certificateSigningRequests,
  nameRule: (name) => isPathSegmentName(name),

  prepareForCreate({ spec }, { user }) {
    // The server sets the requesting user.
    spec.username = user.name;
    spec.groups = [...user.groups];
    if (user.uid) spec.uid = user.uid;
    else delete spec.uid;
    const extra = Object.entries(user.extra ?? {});
    if (extra.length > 0) spec.extra = Object.fromEntries(extra.map(([key, values]) => [key, [...values]]));
    else delete spec.extra;
  },

  prepareForUpdate(request, old) {
    request.spec = old.spec as CertificateSigningRequest['spec'];
  },

  // As in upstream v1.36, which fails to track managed fields of this kind.
  tracksOwnership: false,
  validateCreate: validateRequest,
  validateUpdate: (request, old) => validateRequestUpdate(request, old),

  subresources: {
    status: {
      prepareForUpdate(request, old, { now }) {
        restoreDecisions(request, old, 'Approved');
        restoreDecisions(request, old, 'Denied');
        stampConditions(request, old, now);
      },
      validateUpdate: (request, old) => validateRequestUpdate(request, old, { issues: true }),
    },
    approval: {
      prepareForUpdate(request, old, { now }) {
        request.spec = old.spec as CertificateSigningRequest['spec'];
        const conditions = request.status?.conditions;
        const { conditions: _old, ...status } = (old.status ?? {}) as NonNullable<CertificateSigningRequest['status']>;
        request.status = conditions === undefined ? status : { ...status, conditions };
        stampConditions(request, old, now);
      },
      validateUpdate: (request, old) => validateRequestUpdate(request, old, { decides: true }),
    },
  },

  fieldSelectors: { 'spec.signerName': ({ spec }) => spec.signerName },
  generation: 'none',

  table: tableOf(resources.certificateSigningRequests, [
    nameColumn,
    ageColumn,
    { name: 'SignerName', about: '.spec.signerName', cell: ({ spec }) => spec.signerName || NONE },
    { name: 'Requestor', about: '.spec.username', cell: ({ spec }) => spec.username ?? '' },
    {
      name: 'RequestedDuration',
      about: '.spec.expirationSeconds',
      cell: ({ spec }) => (spec.expirationSeconds === undefined ? NONE : humanDuration(spec.expirationSeconds * 1000)),
    },
    { name: 'Condition', about: '.status.conditions', cell: conditionText },
  ]),
};

/**
 * Restores conditions that only `approval` may change, at their positions in the request. If the request adds or
 * removes any, it is left unchanged and validation rejects it.
 */
function restoreDecisions(
  request: CertificateSigningRequest,
  old: DeepReadonly<CertificateSigningRequest>,
  type: 'Approved' | 'Denied',
): void {
  const conditions = request.status?.conditions ?? [];
  const decided = (old.status?.conditions ?? []).filter((condition) => condition.type === type) as Condition[];
  if (conditions.filter((condition) => condition.type === type).length !== decided.length || decided.length === 0)
    return;
  const kept = decided.values();
  const next = conditions.map((condition) => (condition.type === type ? (kept.next().value ?? condition) : condition));
  request.status = { ...request.status, conditions: next };
}

/** Sets missing update and transition times of conditions. */
function stampConditions(
  { status }: CertificateSigningRequest,
  old: DeepReadonly<CertificateSigningRequest>,
  now: string,
): void {
  if (status?.conditions === undefined) return;
  status.conditions = status.conditions.map((condition) => {
    const before = (old.status?.conditions ?? []).find(
      (candidate) => candidate.type === condition.type && candidate.status === condition.status,
    );
    return {
      ...condition,
      lastUpdateTime: condition.lastUpdateTime ?? now,
      lastTransitionTime: condition.lastTransitionTime ?? before?.lastTransitionTime ?? now,
    };
  });
}

function conditionText({ status }: DeepReadonly<CertificateSigningRequest>): string {
  const has = (wanted: string): boolean => (status?.conditions ?? []).some(({ type }) => type === wanted);
  const parts = [has('Denied') ? 'Denied' : has('Approved') ? 'Approved' : 'Pending'];
  if (has('Failed')) parts.push('Failed');
  if (status?.certificate) parts.push('Issued');
  return parts.join(',');
}
