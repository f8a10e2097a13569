import { type ResourceQuota } from '#api';
import { type ServedResource } from '../../../core/resources/served-resource';
import { versioned, type VersionedObject } from '../../../core/cache/versioned-object';
import { type TransactionPart } from '../../../storage/object-storage';
import { type AdmissionRequest } from '../../admission';
import { type QuotaSource } from './quota-ledger';
import { resourceQuotaAdmission } from './resource-quota';

const groupResource = { group: '', resource: 'configmaps' };
const hard = { 'count/configmaps': '1' };
const kind = { apiVersion: 'v1', kind: 'ResourceQuota' };
const full: ResourceQuota = { ...kind, metadata: { name: 'q' }, status: { hard, used: hard } };
const empty: ResourceQuota = { ...kind, metadata: { name: 'q' }, status: { hard, used: { 'count/configmaps': '0' } } };

function create(user: string): AdmissionRequest {
  return {
    operation: 'CREATE',
    resource: { groupResource, definition: { namespaced: true } } as ServedResource,
    subresource: '',
    namespace: 'default',
    name: 'c',
    user: { name: user, groups: [] },
    dryRun: false,
    object: {},
    old: undefined,
    warn: () => undefined,
  };
}

const key = '/registry/core/resourcequotas/default/q';
const context = (): { nowMs: number } => ({ nowMs: 0 });

function source(cached: readonly ResourceQuota[], latest = cached): QuotaSource {
  const stored = (quotas: readonly ResourceQuota[]): VersionedObject[] =>
    quotas.map((quota) => versioned(key, structuredClone(quota), 5));
  return {
    cached: () => stored(cached),
    latest: () => Promise.resolve(stored(latest)),
    recordUpdate: () => Promise.resolve(),
  };
}

describe('ResourceQuota', () => {
  it('checks the latest state before it refuses an object', async () => {
    const plugin = resourceQuotaAdmission(source([full], [empty]), context);
    await expect(plugin.validate?.(create('jane'))).resolves.toBeUndefined();
    const part = await plugin.reserve?.(create('jane'));
    expect(part?.compare).toEqual([{ key, target: 'mod', result: 'equal', operand: 5 }]);
  });

  it('does not limit the objects of the gateway itself', async () => {
    const plugin = resourceQuotaAdmission(source([full]), context);
    await expect(plugin.validate?.(create('jane'))).rejects.toThrow('exceeded quota: q');
    await expect(plugin.validate?.(create('system:apiserver'))).resolves.toBeUndefined();
  });

  it('expects that earlier writes succeed, and decides again if one fails', async () => {
    const hard = { 'count/configmaps': '2' };
    const plugin = resourceQuotaAdmission(source([{ ...empty, status: { ...empty.status, hard } }]), context);
    const reserve = (): Promise<TransactionPart | undefined> | undefined => plugin.reserve?.(create('jane'));
    const valueOf = (part: TransactionPart | undefined): unknown => {
      const [write] = part?.success ?? [];
      return write?.type === 'put' ? write.request.value : undefined;
    };
    const [first, second] = [await reserve(), await reserve()];
    expect(second?.compare).toEqual([{ key, target: 'value', result: 'equal', operand: valueOf(first) }]);
    // Both objects fill the quota, unless one of the writes fails.
    const third = reserve();
    first?.settled?.(6);
    second?.settled?.(undefined);
    const latest = { key, target: 'mod', result: 'equal', operand: 5 };
    expect([first?.compare, (await third)?.compare]).toEqual([[latest], [latest]]);
  });
});
