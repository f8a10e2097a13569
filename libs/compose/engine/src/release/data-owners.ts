// A database may convert its files when a new version starts, and its earlier version then refuses or damages them.
import { type Container } from '#api';
import { type Manifest, objectId } from '#compose';
import { readPins, taggedName } from '#images/pins';
import { type DeepReadonly, isConditionTrue } from '#machinery';
import { nameRisk } from '#plans';
import { runOnceAnnotation } from '#pods';
import { listStorage } from '../control/handover';
import { recordedDependencies } from '../control/lifecycle';
import { servicesIn } from '../control/removal';
import { containersOf, readImageFacts, splitDigest, withRunningDigests } from '../state/image-facts';
import { type LivePod } from '../state/pod-state';
import { isWorkload, type LiveObject, serviceOf } from '../state/project-objects';
import { imageIdsOf } from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';

/** Where the images of well-known databases keep their data. */
const databasePaths =
  /^\/(var\/lib\/(postgresql|mysql|clickhouse|cassandra|rabbitmq|influxdb2?|redis)|data\/db|var\/opt\/mssql|bitnami\/(postgresql|mysql|mariadb|mongodb))(\/|$)/;

export interface LiveProject {
  readonly owned: readonly LiveObject[];
  readonly pods: readonly LivePod[];
}

interface Image {
  readonly container: string;
  readonly name: string;
  /** The digest from a registry, or the ID of an upload. The records of version 0.3.0 have no digests. */
  readonly version: string | undefined;
}

/** The risk of a command that takes a service back to an earlier image. */
export function nameDowngradeRisk(service: string): string {
  return nameRisk('downgrade', service);
}

/** The data owners to which the manifests would give another image, or whose storage they would give to a service with another image. */
export function selectChangedDataOwners(now: LiveProject, manifests: readonly Manifest[]): LiveWorkload[] {
  return listServices(now).filter((live) => {
    const wanted = findCounterpart(live, now, manifests);
    return wanted !== undefined && listOtherImages(live, wanted).some((image) => ownsData(live, image, now));
  });
}

/** The services that keep data in a format that their image decides, such as databases. */
export function selectDataOwners(now: LiveProject): LiveWorkload[] {
  return listServices(now).filter((live) => listImages(live).some((image) => ownsData(live, image, now)));
}

/** The workload of the manifests that has the live one's storage: the same service, or one that takes its place under another name. */
export function findCounterpart(
  live: LiveWorkload,
  { owned }: Pick<LiveProject, 'owned'>,
  manifests: readonly Manifest[],
): (Manifest & LiveWorkload) | undefined {
  const workloads = manifests.filter((one) => isWorkload(one) && servicesIn(one).length > 0);
  const same = workloads.find((one) => serviceOf(one) === serviceOf(live));
  if (same !== undefined) return sharesStorage(live, same) ? same : undefined;
  const isNew = (one: Manifest): boolean => !owned.some((other) => objectId(other) === objectId(one));
  const sharesClaim = (one: Manifest): boolean => listClaims(one).some((claim) => listClaims(live).includes(claim));
  return workloads.find((one) => isNew(one) && one.kind === live.kind && sharesClaim(one));
}

/** The workloads of the project's services, with the digests that their pods run. */
export function listServices({ owned, pods }: LiveProject): LiveWorkload[] {
  const services: LiveWorkload[] = owned.filter((one) => isWorkload(one) && servicesIn(one).length > 0);
  return services.map((one) => withRunningDigests(one, pods));
}

/** The names of the claims that a workload may write to. */
export function listClaims({ spec }: LiveWorkload): string[] {
  const mounts = containersOf(spec?.template).flatMap(({ volumeMounts = [] }) => volumeMounts);
  return (spec?.template.spec?.volumes ?? []).flatMap(({ name, persistentVolumeClaim: claim }) =>
    claim !== undefined && mounts.some((mount) => mount.name === name && mount.readOnly !== true)
      ? claim.claimName
      : [],
  );
}

/** Whether the workload has hooks of `pre_start`, which often migrate. Pass a planned one, because a deployed one may lack them. */
export function hasPreStart({ spec }: LiveWorkload): boolean {
  return spec?.template.spec?.initContainers?.some(({ restartPolicy }) => restartPolicy === undefined) === true;
}

/** The images of the first workload that the second does not have. */
export function listOtherImages(workload: LiveWorkload, other: LiveWorkload): Image[] {
  return listImages(workload).filter((image) => !listImages(other).some((one) => isSameImage(image, one)));
}

/**
 * The project's own application owns no data, because its authors expect a rollback to replace its code. An image is taken for the
 * application if the project builds it, or also runs it in a service without storage of its own, unless the service looks like a database.
 */
function ownsData(service: LiveWorkload, image: Image, now: LiveProject): boolean {
  if (listStorageMounts(service).length === 0 || isTask(service)) return false;
  const services: LiveWorkload[] = now.owned.filter((one) => isWorkload(one) && servicesIn(one).length > 0);
  const users = services.filter((one) => listImages(one).some(({ name }) => name === image.name));
  const isOfProject = users.some((user) => imageIdsOf(user).length > 0 || !hasOwnStorage(user, users));
  return !isOfProject || looksLikeDatabase(service, services, users, now);
}

/** A database is a Job too if the file says `restart: no`, or nothing that shows a server. */
function isTask({ kind, spec, status }: LiveWorkload): boolean {
  const isAwaited = spec?.template.metadata?.annotations?.[runOnceAnnotation] !== undefined;
  return kind === 'Job' && (isAwaited || isConditionTrue(status, 'Complete'));
}

/** @param peers the services with the same image, such as the primary of a replica */
function looksLikeDatabase(
  service: LiveWorkload,
  services: readonly LiveWorkload[],
  peers: readonly LiveWorkload[],
  { owned }: LiveProject,
): boolean {
  const paths = listStorageMounts(service).map(({ mountPath }) => mountPath);
  if (paths.some((path) => databasePaths.test(path))) return true;
  const dependsOn = (one: LiveWorkload, other: LiveWorkload): boolean =>
    recordedDependencies(one).some(({ name }) => name === serviceOf(other));
  const hasDomain = owned.some((one) => one.kind === 'Ingress' && serviceOf(one) === serviceOf(service));
  const needsServer = services.some((one) => one.kind !== 'Job' && !peers.includes(one) && dependsOn(service, one));
  if (hasDomain || needsServer) return false;
  // An image inherits the `VOLUME`s of its base, so this finds `FROM postgres`.
  const declared = Object.values(readImageFacts(service) ?? {}).flatMap(({ volumes = [] }) => volumes);
  const hasDeclaredVolume = declared.some((volume) => paths.some((path) => overlap(path, volume)));
  return hasDeclaredVolume || services.some((one) => dependsOn(one, service));
}

function listStorageMounts({ spec }: LiveWorkload): NonNullable<DeepReadonly<Container>['volumeMounts']> {
  const volumes = (spec?.template.spec?.volumes ?? []).filter(
    (one) => one.persistentVolumeClaim ?? one.hostPath ?? one.nfs,
  );
  return containersOf(spec?.template)
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .filter(({ name, readOnly }) => readOnly !== true && volumes.some((volume) => volume.name === name));
}

function overlap(first: string, second: string): boolean {
  return `${first}/`.startsWith(`${second}/`) || `${second}/`.startsWith(`${first}/`);
}

function hasOwnStorage(service: LiveWorkload, all: readonly LiveWorkload[]): boolean {
  const ofOthers = all.filter((one) => one !== service).flatMap(listStorage);
  return listStorage(service).some((storage) => !ofOthers.includes(storage));
}

function sharesStorage(first: LiveWorkload, second: LiveWorkload): boolean {
  return listStorage(first).some((storage) => listStorage(second).includes(storage));
}

function listImages({ spec }: LiveWorkload): Image[] {
  return containersOf(spec?.template).map(({ name: container, image = '' }) => {
    const { name: given, digest } = splitDigest(image);
    const name = taggedName(given) ?? given;
    return { container, name, version: digest ?? readPins(spec?.template).get(name) };
  });
}

function isSameImage(first: Image, second: Image): boolean {
  const hasVersions = first.version !== undefined && second.version !== undefined;
  return hasVersions ? first.version === second.version : first.name === second.name;
}
