// A database may convert its files when a new version starts, and its earlier version then refuses or damages them.
import { type Manifest, objectId } from '#compose';
import { readPins, taggedName } from '#images/pins';
import { nameRisk } from '#plans';
import { listStorage } from '../control/handover';
import { servicesIn } from '../control/removal';
import { containersOf, splitDigest, withRunningDigests } from '../state/image-facts';
import { type LivePod } from '../state/pod-state';
import { type LiveObject } from '../state/project-objects';
import { imageIdsOf } from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';

interface Image {
  readonly name: string;
  /** The digest from a registry, or the ID of an upload. The records of version 0.3.0 have no digests. */
  readonly version: string | undefined;
}

/** The risk of a command that takes a service back to an earlier image. */
export function nameDowngradeRisk(service: string): string {
  return nameRisk('downgrade', service);
}

/**
 * The services to which the manifests would give another image, on storage that they alone use now.
 * The project's own application does not count, because its authors expect a rollback to replace its code. An image is taken for
 * the application if the project builds it, or if it also runs in a service without storage of its own.
 */
export function selectChangedDataOwners(
  now: { readonly owned: readonly LiveObject[]; readonly pods: readonly LivePod[] },
  manifests: readonly Manifest[],
): LiveWorkload[] {
  const services: LiveWorkload[] = now.owned
    .filter((one) => ['Deployment', 'DaemonSet'].includes(one.kind) && servicesIn(one).length > 0)
    .map((one) => withRunningDigests(one, now.pods));
  const selectUsers = ({ name }: Image): LiveWorkload[] =>
    services.filter((one) => listImages(one).some((image) => image.name === name));
  const isApplication = (image: Image): boolean => {
    const users = selectUsers(image);
    return users.some((user) => imageIdsOf(user).length > 0 || !hasOwnStorage(user, users));
  };
  return services.filter((live) => {
    const wanted = manifests.find((one) => objectId(one) === objectId(live));
    if (wanted === undefined || !sharesStorage(live, wanted)) return false;
    const isWanted = (image: Image): boolean => listImages(wanted).some((other) => isSameImage(image, other));
    return listImages(live).some((image) => !isWanted(image) && !isApplication(image));
  });
}

function hasOwnStorage(service: LiveWorkload, all: readonly LiveWorkload[]): boolean {
  const ofOthers = all.filter((one) => one !== service).flatMap(listStorage);
  return listStorage(service).some((storage) => !ofOthers.includes(storage));
}

function sharesStorage(first: LiveWorkload, second: LiveWorkload): boolean {
  return listStorage(first).some((storage) => listStorage(second).includes(storage));
}

function listImages({ spec }: LiveWorkload): Image[] {
  return containersOf(spec?.template).map(({ image = '' }) => {
    const { name: given, digest } = splitDigest(image);
    const name = taggedName(given) ?? given;
    return { name, version: digest ?? readPins(spec?.template).get(name) };
  });
}

function isSameImage(first: Image, second: Image): boolean {
  const hasVersions = first.version !== undefined && second.version !== undefined;
  return hasVersions ? first.version === second.version : first.name === second.name;
}
