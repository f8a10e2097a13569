// Decides which images `up` and `run` build, and which versions their pods get.
import { objectId, type Plan, type Note } from '#compose';
import { type Pins, readLatestUploads, readPins, taggedName } from '#images/pins';
import { findWorkload } from '../control/removal';
import { isWithdrawn } from '../control/workload-control';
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
  const deployedPins =
    request.oneOff === undefined ? new Map() : findDeployedPins(existing, request.oneOff, reporter.note);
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

/** The versions of uploaded images that the services run. If they differ, the service `preferred` wins. A withdrawn Job's version is the last resort. */
function findDeployedPins(existing: readonly LiveObject[], preferred: string, note: Note): Pins {
  const deployed: LiveWorkload[] = existing.filter(hasPods).map(asJob);
  const collectPins = (workloads: readonly LiveWorkload[]) =>
    workloads.flatMap(({ spec }) => [...readPins(spec?.template)]);
  const current = new Map(collectPins(deployed.filter((one) => !isWithdrawn(one))));
  const pins = new Map([...collectPins(deployed), ...current]);
  const live = findWorkload(preferred, existing);
  if (live === undefined) return pins;
  const own = collectPins([asJob(live)]);
  if (!isWithdrawn(live)) return new Map([...pins, ...own]);
  if (own.some(([image]) => !current.has(image)))
    note(undefined, `the deployed image of ${preferred} is from a release that has failed or was rolled back`);
  return pins;
}

function findLive(existing: readonly LiveObject[], { workload }: Plan['services'][number]): LiveWorkload | undefined {
  return existing.find((one) => objectId(one) === objectId(workload));
}

/** On a server, `up` builds only for that machine, and nodes prefer an upload with the same name. */
async function reportHiddenBuilds({ objects, reporter }: Session, images: readonly string[]): Promise<void> {
  const names = [...new Set(images.flatMap((image) => taggedName(image) ?? []))];
  for (const image of (await readLatestUploads(objects.client, objects.namespace, names)).keys())
    reporter.note(
      undefined,
      `pods run the upload of ${image}, and not the image on this machine; nestor image build -n ${objects.namespace} uploads a new one`,
    );
}
