import { type ResourceQuota } from '#api';
import { type DeepReadonly, type KubernetesObject, unknownError } from '#machinery';
import { type Charge, chargeQuota, isCounted, type LimitedResource, type QuotaContext, uncoveredUsage } from '#quota';
import { teamNames } from '#teams';
import { apiServerUser } from '../../../core/request/write-context';
import { type AdmissionPlugin, type AdmissionRequest, refusal } from '../../admission';
import { type QuotaChange, QuotaLedger, type QuotaSource } from './quota-ledger';

const teamAdvice = '; use less, or ask an administrator to raise the limit with nestor team set';

/**
 * `ResourceQuota`: refuses objects that exceed a quota of their namespace, and adds the others to the quota's status. The
 * controller subtracts what is deleted.
 */
export function resourceQuotaAdmission(
  quotas: QuotaSource,
  context: () => QuotaContext,
  limited: readonly LimitedResource[] = [],
): AdmissionPlugin {
  const ledger = new QuotaLedger(quotas);
  return {
    name: 'ResourceQuota',
    // Also checked here, because upstream reports an exceeded quota before it looks for an object with the same name.
    async validate(request) {
      if (limited.length === 0 && quotas.cached(request.namespace).length === 0) return;
      const charge = chargeFor(request, context);
      if (charge === undefined) return;
      if (limited.length > 0 && charge.isUnlimited !== true) await requireQuota(request, charge, limited, quotas);
      await ledger.check(request.namespace, changeFor(request, charge));
    },
    async reserve(request) {
      if (quotas.cached(request.namespace).length === 0) return undefined;
      const charge = chargeFor(request, context);
      return charge === undefined ? undefined : ledger.charge(request.namespace, changeFor(request, charge));
    },
  };
}

/** Refuses what is limited and not covered by a quota. */
async function requireQuota(
  request: AdmissionRequest,
  charge: Charge,
  limited: readonly LimitedResource[],
  source: QuotaSource,
): Promise<void> {
  const find = (quotas: ReturnType<QuotaSource['cached']>) =>
    uncoveredUsage(
      quotas.map(({ object }) => object as DeepReadonly<ResourceQuota>),
      charge,
      limited,
    );
  let { names, scopes } = find(source.cached(request.namespace));
  if (names.length + scopes.length === 0) return;
  // Another gateway may have just written the quota.
  ({ names, scopes } = find(await source.latest(request.namespace)));
  if (names.length > 0) throw refusal(request, `insufficient quota to consume: ${names.join(',')}`);
  if (scopes.length === 0) return;
  const texts = scopes.map(
    ({ scopeName, operator, values = [] }) => `{${scopeName} ${operator} [${values.join(' ')}]}`,
  );
  // With status 500, as upstream.
  throw unknownError(`insufficient quota to match these scopes: [${texts.join(' ')}]`);
}

/** What a request uses; undefined if it cannot count for any quota. */
function chargeFor(request: AdmissionRequest, context: () => QuotaContext): Charge | undefined {
  const { operation, resource, subresource, object, old, user } = request;
  if ((operation !== 'CREATE' && operation !== 'UPDATE') || object === undefined) return undefined;
  if (!resource.definition.namespaced) return undefined;
  const charge: Charge = {
    resource: resource.groupResource,
    object,
    ...(old && { old }),
    // Without its own objects, such as the Service `default/kubernetes`, the gateway does not start.
    isUnlimited: subresource === 'status' || user.name === apiServerUser,
    context: context(),
  };
  return isCounted(charge, subresource) ? charge : undefined;
}

/** How a request changes a quota. */
function changeFor(request: AdmissionRequest, charge: Charge): QuotaChange {
  return (quota: DeepReadonly<ResourceQuota>) => {
    const verdict = chargeQuota(quota, charge);
    const advice = quota.metadata?.name === teamNames.object ? teamAdvice : '';
    if (verdict.type === 'refused') throw refusal(request, verdict.cause + advice);
    if (verdict.type === 'unaffected') return undefined;
    const status = { ...quota.status, used: verdict.used };
    return { ...quota, metadata: { ...quota.metadata }, status } as KubernetesObject;
  };
}
