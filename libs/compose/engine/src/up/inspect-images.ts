// A node reads the images of a remote cluster, because only nodes have its mirrors, logins and uploads.
import { randomBytes } from 'node:crypto';
import { isReplicated, objectId, type Project, roleLabel, type ServicePlan, type Target, type Note } from '#compose';
import { inspectAnnotation, type Pins, readInspection, taggedName } from '#images/pins';
import { delay, errorMessage, getOrCreate, hasReason, UserError } from '#machinery';
import { isPodTerminal } from '#pods';
import { findWorkload } from '../control/removal';
import { unmountedPaths } from '../state/container-data';
import { containersOf, type ImageFacts, type ImageFactsByName, readImageFacts } from '../state/image-facts';
import { type Observer } from '../state/observer';
import { type LivePod } from '../state/pod-state';
import { asJob, type LiveObject, type ProjectObjects } from '../state/project-objects';
import { hopelessReasons } from '../state/service-state';
import { VolumeCopier } from './copy-volumes';
import { memberNames, withGuests } from './up-flags';

const role = 'inspection';
/** An older pod is taken to be left by an interrupted command. */
const ABANDONED_MS = 3_600_000;
/** So is one that has ended this long ago, or is this old and cannot get its image: a running command removes such a pod at once. */
const ENDED_MS = 120_000;
/** How long the API may be out of reach during a pull. */
const OUTAGE_MS = 10 * 60_000;
/** Otherwise the defaults of a team's namespace would apply, and a nearly full quota would refuse the pod. */
const smallResources = { requests: { cpu: '1m', memory: '16Mi' }, limits: { cpu: '1', memory: '64Mi' } };

/** By the service that owns the workload. */
export type FactsByService = ReadonlyMap<string, ImageFactsByName>;

interface InspectionRequest {
  readonly objects: ProjectObjects;
  readonly observer: Observer;
  readonly note: Note;
  readonly existing: readonly LiveObject[];
  /** The version of each uploaded image that new pods get. */
  readonly uploads: Pins;
  /** The images that `--pull always` looks up again. */
  readonly pulled: ReadonlySet<string>;
}

/**
 * Whether `--pull always` must set `imagePullPolicy: Always` in the service's pod template. It must if an older Nestor deployed the
 * service, because no digest was recorded then. It also must if the template has that policy, because removing it would replace the pods.
 */
export function pullsThroughPods(service: string, existing: readonly LiveObject[]): boolean {
  const live = findWorkload(service, existing);
  if (live === undefined) return false;
  const containers = containersOf(asJob(live).spec?.template);
  return readImageFacts(live) === undefined || containers.some(({ imagePullPolicy }) => imagePullPolicy === 'Always');
}

/** What the deployed workloads have recorded. A service of an earlier version has nothing, and so stays as it is until it is replaced. */
export function readDeployedFacts(
  services: readonly ServicePlan[],
  existing: readonly LiveObject[],
  oneOff?: string,
): FactsByService {
  return new Map(
    services.flatMap(({ name, workload, schedule }) => {
      const id = objectId(schedule === undefined ? workload : { ...workload, kind: 'CronJob' });
      // `compose run` plans its service as a Job, but that service may be deployed as a Deployment or CronJob.
      const live = name === oneOff ? findWorkload(name, existing) : existing.find((one) => objectId(one) === id);
      const facts = readImageFacts(live);
      return facts === undefined ? [] : [[name, facts] as const];
    }),
  );
}

/**
 * Completes `facts` where an image has not been read, with the `VOLUME`s and the `HEALTHCHECK` of the image that the service has now.
 * Otherwise a database would lose its claim, and start empty.
 */
export function withDeployedDeclarations(
  services: readonly ServicePlan[],
  facts: FactsByService,
  deployed: FactsByService,
): FactsByService {
  const completed = new Map(facts);
  for (const { name, workload } of services) {
    const earlier = deployed.get(name);
    if (earlier === undefined) continue;
    const images = [...new Set(containersOf(workload.spec?.template).map(({ image = '' }) => image))];
    const entries = images.flatMap((image, index) => {
      const predecessor = earlier[image] ?? Object.values(earlier)[index];
      const assumed = predecessor && {
        volumes: predecessor.volumes,
        healthcheck: predecessor.healthcheck,
        isAssumed: true,
      };
      const own = facts.get(name)?.[image] ?? assumed;
      return own === undefined ? [] : [[image, own] as const];
    });
    completed.set(name, Object.fromEntries(entries));
  }
  return completed;
}

/** Reads each image at most once. As in Docker, a tag that is known is looked up again only with `pull_policy: always`. */
export class ImageInspector {
  /** By image: why it could not be read. */
  readonly unread = new Map<string, string>();
  private readonly inspections = new Map<string, Promise<ImageFacts | undefined>>();
  private readonly copier: VolumeCopier;

  constructor(private readonly request: InspectionRequest) {
    this.copier = new VolumeCopier(request.objects, request.observer, request.note, request.uploads);
  }

  /** Rejects with `UserError` if an image cannot be pulled. No service has been changed then. */
  async inspect(services: readonly ServicePlan[], deployed: FactsByService): Promise<FactsByService> {
    const searches = services.map(async (service) => {
      const known = [deployed.get(service.name), ...deployed.values()];
      const found = containersOf(service.workload.spec?.template).map(async ({ image = '', ...container }) => {
        const imagePullPolicy = this.request.pulled.has(image) ? 'Always' : container.imagePullPolicy;
        const uploadId = this.request.uploads.get(taggedName(image) ?? '');
        const mayHaveMoved = imagePullPolicy === 'Always' && uploadId === undefined;
        const earlier = known
          .map((one) => one?.[image])
          .find((one) => one !== undefined && !one.isAssumed && one.uploadId === uploadId);
        const read = () => this.read(service, { image, imagePullPolicy }, uploadId);
        const facts = earlier && !mayHaveMoved ? earlier : await getOrCreate(this.inspections, image, read);
        return facts === undefined ? [] : [[image, facts] as const];
      });
      return [service.name, Object.fromEntries((await Promise.all(found)).flat())] as const;
    });
    // All pods are removed before an error ends the command.
    await Promise.allSettled([...searches, ...this.inspections.values()]);
    await this.deleteAbandoned();
    return new Map([...deployed, ...(await Promise.all(searches))]);
  }

  private async read(
    { name, pullPod }: ServicePlan,
    container: { readonly image: string; readonly imagePullPolicy?: string },
    uploadId: string | undefined,
  ): Promise<ImageFacts | undefined> {
    const pod = structuredClone(pullPod);
    pod.metadata.name += `-${randomBytes(3).toString('hex')}`;
    pod.metadata.labels = { ...pod.metadata.labels, [roleLabel]: role };
    pod.metadata.annotations = { ...pod.metadata.annotations, [inspectAnnotation]: 'true' };
    Object.assign(pod.spec!.containers[0]!, container, { resources: smallResources });
    const isRead = (live: LivePod): boolean => readInspection(live) !== undefined || isPodTerminal(live);
    let cause = 'its node does not report it';
    try {
      const inspection = await this.despiteOutages(() => this.copier.withPod(name, pod, isRead, readInspection));
      if (inspection !== undefined) return { ...inspection, uploadId };
    } catch (error) {
      // The service's own pod may still be allowed, or get a node that has the image.
      const mayBeElsewhere = container.imagePullPolicy === 'Never' && error instanceof UserError;
      if (!mayBeElsewhere && !hasReason(error, 'Forbidden')) throw error;
      cause = errorMessage(error).split('\n')[0] ?? '';
    }
    this.unread.set(container.image, cause);
    return undefined;
  }

  /** The pull of a large image is the longest step of a deploy, and goes on while this command has no connection. */
  private async despiteOutages<T>(read: () => Promise<T>): Promise<T> {
    const { objects, observer } = this.request;
    let firstFailureAt: number | undefined;
    for (;;) {
      try {
        return await read();
      } catch (error) {
        if (!hasReason(error, 'ServiceUnavailable', 'Timeout')) throw error;
        if (firstFailureAt === undefined) observer.say('The connection is lost. Connecting again');
        firstFailureAt ??= objects.clock.monotonic();
        if (objects.clock.monotonic() - firstFailureAt > OUTAGE_MS) throw error;
        await delay(objects.clock, 1000);
      }
    }
  }

  private deleteAbandoned(): Promise<void> {
    const { objects, existing } = this.request;
    const ageOf = (time = ''): number => objects.clock.now() - Date.parse(time);
    const isAbandoned = (live: LiveObject): boolean => {
      if (live.metadata?.labels?.[roleLabel] !== role) return false;
      const { terminated, waiting } = (live as LivePod).status?.containerStatuses?.[0]?.state ?? {};
      const limitMs = hopelessReasons.test(waiting?.reason ?? '') ? ENDED_MS : ABANDONED_MS;
      return ageOf(live.metadata.creationTimestamp) > limitMs || ageOf(terminated?.finishedAt) > ENDED_MS;
    };
    return objects.delete(existing.filter(isAbandoned));
  }
}

/**
 * What the converter takes from the images.
 * @param services converted without that, so that their mounts are those of the files
 */
export function applyImageFacts(
  services: readonly ServicePlan[],
  facts: FactsByService,
  { project, oneOff }: { readonly project: Project; readonly oneOff?: string },
): Pick<Target, 'imageVolumes' | 'imageHealthChecks'> {
  const imageVolumes = new Map<string, readonly string[]>();
  const imageHealthChecks = new Map<string, object | undefined>();
  for (const { name, container } of withGuests(services)) {
    const owner = services.find((one) => memberNames(one).includes(name))?.name ?? '';
    const image = facts.get(owner)?.[container.image ?? ''];
    imageHealthChecks.set(name, image?.healthcheck);
    const paths = unmountedPaths(image?.volumes, container, { isEngine: false });
    if (paths.length > 0 && name !== oneOff && !isReplicated(project.services[name] ?? {}))
      imageVolumes.set(name, paths);
  }
  return { imageVolumes, imageHealthChecks };
}
