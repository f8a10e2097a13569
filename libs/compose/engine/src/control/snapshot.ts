// A release records the cluster's objects instead of the plan, so that it is complete after an `up` of only some services or files.
import { type Deployment, type Job, resources, type Secret, type Service } from '#api';
import { digestOf, type Manifest, objectId } from '#compose';
import { readPins, taggedName } from '#images/pins';
import { compareText, jsonEquals } from '#machinery';
import { containersOf, splitDigest } from '../state/image-facts';
import { hasPods, isClaim, type LiveObject, type ProjectObjects, writtenDigest } from '../state/project-objects';
import { pinImages, plannedRevision } from '../state/revisions';
import { type LiveWorkload, selectPods } from '../state/service-state';
import { uses } from './removal';
import { isWithdrawn, toStartedManifest } from './workload-control';

export type Snapshot = Awaited<ReturnType<typeof takeSnapshot>>;

/** `manifests` create the project again, except its claims and withdrawn Jobs. Viewers may see `digest`, which `stop` and `restart` do not change. */
export async function takeSnapshot(objects: ProjectObjects) {
  const [owned, pods] = await Promise.all([objects.owned(), objects.list(resources.pods)]);
  const current = owned.filter((one) => !isWithdrawn(one));
  const workloads = current.filter(hasPods);
  // A Secret without data has only the salt of its service.
  const isNeeded = (one: LiveObject): boolean =>
    !hasData(one) || (one.kind === 'Secret' && !(one as Secret).data) || workloads.some((user) => uses(user, one));
  const manifests = current
    .filter((one) => !isClaim(one) && one.kind !== 'Pod' && !one.metadata?.deletionTimestamp && isNeeded(one))
    .sort((a, b) => compareText(objectId(a), objectId(b)))
    .map((live) => {
      const manifest = toStartedManifest(live);
      if (live.kind === 'Service') removeAllocations(manifest);
      // A Job has pins only for the images that were built for it. Admission adds the others to its pods.
      const annotations = live.kind === 'Job' && (manifest as Job).spec?.template.metadata?.annotations;
      if (annotations) Object.assign(annotations, pinImages(selectPods(live, pods)[0]));
      return manifest;
    });
  // The revisions of the workloads cover the data, with a salt.
  const parts = manifests.filter((one) => !hasData(one)).map((one) => [writtenDigest(one), describePods(one)]);
  return { owned, pods, manifests, digest: digestOf(parts) };
}

/** Like `describePods`, for workloads of different versions: earlier ones named no port, and gave images no digest. */
export function haveSamePods(first: LiveWorkload, second: LiveWorkload): boolean {
  const [a, b] = [first, second].map((workload) => {
    const plain = structuredClone(workload) as Deployment & LiveWorkload;
    const digests: (string | undefined)[] = [];
    for (const container of containersOf(plain.spec?.template)) {
      const { name, digest } = splitDigest(container.image ?? '');
      digests.push(digest);
      container.image = taggedName(name) ?? name;
      // The revision covers the ports of the files.
      delete container.ports;
    }
    return { pods: describePods(plain), digests };
  });
  const contradicts = a!.digests.some(
    (digest, index) => digest !== undefined && (b!.digests[index] ?? digest) !== digest,
  );
  return !contradicts && jsonEquals(a!.pods, b!.pods);
}

/** The Jobs of `present` that `wanted` has in another version, or not at all. */
export function selectChangedJobs(present: readonly Manifest[], wanted: readonly Manifest[]): Manifest[] {
  return present.filter(
    (job) => job.kind === 'Job' && !wanted.some((one) => objectId(one) === objectId(job) && haveSamePods(job, one)),
  );
}

/** Equal for workloads whose pods have the same images and settings. */
function describePods(workload: LiveWorkload): unknown {
  const { template } = (workload as Deployment).spec ?? {};
  return template && [plannedRevision(workload), template.spec, [...readPins(template)]];
}

export function hasData({ kind }: LiveObject): boolean {
  return kind === 'Secret' || kind === 'ConfigMap';
}

/** An update keeps the addresses and ports that a Service has, and a new Service must not ask for the old ones. */
function removeAllocations({ spec = {} }: Manifest & Service): void {
  if (spec.clusterIP !== 'None') delete spec.clusterIP;
  delete spec.clusterIPs;
  delete spec.healthCheckNodePort;
  for (const port of spec.ports ?? []) delete port.nodePort;
}
