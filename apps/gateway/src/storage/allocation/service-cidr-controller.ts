import { type Condition, type IPAddress, resources, type ServiceCIDR } from '#api';
import { addFinalizer, removeFinalizer } from '#controller';
import { type DeepReadonly, findCondition, formatTime, hasFinalizer } from '#machinery';
import { type Address, parseAddress } from '#network';
import { ResourceController } from '../../core/resources/resource-controller';
import { isAllocated } from './ip-addresses';
import { contains } from './service-cidr';
import { rangesOf } from './service-ranges';

const fieldManager = 'service-cidr-controller';
export const serviceCidrFinalizer = 'networking.k8s.io/service-cidr-finalizer';
/** Other gateways allocate from a range until they have seen its deletion. */
const GRACE_MS = 10_000;
/** How often a deleted ServiceCIDR is checked for addresses that are still in use. */
const POLL_MS = 1000;

/** Reports ServiceCIDRs as ready, and keeps deleted ones while Services have addresses that no other one contains. */
export class ServiceCidrController extends ResourceController<ServiceCIDR> {
  protected readonly resource = resources.serviceCIDRs;

  protected async reconcile(object: DeepReadonly<ServiceCIDR>): Promise<boolean | number> {
    const { metadata, status } = object;
    const { deletionTimestamp } = metadata ?? {};
    const ready = findCondition(status, 'Ready');
    if (deletionTimestamp === undefined) {
      if (!hasFinalizer(object, serviceCidrFinalizer)) {
        await addFinalizer(this.client, this.resource, object, serviceCidrFinalizer, 'update');
        // The change brings the object back into the queue.
        return true;
      }
      const message = 'Kubernetes Service CIDR is ready';
      if (ready?.status !== 'True') await this.report(object, { status: 'True', reason: '', message });
      return true;
    }
    if (!hasFinalizer(object, serviceCidrFinalizer)) return true;
    if (isInUse(object, this.all(), this.addresses())) {
      const message =
        'There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new ServiceCIDR';
      if (ready?.reason !== 'Terminating')
        await this.report(object, { status: 'False', reason: 'Terminating', message });
      return POLL_MS;
    }
    const wait = Date.parse(deletionTimestamp) + GRACE_MS - this.clock.now();
    if (wait > 0) return wait;
    await removeFinalizer(this.client, this.resource, object, serviceCidrFinalizer, 'update');
    return true;
  }

  private *addresses(): Generator<Address> {
    const { cache } = this.table.require(resources.ipAddresses);
    for (const { object } of cache.range(cache.prefix)) {
      const address = isAllocated(object as IPAddress) ? parseAddress(object.metadata?.name ?? '') : undefined;
      if (address !== undefined) yield address;
    }
  }

  private async report(
    { metadata }: DeepReadonly<ServiceCIDR>,
    ready: Pick<Condition, 'status' | 'reason' | 'message'>,
  ): Promise<void> {
    const name = metadata?.name ?? '';
    const condition = { type: 'Ready', lastTransitionTime: formatTime(this.clock.now()), ...ready };
    const status = {
      apiVersion: 'networking.k8s.io/v1',
      kind: 'ServiceCIDR',
      metadata: { name },
      status: { conditions: [condition] },
    };
    const options = { subresource: 'status', fieldManager, force: true };
    await this.client.patch(this.resource, { namespace: '', name }, 'apply', status, options);
  }
}

/** Whether one of the addresses is in this ServiceCIDR and in no other one that stays. */
export function isInUse(
  { metadata, spec }: DeepReadonly<ServiceCIDR>,
  all: readonly DeepReadonly<ServiceCIDR>[],
  addresses: Iterable<Address>,
): boolean {
  const own = rangesOf({ spec });
  const others = all
    .filter((one) => one.metadata?.name !== metadata?.name && one.metadata?.deletionTimestamp === undefined)
    .flatMap(rangesOf);
  for (const address of addresses) {
    const isIn = (range: (typeof own)[number]): boolean => contains(range, address);
    if (own.some(isIn) && !others.some(isIn)) return true;
  }
  return false;
}
