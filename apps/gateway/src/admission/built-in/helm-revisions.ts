import { gunzipSync } from 'node:zlib';
import { type ConfigMap, type CronJob, type Deployment, resources } from '#api';
import {
  formatPins,
  imageNamesOf,
  pinAnnotation,
  type Pins,
  readPins,
  shortId,
  type UploadedImage,
} from '#images/pins';
import { type DeepReadonly, errorMessage, isObject, type KubernetesObject } from '#machinery';
import { parseListOptions } from '../../core/request/options';
import { type ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';
import { type Reader } from '../../storage/registry/reader';
import { type AdmissionRequest, refusal } from '../admission';
import { annotate } from './rollout-versions';

/** The Secret or ConfigMap in which Helm stores one revision of a release. */
type Revision = DeepReadonly<ConfigMap>;
/** By workload, such as `deployment/web`. */
type ReleasePins = ReadonlyMap<string, Pins>;
type Uploads = ReadonlyMap<string, DeepReadonly<UploadedImage['spec']['versions']>>;

const RELEASE_ANNOTATION = 'meta.helm.sh/release-name';
const MAX_RELEASE_BYTES = 32 * 2 ** 20;
const CRON_JOB = `${resources.cronJobs.singular}/`;

/**
 * Makes `helm rollback` return to the uploads that the revision ran. Helm's manifests have no versions, so the object of each revision
 * gets them in an annotation when Helm has applied it.
 */
export class HelmRevisions {
  constructor(
    private readonly table: ResourceTable,
    private readonly reader: Reader,
  ) {}

  /** The versions that a workload must get, if its release is in a rollback. */
  async findRollback({ resource, namespace, name, object }: AdmissionRequest): Promise<Pins | undefined> {
    const release = object?.metadata?.annotations?.[RELEASE_ANNOTATION];
    if (release === undefined) return undefined;
    const stores = [resources.secrets, resources.configMaps].map((kind) => this.table.require(kind));
    const found = await Promise.all(stores.map((store) => this.listRevisions(store, namespace, release)));
    const newest = found.flat().toSorted((a, b) => revisionNumber(b) - revisionNumber(a))[0];
    if (newest?.metadata?.labels?.['status'] !== 'pending-rollback') return undefined;
    return readReleasePins(newest).get(`${resource.definition.singular}/${name}`);
  }

  /**
   * Annotates a revision that is being written.
   * @throws Forbidden for a rollback that would run other versions than its revision did. Helm has changed nothing by then
   */
  async admit(request: AdmissionRequest, images: ServedResource): Promise<void> {
    const { object, old, namespace } = request;
    if (object === undefined) return;
    const { name: release = '', status = '' } = object.metadata?.labels ?? {};
    const hasEnded = old?.metadata?.labels?.['status']?.startsWith('pending-') && !status.startsWith('pending-');
    // Helm replaces the whole object when it changes the status.
    let value = (old ?? object).metadata?.annotations?.[pinAnnotation];
    if (hasEnded)
      value = formatReleasePins(await this.readRunning(namespace, release, await this.readUploads(images, namespace)));
    else if (old === undefined && status === 'pending-rollback' && value === undefined)
      value = await this.beginRollback(request, release, await this.readUploads(images, namespace));
    object.metadata = annotate(object, pinAnnotation, value).metadata;
  }

  /** @returns the annotation of the revision to which the release returns */
  private async beginRollback(
    request: AdmissionRequest,
    release: string,
    uploads: Uploads,
  ): Promise<string | undefined> {
    if (uploads.size === 0) return undefined;
    const { number, isServerSide } = readRollback(request);
    const revisions = await this.listRevisions(request.resource, request.namespace, release);
    const target = revisions.find((one) => revisionNumber(one) === number);
    if (target === undefined) return undefined;
    const wanted = readReleasePins(target);
    const running = await this.readRunning(request.namespace, release, uploads);
    const obstacle =
      wanted.size === 0
        ? findUnrecordedUpload(target, running, uploads)
        : findObstacle(wanted, running, uploads, isServerSide);
    if (obstacle !== undefined)
      throw refusal(request, `helm rollback cannot bring back the images of revision ${number}: ${obstacle}`);
    return formatReleasePins(wanted);
  }

  /** What the workloads of a release run. The pods of a CronJob get the latest uploads. */
  private async readRunning(namespace: string, release: string, uploads: Uploads): Promise<ReleasePins> {
    const running = new Map<string, Pins>();
    for (const kind of [resources.deployments, resources.statefulSets, resources.daemonSets, resources.cronJobs]) {
      for (const workload of await this.list<KubernetesObject>(this.table.require(kind), namespace)) {
        if (workload.metadata?.annotations?.[RELEASE_ANNOTATION] !== release) continue;
        const { spec } = (workload as CronJob).spec?.jobTemplate ?? (workload as Deployment);
        const own = readPins(spec?.template);
        const pins = imageNamesOf(spec?.template.spec).flatMap((image): [string, string][] => {
          const id = own.get(image) ?? uploads.get(image)?.[0]?.id;
          return id === undefined ? [] : [[image, id]];
        });
        if (pins.length > 0) running.set(`${kind.singular}/${workload.metadata.name}`, new Map(pins));
      }
    }
    return running;
  }

  private async readUploads(images: ServedResource, namespace: string): Promise<Uploads> {
    return new Map((await this.list<UploadedImage>(images, namespace)).map(({ spec }) => [spec.image, spec.versions]));
  }

  private async listRevisions(store: ServedResource, namespace: string, release: string): Promise<Revision[]> {
    const all = await this.list<ConfigMap>(store, namespace, 'owner=helm');
    return all.filter(({ metadata }) => metadata?.labels?.['name'] === release);
  }

  /** Not from the cache, because Helm's previous write may have gone through another gateway. */
  private async list<T>(resource: ServedResource, namespace: string, labelSelector = ''): Promise<DeepReadonly<T>[]> {
    const options = parseListOptions(new URLSearchParams({ labelSelector }), false);
    const { items } = await this.reader.list(resource, namespace, options);
    return items.map(({ object }) => object as DeepReadonly<T>);
  }
}

export function isHelmRevision({ resource, object }: AdmissionRequest): boolean {
  return ['Secret', 'ConfigMap'].includes(resource.definition.kind) && object?.metadata?.labels?.['owner'] === 'helm';
}

/** @param isServerSide whether Helm writes every workload. With client-side apply, it leaves out those whose manifest is unchanged */
function findObstacle(
  wanted: ReleasePins,
  running: ReleasePins,
  uploads: Uploads,
  isServerSide: boolean,
): string | undefined {
  for (const [workload, pins] of wanted) {
    for (const [image, id] of pins) {
      const versions = uploads.get(image)?.map((version) => version.id) ?? [];
      const ran = `${workload} ran the upload ${shortId(id)} of ${image}`;
      const upload = 'Upload that build again, and repeat the rollback';
      if (!versions.includes(id)) return `${ran}, which the cluster no longer has. ${upload}`;
      if (workload.startsWith(CRON_JOB)) {
        if (versions[0] !== id) return `${ran}, and a CronJob always gets the latest upload. ${upload}`;
      } else if (!isServerSide && (running.get(workload)?.get(image) ?? id) !== id)
        return `${ran}, and client-side apply may leave the workload as it is. Use Helm 4 with --server-side=true, or first run: kubectl rollout undo ${workload}`;
    }
  }
  return undefined;
}

/** For a revision from before version 0.5.0, or from before the first upload of its images. */
function findUnrecordedUpload(target: Revision, running: ReleasePins, uploads: Uploads): string | undefined {
  const createdAt = Date.parse(target.metadata?.creationTimestamp ?? '');
  for (const [workload, pins] of running) {
    for (const image of pins.keys()) {
      const [latest, ...earlier] = uploads.get(image) ?? [];
      if (latest !== undefined && earlier.length > 0 && Date.parse(latest.uploadedAt) >= createdAt)
        return `${image} has been uploaded since, and the revision has no record of its version. For ${workload}, use kubectl rollout undo; or upload the earlier build again, and run helm upgrade`;
    }
  }
  return undefined;
}

/** Helm stores a revision as JSON, compressed and in base64, to which a Secret adds its own base64. */
function readRollback(request: AdmissionRequest): { readonly number: number; readonly isServerSide: boolean } {
  const text = (request.object as Revision).data?.['release'] ?? '';
  const encoded = request.resource.definition.kind === 'Secret' ? Buffer.from(text, 'base64').toString() : text;
  let release: unknown;
  try {
    release = JSON.parse(gunzipSync(Buffer.from(encoded, 'base64'), { maxOutputLength: MAX_RELEASE_BYTES }).toString());
  } catch (error) {
    throw refusal(request, `cannot read to which revision this helm rollback returns: ${errorMessage(error)}`);
  }
  const { info, apply_method: method } = isObject(release) ? release : {};
  const description = isObject(info) && typeof info['description'] === 'string' ? info['description'] : '';
  return { number: Number(/^Rollback to (\d+)$/.exec(description)?.[1]), isServerSide: method === 'ssa' };
}

function revisionNumber({ metadata }: Revision): number {
  return Number(metadata?.labels?.['version']);
}

/** `deployment/web IMAGE=ID ; cronjob/mail IMAGE=ID`, in which `listPins` finds all versions. */
function formatReleasePins(pins: ReleasePins): string | undefined {
  return pins.size === 0 ? undefined : [...pins].map(([workload, own]) => `${workload} ${formatPins(own)}`).join(' ; ');
}

function readReleasePins({ metadata }: Revision): ReleasePins {
  const entries = metadata?.annotations?.[pinAnnotation]?.split(' ; ') ?? [];
  return new Map(
    entries.map((entry) => [
      entry.split(' ')[0] ?? '',
      readPins({ metadata: { annotations: { [pinAnnotation]: entry } } }),
    ]),
  );
}
