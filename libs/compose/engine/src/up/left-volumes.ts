import { anonymousClaimName, type Plan, type Project } from '#compose';
import { nameRisk, type Risk } from '#plans';
import { containersOf } from '../state/image-facts';
import { asJob, hasPods, type LiveObject, serviceOf, volumesByClaim } from '../state/project-objects';
import { withGuests } from './up-flags';

/** A database starts empty if it gets another name and has an anonymous volume, or if its volume is renamed or no longer mounted. That looks like lost data. */
export function findLeftVolumeRisks(
  project: Project,
  plan: Plan,
  existing: readonly LiveObject[],
  gone: readonly LiveObject[],
): Risk[] {
  const workloads = plan.services.map(({ workload }) => workload);
  const written = workloads.map(serviceOf);
  const ending = existing.filter((one) => hasPods(one) && (gone.includes(one) || written.includes(serviceOf(one))));
  const [before, after] = [ending.flatMap(listClaimMounts), workloads.flatMap(listClaimMounts)];
  const volumes = volumesByClaim(existing);
  const created = [...volumesByClaim(plan.objects).keys()].filter((claim) => !volumes.has(claim));
  const containers = withGuests(plan.services).map(({ container }) => container);
  const isDown = !existing.some(hasPods);
  const declared = Object.values(project.volumes).map(({ name }) => name);
  return [...volumes].flatMap(([claim, volume]) => {
    if (after.some((one) => one.claim === claim)) return [];
    const isAnonymous = claim === anonymousClaimName(volume);
    const mounts = before.filter((one) => one.claim === claim);
    const isUsedElsewhere = existing.some(
      (one) => hasPods(one) && !ending.includes(one) && listClaimMounts(one).some((mount) => mount.claim === claim),
    );
    const startsEmpty = ({ service, path }: ClaimMount): boolean => {
      if (isAnonymous)
        return containers.some(({ volumeMounts }) => volumeMounts?.some(({ mountPath }) => mountPath === path));
      const successors = after.filter(
        (one) => one.path === path && (one.service === service || !written.includes(service)),
      );
      if (successors.length > 0) return successors.some((one) => created.includes(one.claim));
      // A service that is only removed starts nothing empty.
      return written.includes(service) && !isUsedElsewhere;
    };
    // After `down`, nothing tells which service has had the claim.
    const mayBeRenamed = isDown && !isAnonymous && created.length > 0 && !declared.includes(volume);
    if (!mounts.some(startsEmpty) && !mayBeRenamed) return [];
    return {
      name: nameRisk('unmount', claim),
      harm: `the ${isAnonymous ? 'anonymous ' : ''}volume ${volume} is no longer mounted; its data stays in the claim ${claim}, and is not copied`,
      safeWay: `To go on using it, declare a volume with external: true and name: ${claim}, and mount that`,
    };
  });
}

export interface ClaimMount {
  readonly service: string | undefined;
  readonly claim: string;
  readonly path: string;
  readonly subPath: string;
}

export function listClaimMounts(workload: LiveObject): ClaimMount[] {
  const { template } = asJob(workload).spec ?? {};
  const mounts = containersOf(template).flatMap(({ volumeMounts = [] }) => volumeMounts);
  return mounts.flatMap(({ name, mountPath: path, subPath = '' }) => {
    const claim = template?.spec?.volumes?.find((one) => one.name === name)?.persistentVolumeClaim?.claimName;
    return claim === undefined ? [] : { service: serviceOf(workload), claim, path, subPath };
  });
}
