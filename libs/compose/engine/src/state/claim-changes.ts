// What a later `up` does with a claim that exists. A claim is never replaced, so each setting is changed in place or refused.
import { type PersistentVolumeClaim } from '#api';
import { type ClaimSettings, claimSettingsAnnotation, digestOf, objectId, volumeAnnotation } from '#compose';
import { workloadAnnotations } from '#compose/releases';
import { type DeepReadonly, isConditionTrue, keyOf, parseQuantity, quantityToNumber, UserError } from '#machinery';

type Claim = DeepReadonly<PersistentVolumeClaim>;

function readSettings({ metadata }: Claim): ClaimSettings {
  return JSON.parse(metadata?.annotations?.[claimSettingsAnnotation] ?? '{}') as ClaimSettings;
}

function toBytes(quantity: string): number {
  return quantityToNumber(parseQuantity(quantity));
}

function readRequest({ spec }: Claim): string {
  return spec?.resources?.requests?.['storage'] ?? '0';
}

/** The request, until the claim has a volume. */
function readCapacity(claim: Claim): string {
  return claim.status?.capacity?.['storage'] ?? readRequest(claim);
}

/** Whether the volume has the size that the file sets. A default size never changes a volume. */
export function isLargeEnough(live: Claim, wanted: Claim): boolean {
  const { size = '0' } = readSettings(wanted);
  // Some drivers grow the file system only when a pod mounts it.
  const growsOnMount = isConditionTrue(live.status, 'FileSystemResizePending');
  return toBytes(growsOnMount ? readRequest(live) : readCapacity(live)) >= toBytes(size);
}

/** The patch that gives a claim the labels and the size of the file. It leaves what others have added. */
export function patchClaim(live: Claim, wanted: Claim, annotations: Readonly<Record<string, string>>): object {
  const former = Object.fromEntries((readSettings(live).labels ?? []).map((key) => [key, null]));
  const metadata = {
    labels: { ...former, ...wanted.metadata?.labels },
    annotations: { ...former, [claimSettingsAnnotation]: null, ...wanted.metadata?.annotations, ...annotations },
  };
  if (isLargeEnough(live, wanted)) return { metadata };
  return { metadata, spec: { resources: { requests: { storage: readRequest(wanted) } } } };
}

/** `my_data` and `my-data` have the same claim name, and must not get each other's data. @throws UserError */
export function checkSameVolume(live: Claim, wanted: Claim): void {
  if (nameVolume(live) !== nameVolume(wanted))
    throw new UserError(
      `${objectId(live)} has the data of the volume ${nameVolume(live)}; give ${nameVolume(wanted)} another name`,
    );
}

/** @throws UserError if the file changes what the claim cannot change */
export function checkClaimChange(live: Claim, wanted: Claim): void {
  const volume = `the volume ${nameVolume(wanted)}`;
  const storedClass = live.spec?.storageClassName;
  const wantedClass = wanted.spec?.storageClassName ?? storedClass;
  const isResized = isShrunk(live, wanted) || !isLargeEnough(live, wanted);
  if (isEmpty(live) && (isResized || wantedClass !== storedClass))
    throw new UserError(
      `${volume} has no storage yet, and its claim cannot change before it has; delete the empty claim, and run up again: kubectl delete pvc ${live.metadata?.name} -n ${live.metadata?.namespace}`,
    );
  if (wantedClass !== storedClass) {
    // The servers create the classes `replicated` and `replicated-failover`. A team's member may not read which driver a class has.
    const canMigrate = storedClass === 'local-path' && wantedClass?.startsWith('replicated');
    const remedy = canMigrate
      ? `stop its services with nestor compose stop, and have an administrator run: nestor volume migrate ${keyOf(live)} --class ${wantedClass}`
      : moveData;
    throw new UserError(`${volume} has the class ${storedClass}, which cannot change to ${wantedClass}; ${remedy}`);
  }
  if (isShrunk(live, wanted))
    throw new UserError(
      `${volume} has ${readCapacity(live)}, and cannot shrink to ${readRequest(wanted)}; set x-nestor.size to ${readCapacity(live)} or more, or ${moveData}`,
    );
}

/** For an expansion that the cluster has refused, or has not carried out. */
export function refuseGrowth(live: Claim, wanted: Claim, reason: string): UserError {
  return new UserError(
    `the volume ${nameVolume(wanted)} cannot grow to ${readRequest(wanted)}: ${reason}\nSet x-nestor.size back to ${readCapacity(live)}, or ${moveData}.`,
  );
}

const moveData = 'give the volume another name in the file, and copy its data there with nestor compose cp';

function nameVolume({ metadata }: Claim): string | undefined {
  return metadata?.annotations?.[volumeAnnotation];
}

function isEmpty({ spec, status }: Claim): boolean {
  return status?.phase === 'Pending' && !spec?.volumeName && !spec?.dataSource;
}

/** Whether the file has changed its size to less than the volume has. A volume that somebody has expanded may exceed an unchanged size. */
function isShrunk(live: Claim, wanted: Claim): boolean {
  const { size } = readSettings(wanted);
  const written = live.metadata?.annotations?.[workloadAnnotations.digest];
  if (size === undefined || written === undefined) return false;
  // Earlier versions recorded no settings, so only their digest tells that the file is unchanged.
  const { [claimSettingsAnnotation]: _, ...annotations } = wanted.metadata?.annotations ?? {};
  const asEarlier = { ...wanted, metadata: { ...wanted.metadata, annotations } };
  const isUnchanged = size === readSettings(live).size || written === digestOf(asEarlier);
  return !isUnchanged && toBytes(size) < Math.min(toBytes(readRequest(live)), toBytes(readCapacity(live)));
}
