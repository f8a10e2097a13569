// Decides which images `up` and `run` build, and which versions their pods get.
import { objectId, type Plan } from '#compose';
import { type Pins, readLatestUploads, readPins, taggedName } from '#images/pins';
import { asJob, hasPods, type LiveObject } from '../state/project-objects';
import { imageIdsOf } from '../state/revisions';
import { type LiveWorkload } from '../state/service-state';
import { type Session } from '../state/session';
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
  const isRemoteRun = cluster.local === undefined && request.oneOff !== undefined;
  const deployedPins = request.oneOff === undefined ? new Map() : findDeployedPins(plan, existing, request.oneOff);
  const all = withGuests(plan.services);
  const keepsImages = isRemoteRun && request.build !== true;
  const kept = new Set(all.filter(({ name }) => keepsImages && running.has(name)).map((one) => one.build?.tags[0]));
  const services = all.filter((one) => one.build !== undefined && !kept.has(one.build.tags[0]));
  if (request.build === false || services.length === 0) return { imageIds: running, pins: deployedPins };
  const built = await buildImages(services, {
    cluster,
    namespace: objects.namespace,
    isForced: request.build === true,
    runningIds: new Set(running.values()),
    keepsLatest: isRemoteRun,
    reporter,
  });
  if (cluster.local?.isServer === true)
    await reportHiddenBuilds(
      session,
      services.map((one) => one.build?.tags[0] ?? ''),
    );
  // A new ID would change a service's revision, and so replace its pods.
  const untouched = isRemoteRun ? plan.services.filter((one) => findLive(existing, one)).flatMap(memberNames) : [];
  return {
    imageIds: new Map([...running, ...[...built.imageIds].filter(([name]) => !untouched.includes(name))]),
    pins: new Map([...deployedPins, ...built.pins]),
  };
}

/** The versions that the services with `build` run. If they differ, the version of the service `preferred` counts. */
function findDeployedPins(plan: Plan, existing: readonly LiveObject[], preferred: string): Pins {
  const built: LiveWorkload[] = existing.filter((one) => hasPods(one) && imageIdsOf(one).length > 0).map(asJob);
  const pins = new Map(built.flatMap(({ spec }) => [...readPins(spec?.template)]));
  const service = plan.services.find(({ name }) => name === preferred);
  for (const [image, id] of readPins(service && findLive(existing, service)?.spec?.template))
    if (pins.has(image)) pins.set(image, id);
  return pins;
}

function findLive(existing: readonly LiveObject[], { workload }: Plan['services'][number]): LiveWorkload | undefined {
  return existing.find((one) => objectId(one) === objectId(workload));
}

/** On a server, `up` builds only for that machine, and nodes prefer an upload with the same name. */
async function reportHiddenBuilds({ objects, reporter }: Session, images: readonly string[]): Promise<void> {
  const names = [...new Set(images.flatMap((image) => taggedName(image) ?? []))];
  for (const image of (await readLatestUploads(objects.client, objects.namespace, names)).keys())
    reporter.warn(
      undefined,
      `pods run the upload of ${image}, and not the image on this machine; nestor image build -n ${objects.namespace} uploads a new one`,
    );
}
