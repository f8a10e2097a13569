// Decides which images `up` and `run` build, and which versions their pods get.
import { objectId, type Plan } from '#compose';
import { type Pins, readPins, taggedName } from '#images/pins';
import { nameRisk, type Risk } from '#plans';
import { findWorkload } from '../control/removal';
import { isWithdrawn } from '../control/workload-control';
import { asJob, hasPods, type LiveObject } from '../state/project-objects';
import { imageIdsOf } from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';
import { isProductionCluster, type Session } from '../state/session';
import { buildImages, type BuiltImages } from './build-images';
import { memberNames, type UpRequest, withGuests } from './up-flags';

/** Builds what the request needs. The result also has the deployed images of the services that get no new one. */
export async function chooseImages(
  session: Session,
  plan: Plan,
  existing: readonly LiveObject[],
  request: UpRequest,
): Promise<BuiltImages> {
  const { cluster, objects, reporter } = session;
  const running = new Map(existing.flatMap(imageIdsOf));
  const isRemoteRun = isProductionCluster(cluster) && request.oneOff !== undefined;
  const deployedPins = request.oneOff === undefined ? new Map() : findDeployedPins(existing, request.oneOff);
  const all = withGuests(plan.services);
  const keepsImages = isRemoteRun && request.build !== true;
  const isDeployed = ({ name, build }: (typeof all)[number]): boolean =>
    running.has(name) || deployedPins.has(taggedName(build?.tags[0] ?? '') ?? '');
  const kept = new Set(all.filter((one) => keepsImages && isDeployed(one)).map((one) => one.build?.tags[0]));
  const services = all.filter((one) => one.build !== undefined && !kept.has(one.build.tags[0]));
  if (request.build === false || services.length === 0) return { imageIds: running, pins: deployedPins };
  const built = await buildImages(services, {
    cluster,
    namespace: objects.namespace,
    isForced: request.build === true,
    runningIds: new Set(running.values()),
    keepsLatest: true,
    reporter,
  });
  // A new ID would change a service's revision, and so replace its pods.
  const untouched = isRemoteRun ? plan.services.filter((one) => findLive(existing, one)).flatMap(memberNames) : [];
  return {
    imageIds: new Map([...running, ...[...built.imageIds].filter(([name]) => !untouched.includes(name))]),
    pins: new Map([...deployedPins, ...built.pins]),
  };
}

/** The versions of uploaded images that the services run. If they differ, the service `preferred` wins. A withdrawn Job's version is the last resort. */
function findDeployedPins(existing: readonly LiveObject[], preferred: string): Pins {
  const deployed = existing.filter(hasPods);
  const current = deployed.filter((one) => !isWithdrawn(one));
  const own = findWorkload(preferred, current);
  return collectPins([...deployed, ...current, ...(own === undefined ? [] : [own])]);
}

/** For `run`: whether its container would get an image that only a withdrawn Job has. */
export function findWithdrawnImageRisks(existing: readonly LiveObject[], { oneOff = '', build }: UpRequest): Risk[] {
  const live = findWorkload(oneOff, existing);
  if (live === undefined || !isWithdrawn(live) || build === true) return [];
  const current = collectPins(existing.filter((one) => hasPods(one) && !isWithdrawn(one)));
  if (
    collectPins([live])
      .keys()
      .every((image) => current.has(image))
  )
    return [];
  return [
    {
      name: nameRisk('withdrawn-image', oneOff),
      harm: `the deployed image of ${oneOff} is from a release that has failed or was rolled back`,
      safeWay: 'To run your own files instead, add --build',
    },
  ];
}

/** A later workload's version wins. */
function collectPins(workloads: readonly LiveObject[]): Pins {
  return new Map(workloads.flatMap((one) => [...readPins(asJob(one).spec?.template)]));
}

function findLive(existing: readonly LiveObject[], { workload }: Plan['services'][number]): LiveWorkload | undefined {
  return existing.find((one) => objectId(one) === objectId(workload));
}
