// A database that finds no files in its place starts empty. `findLeftVolumeRisks` covers the volumes that nothing mounts any more.
import { posix } from 'node:path';
import { type Manifest } from '#compose';
import { nameRisk, type Risk } from '#plans';
import { hasPods, isClaim, type ProjectObjects, serviceOf } from '../state/project-objects';
import { type ClaimMount, listClaimMounts } from '../up/left-volumes';
import { listClaims, type LiveProject, selectDataOwners } from './data-owners';

/** On a claim: the `ClaimMount`s of its database before the last `down`, as JSON. */
const lastMountsAnnotation = 'compose.nestor.dev/last-mounts';

export function findMovedMountRisks(workloads: readonly Manifest[], state: LiveProject): Risk[] {
  const wanted = workloads.flatMap(listClaimMounts);
  const services = workloads.map(serviceOf);
  const running = listDatabaseMounts(state).filter(({ service }) => services.includes(service));
  return [...running, ...listLastMounts(state)].flatMap((mount) => {
    const { service, claim, path, subPath } = mount;
    const ofClaim = wanted.filter((one) => one.claim === claim);
    // A service that the files no longer have may have been renamed.
    const isKept = ofClaim.some(
      (one) => one.path === path && one.subPath === subPath && (one.service === service || !services.includes(service)),
    );
    if (isKept || ofClaim.length === 0) return [];
    return {
      name: nameRisk('unmount', claim),
      harm: `the files mount ${describeMounts(ofClaim)} instead of ${describeMounts([mount])}, so ${service} may start without its data`,
      safeWay: 'Check where the service looks for its data',
    };
  });
}

/** Lets the claims tell the next `up` where their databases have had them. */
export async function recordMounts(objects: ProjectObjects, state: LiveProject): Promise<void> {
  const byClaim = Map.groupBy(listDatabaseMounts(state), ({ claim }) => claim);
  for (const claim of state.owned.filter(isClaim)) {
    const mounts = byClaim.get(claim.metadata?.name ?? '');
    if (mounts !== undefined)
      await objects.patch(claim, { metadata: { annotations: { [lastMountsAnnotation]: JSON.stringify(mounts) } } });
  }
}

function listDatabaseMounts(state: LiveProject): ClaimMount[] {
  return selectDataOwners(state).flatMap((database) =>
    listClaimMounts(database).filter(({ claim }) => listClaims(database).includes(claim)),
  );
}

/** Of the claims that no service mounts now. */
function listLastMounts({ owned }: LiveProject): ClaimMount[] {
  const mounted = owned.filter(hasPods).flatMap(listClaimMounts);
  return owned
    .filter((one) => isClaim(one) && !mounted.some(({ claim }) => claim === one.metadata?.name))
    .flatMap(({ metadata }) => JSON.parse(metadata?.annotations?.[lastMountsAnnotation] ?? '[]') as ClaimMount[]);
}

function describeMounts(mounts: readonly ClaimMount[]): string {
  return mounts
    .map(({ service, claim, path, subPath }) => `${posix.join(claim, subPath)} at ${path} in ${service}`)
    .join(', ');
}
