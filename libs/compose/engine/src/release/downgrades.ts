// An older checkout, or a reverted commit, can take a database back to an image that it has left.
import { type Manifest, objectId } from '#compose';
import { hasPods, isClaim, type LiveObject, type ProjectObjects, serviceOf } from '../state/project-objects';
import { type ReleaseRecord } from '../state/records';
import { formatImages } from '../up/describe-changes';
import {
  findCounterpart,
  listClaims,
  type LiveProject,
  selectChangedDataOwners,
  selectDataOwners,
} from './data-owners';

/** On a claim: the images that its database has left, one in each line. `down` writes it, because it deletes the records. */
const leftImagesAnnotation = 'compose.nestor.dev/left-images';
const MAX_LEFT_IMAGES = 20;

type ProjectHistory = LiveProject & { readonly records: readonly ReleaseRecord[] };

/** The running databases to which the workloads would give an image that they have left. */
export function selectDowngraded(workloads: readonly Manifest[], state: ProjectHistory): LiveObject[] {
  return selectChangedDataOwners(state, workloads).filter((live) =>
    hasImages(listLeftImages(live, formatImages(live), state), findCounterpart(live, state, workloads)!),
  );
}

/** The databases among the workloads that were removed, and would return to their volumes with an image that they have left. */
export function selectReturningDowngraded(workloads: readonly Manifest[], state: ProjectHistory): LiveObject[] {
  const claims = state.owned.filter(isClaim).map(({ metadata }) => metadata?.name);
  return selectDataOwners({ owned: workloads, pods: [] }).filter((wanted) => {
    if (state.owned.some((live) => objectId(live) === objectId(wanted))) return false;
    const deployed = state.records.filter(({ status }) => status === 'deployed');
    const last = deployed.flatMap((record) => listImages(record, (service) => service === serviceOf(wanted))).at(-1);
    const hasData = listClaims(wanted).some((claim) => claims.includes(claim));
    return hasData && hasImages(listLeftImages(wanted, last, state), wanted);
  });
}

/** Lets the claims outlive the records with what those know. */
export async function recordLeftImages(objects: ProjectObjects, state: ProjectHistory): Promise<void> {
  for (const database of selectDataOwners(state)) {
    const left = listLeftImages(database, formatImages(database), state).slice(-MAX_LEFT_IMAGES).join('\n');
    for (const claim of selectClaims(database, state))
      if (left !== (claim.metadata?.annotations?.[leftImagesAnnotation] ?? ''))
        await objects.patch(claim, { metadata: { annotations: { [leftImagesAnnotation]: left || null } } });
  }
}

/** The images that the database had before it first had `present`. */
function listLeftImages(database: LiveObject, present: string | undefined, state: ProjectHistory): string[] {
  const ofClaims = selectClaims(database, state).flatMap(
    ({ metadata }) => metadata?.annotations?.[leftImagesAnnotation]?.split('\n') ?? [],
  );
  // A service that no longer exists may be this one under an earlier name.
  const others = state.owned.filter(hasPods).map(serviceOf);
  const isOwn = (service: string): boolean => service === serviceOf(database) || !others.includes(service);
  const ofRecords = state.records.map((record) => listImages(record, isOwn));
  const first = ofRecords.findIndex((images) => present !== undefined && images.some((one) => isSame(one, present)));
  const earlier = present === undefined ? [] : ofRecords.slice(0, first === -1 ? undefined : first).flat();
  return [...new Set([...ofClaims, ...earlier])].filter((one) => present === undefined || !isSame(one, present));
}

function listImages({ images }: ReleaseRecord, isWanted: (service: string) => boolean): string[] {
  return [...images.matchAll(/^(.*?): (.*)$/gm)].flatMap(([, service = '', text = '']) =>
    isWanted(service) ? text : [],
  );
}

function selectClaims(database: LiveObject, { owned }: LiveProject): LiveObject[] {
  return owned.filter((one) => isClaim(one) && listClaims(database).includes(one.metadata?.name ?? ''));
}

function hasImages(left: readonly string[], workload: LiveObject): boolean {
  return left.some((one) => isSame(one, formatImages(workload)));
}

/** A dry run knows no digest, so its text can be the beginning of the recorded one. */
function isSame(recorded: string, images: string): boolean {
  return recorded === images || recorded.startsWith(`${images} (`);
}
