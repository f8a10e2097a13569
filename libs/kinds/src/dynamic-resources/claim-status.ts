import { type AllocatedDeviceStatus, type AllocationResult, type ResourceResourceClaim } from '#api';
import { type DeepReadonly, field, type FieldError, FieldPath } from '#machinery';
import { keepMetadata } from '../common/status';
import { validateNodeSelector } from '../pods/affinity-validation';
import { validateDriverName } from '../pods/volume-parts-validation';
import { type SubresourceStrategy } from '../strategy';
import { isCidr } from '../validation/addresses';
import { atMostBytes, count, dnsLabel, each, immutable, required, requiredOneOf, unique } from '../validation/checks';
import { validateConditions } from '../validation/conditions';
import { type RequestNames, requestNamesOf, validateNamedRequests, validateRequestName } from './claim-validation';
import {
  limited,
  limitedSet,
  MAXIMUM_LIST,
  validateBindingConditions,
  validateConfiguration,
  validatePoolName,
} from './device-checks';

type Claim = DeepReadonly<ResourceResourceClaim>;
type DeviceId = Pick<AllocatedDeviceStatus, 'driver' | 'pool' | 'device' | 'shareID'>;

const status = FieldPath.of('status');
const MAXIMUM_CONSUMERS = 256;

/** The subresource `resourceclaims/status`. */
export const resourceClaimStatus: SubresourceStrategy<ResourceResourceClaim> = {
  prepareForUpdate(claim, old) {
    keepMetadata(claim, old);
    // Schedulers that do not know the status of devices leave it behind when they deallocate.
    const [allocated, before] = [allocatedIn(claim), allocatedIn(old)];
    const kept = claim.status?.devices?.filter((device) => allocated.has(keyOf(device)) || !before.has(keyOf(device)));
    if (claim.status === undefined || kept === undefined) return;
    if (kept.length === 0) delete claim.status.devices;
    else claim.status.devices = kept;
  },

  validateUpdate(claim, old) {
    const { allocation, devices } = claim.status ?? {};
    const allocated = allocatedIn(claim);
    const isNew = unique();
    const errors = [
      ...validateConsumers(claim, old),
      ...each(devices, status.child('devices'), (device, place) => [
        ...validateDeviceStatus(device, place),
        ...(allocated.has(keyOf(device))
          ? []
          : [field.invalid(place, keyOf(device), 'must be an allocated device in the claim')]),
        ...isNew(keyOf(device), place),
      ]),
    ];
    if (allocation === undefined) return errors;
    const path = status.child('allocation');
    return [
      ...errors,
      ...(old.status?.allocation === undefined
        ? validateAllocation(allocation, requestNamesOf(claim.spec?.devices), path)
        : immutable(allocation, old.status.allocation, path)),
    ];
  },
};

function keyOf({ driver, pool, device, shareID }: DeviceId): string {
  return [driver, pool, device, ...(shareID === undefined ? [] : [shareID])].join('/');
}

function allocatedIn({ status: own }: Claim): ReadonlySet<string> {
  return new Set(own?.allocation?.devices?.results?.map(keyOf));
}

function validateConsumers({ metadata, status: own }: Claim, old: Claim): FieldError[] {
  const path = status.child('reservedFor');
  const { reservedFor = [], allocation } = own ?? {};
  const errors = limitedSet(
    reservedFor,
    MAXIMUM_CONSUMERS,
    path,
    ({ uid }) => uid,
    (consumer, place) =>
      (['resource', 'name', 'uid'] as const).flatMap((name) => required(consumer[name], place.child(name))),
  );
  if (reservedFor.length > 0 && allocation === undefined) {
    return [...errors, field.forbidden(path, 'may not be specified when `allocated` is not set')];
  }
  const known = new Set(old.status?.reservedFor?.map(({ uid }) => uid));
  if (metadata?.deletionTimestamp === undefined || reservedFor.every(({ uid }) => known.has(uid))) return errors;
  const text = 'new entries may not be added while `deallocationRequested` or `deletionTimestamp` are set';
  return [...errors, field.forbidden(path, text)];
}

function validateAllocation(
  { devices, nodeSelector }: DeepReadonly<AllocationResult>,
  names: RequestNames,
  path: FieldPath,
): FieldError[] {
  return [
    ...limited(devices?.results, MAXIMUM_LIST, path.child('devices', 'results'), (result, place) => [
      ...validateRequestName(result.request, names, place.child('request')),
      ...validateDeviceId(result, place),
      ...validateBindingConditions(result, place),
    ]),
    ...limited(devices?.config, 2 * MAXIMUM_LIST, path.child('devices', 'config'), (config, place) => [
      ...requiredOneOf(config.source, ['FromClaim', 'FromClass'], place.child('source')),
      ...validateNamedRequests(config.requests, names, place.child('requests')),
      ...validateConfiguration(config, place),
    ]),
    ...(nodeSelector === undefined ? [] : validateNodeSelector(nodeSelector, path.child('nodeSelector'))),
  ];
}

function validateDeviceId({ driver, pool, device, shareID }: DeviceId, path: FieldPath): FieldError[] {
  const isUid = shareID === undefined || /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/.test(shareID);
  return [
    ...validateDriverName(driver, path.child('driver')),
    ...validatePoolName(pool, path.child('pool')),
    ...dnsLabel(device, path.child('device')),
    ...(isUid ? [] : [field.invalid(path.child('shareID'), shareID, 'must be a lowercase UUID in 8-4-4-4-12 format')]),
  ];
}

function validateDeviceStatus(device: DeepReadonly<AllocatedDeviceStatus>, path: FieldPath): FieldError[] {
  const { conditions, networkData: { interfaceName, hardwareAddress, ips } = {} } = device;
  const network = path.child('networkData');
  const text = 'must be a valid address in CIDR form, (e.g. 10.9.8.7/24 or 2001:db8::1/64)';
  return [
    ...validateDeviceId(device, path),
    ...(count(conditions) > 8 ? [field.tooMany(path.child('conditions'), count(conditions), 8)] : []),
    ...validateConditions(conditions, path.child('conditions')),
    ...atMostBytes(interfaceName, 256, network.child('interfaceName')),
    ...atMostBytes(hardwareAddress, 128, network.child('hardwareAddress')),
    ...limitedSet(
      ips,
      16,
      network.child('ips'),
      (ip) => ip,
      (ip, place) => (isCidr(ip) ? [] : [field.invalid(place, ip, text)]),
    ),
  ];
}
