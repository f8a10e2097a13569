// Finds the data owners that have started another image than the last deployed release had. No automatic rollback takes those back.
// Pods do not last, so the answer is kept on that release's record, with the snapshots from before the start.
import { type ContainerStatus, type Deployment, resources } from '#api';
import { labelValue } from '#compose';
import { type DeepReadonly, ignoring, jsonEquals, objectKey, pollUntil, tryParseJson } from '#machinery';
import { isPodTerminal } from '#pods';
import { canRoll, isStopped } from '../control/workload-control';
import { containersOf } from '../state/image-facts';
import { type LivePod } from '../state/pod-state';
import { POLL_MS, type ProjectObjects, serviceOf } from '../state/project-objects';
import { readRecord, type RecordContent, releaseLabel, type ReleaseRecord } from '../state/records';
import { plannedRevision } from '../state/revisions';
import { type LiveWorkload, revisionAnnotation, selectPods } from '../state/service-state';
import {
  findCounterpart,
  listClaims,
  listOtherImages,
  listServices,
  type LiveProject,
  selectChangedDataOwners,
} from './data-owners';

/** On the ConfigMap of a record: `Upgrades`, as JSON. */
const upgradesAnnotation = 'compose.nestor.dev/upgrades';
/** How long a pod whose containers have not started may take to end. */
const HALT_WAIT = { timeoutMs: 30_000, intervalMs: POLL_MS };
/** The runtime could not execute the command. */
const startErrors = ['StartError', 'ContainerCannotRun'];

interface Upgrades {
  /** The services that have started another image since this release. */
  readonly started: readonly string[];
  /** By claim: the last snapshot from before that. */
  readonly snapshots: Readonly<Record<string, string>>;
}

export interface ClaimSnapshot {
  readonly claim: string;
  readonly snapshot: string;
}

/** What has happened to the data since a release. Each method can be repeated by a new leader. */
export class UpgradedData {
  /** The data owners whose image differs from the release's. */
  readonly changed: readonly LiveWorkload[];

  private constructor(
    private readonly objects: ProjectObjects,
    private readonly now: LiveProject,
    readonly record: RecordContent,
    private readonly recordName: string,
    private upgrades: Upgrades,
  ) {
    this.changed = selectChangedDataOwners(now, record.manifests);
  }

  /** Rejects with `UserError` if the record cannot be read. */
  static async read(objects: ProjectObjects, release: ReleaseRecord, now: LiveProject): Promise<UpgradedData> {
    const { client, namespace, project } = objects;
    const labelSelector = `${releaseLabel}=${labelValue(project)}`;
    const [record, { items }] = await Promise.all([
      readRecord(objects, release),
      client.list(resources.configMaps, { namespace, labelSelector }),
    ]);
    const { metadata } = items.find(({ data }) => data?.['number'] === String(release.number)) ?? {};
    const stored = tryParseJson(metadata?.annotations?.[upgradesAnnotation] ?? '{}') as Partial<Upgrades> | undefined;
    const { started = [], snapshots = {} } = stored ?? {};
    return new UpgradedData(objects, now, record, metadata?.name ?? '', { started, snapshots });
  }

  /** The owners that are known to have started their image. */
  get started(): LiveWorkload[] {
    return this.changed.filter((one) => this.upgrades.started.includes(serviceOf(one) ?? ''));
  }

  /** The snapshots with the data as the release's image has left it. */
  listSnapshots(owner: LiveWorkload): ClaimSnapshot[] {
    const { snapshots } = this.upgrades;
    return listClaims(owner).flatMap((claim) =>
      Object.hasOwn(snapshots, claim) ? { claim, snapshot: snapshots[claim]! } : [],
    );
  }

  /** Whether `listSnapshots` has all claims that the owner had in the release. Paths of a node and NFS get no snapshots. */
  hasSnapshots(owner: LiveWorkload): boolean {
    const claims = listClaims(this.findRecorded(owner)).filter((claim) => listClaims(owner).includes(claim));
    return claims.length > 0 && claims.every((claim) => Object.hasOwn(this.upgrades.snapshots, claim));
  }

  /** The workload that the owner had in the release. */
  findRecorded(owner: LiveWorkload): LiveWorkload {
    return findCounterpart(owner, this.now, this.record.manifests) ?? owner;
  }

  /** Call it before a release replaces pods. An owner without pods may have run, so it counts as started. */
  async noteBeforeRelease(): Promise<void> {
    const started = await this.selectStarted((owner) => selectNewPods(owner, this.now.pods).length === 0);
    const snapshots = started.flatMap((owner) => this.listSnapshots(owner));
    await this.save(started, toDictionary(snapshots));
  }

  /** Snapshots of data that a new image has already opened do not replace the earlier ones. */
  async noteSnapshots(snapshots: readonly ClaimSnapshot[]): Promise<void> {
    const opened = this.started.flatMap(listClaims);
    const intact = snapshots.filter(({ claim }) => !opened.includes(claim));
    await this.save(this.started, { ...this.upgrades.snapshots, ...toDictionary(intact) });
  }

  async noteAfterFailure(): Promise<void> {
    await this.save(await this.selectStarted(() => false), this.upgrades.snapshots);
  }

  /**
   * A pull may end while the rollback begins. So this ends the pods of the owners that have not started, and then looks again. An owner that
   * has started after all, or whose node does not confirm the end, gets its pods back.
   * @param services those that the rollback affects
   */
  async haltUnstarted(services: readonly string[]): Promise<void> {
    const { objects } = this;
    const unstarted = this.changed.filter(
      (one) => !this.started.includes(one) && services.includes(serviceOf(one) ?? ''),
    );
    for (const owner of unstarted.filter((one) => one.kind === 'Deployment' && !canRoll(one) && !isStopped(one))) {
      await objects.patch(owner, { spec: { replicas: 0 } });
      const seen: LivePod[] = [];
      const hasEnded = await pollUntil(objects.clock, HALT_WAIT, async () => {
        const pods = selectNewPods(owner, await objects.list(resources.pods));
        seen.push(...pods);
        return pods.every(isPodTerminal);
      });
      if (hasEnded && !(await this.hasStarted(owner, seen))) continue;
      await this.save([...this.started, owner], this.upgrades.snapshots);
      const replicas = replicasOf(owner) || replicasOf(this.findRecorded(owner));
      await objects.patch(owner, { spec: { replicas } });
    }
  }

  /**
   * Whether the owner's image came before the release's, so that a return to the release is no downgrade.
   * @param records oldest first
   */
  async isOlderImage(owner: LiveWorkload, records: readonly ReleaseRecord[]): Promise<boolean> {
    const recorded = this.findRecorded(owner);
    const [image] = listOtherImages(owner, recorded);
    const [later] = listOtherImages(recorded, owner);
    if (image === undefined || later === undefined) return false;
    if (image.name.localeCompare(later.name, 'en', { numeric: true }) > 0) return false;
    for (const record of records.filter(({ status }) => status === 'deployed')) {
      const earlier = findCounterpart(owner, this.now, (await readRecord(this.objects, record)).manifests);
      if (earlier === undefined) continue;
      if (listOtherImages(recorded, earlier).length === 0) return false;
      if (listOtherImages(owner, earlier).length === 0) return true;
    }
    return false;
  }

  private async selectStarted(isAssumed: (owner: LiveWorkload) => boolean): Promise<LiveWorkload[]> {
    const started: LiveWorkload[] = [];
    for (const owner of this.changed) {
      const isKnown = this.started.includes(owner) || isAssumed(owner) || this.hasConvertingJob(owner);
      if (isKnown || (await this.hasStarted(owner, selectNewPods(owner, this.now.pods)))) started.push(owner);
    }
    return started;
  }

  /** A new Job on the owner's volume, such as one that runs pg_upgrade, converts the data for the new image. */
  private hasConvertingJob(owner: LiveWorkload): boolean {
    const isRecorded = (job: LiveWorkload): boolean =>
      this.record.manifests.some(
        (one) =>
          serviceOf(one) === serviceOf(job) && one.kind === 'Job' && plannedRevision(one) === plannedRevision(job),
      );
    return listServices(this.now)
      .filter((one) => one.kind === 'Job' && serviceOf(one) !== serviceOf(owner) && !isRecorded(one))
      .filter((job) => listClaims(job).some((claim) => listClaims(owner).includes(claim)))
      .some((job) => selectNewPods(job, this.now.pods).some((pod) => listStatuses(pod).some(hasRun)));
  }

  /** Whether a container with a new image has run. The events tell that for pods that are gone. */
  private async hasStarted(owner: LiveWorkload, pods: readonly LivePod[]): Promise<boolean> {
    const { client, namespace } = this.objects;
    const renewed = listOtherImages(owner, this.findRecorded(owner)).map(({ container }) => container);
    const unchanged = containersOf(owner.spec?.template).flatMap(({ name }) => (renewed.includes(name) ? [] : name));
    if (pods.flatMap(listStatuses).some((status) => !unchanged.includes(status.name) && hasRun(status))) return true;
    const [replicaSets, events] = await Promise.all([
      this.objects.list(resources.replicaSets),
      client.list(resources.events, { namespace, fieldSelector: 'reason=Started' }),
    ]);
    const prefixes = replicaSets
      .filter((one) => serviceOf(one) === serviceOf(owner) && hasRevisionOf(owner, one.spec?.template?.metadata))
      .map((one) => `${objectKey(one).name}-`);
    return events.items.some(({ involvedObject: { name = '', uid, fieldPath = '' } }) => {
      const isOwn = prefixes.some((prefix) => name.startsWith(prefix)) || pods.some((pod) => pod.metadata?.uid === uid);
      return isOwn && renewed.some((container) => fieldPath.endsWith(`{${container}}`));
    });
  }

  private async save(started: readonly LiveWorkload[], snapshots: Upgrades['snapshots']): Promise<void> {
    const upgrades = { started: started.map((one) => serviceOf(one) ?? ''), snapshots };
    if (jsonEquals(upgrades, this.upgrades)) return;
    const { client, namespace } = this.objects;
    const patch = { metadata: { annotations: { [upgradesAnnotation]: JSON.stringify(upgrades) } } };
    await ignoring(
      client.patch(resources.configMaps, { namespace, name: this.recordName }, 'merge', patch),
      'NotFound',
    );
    this.upgrades = upgrades;
  }
}

function toDictionary(snapshots: readonly ClaimSnapshot[]): Upgrades['snapshots'] {
  return Object.fromEntries(snapshots.map(({ claim, snapshot }) => [claim, snapshot]));
}

/** The pods of the workload's present template. */
function selectNewPods(workload: LiveWorkload, pods: readonly LivePod[]): LivePod[] {
  return selectPods(workload, pods).filter(({ metadata }) => hasRevisionOf(workload, metadata));
}

function hasRevisionOf({ spec }: LiveWorkload, metadata: LivePod['metadata']): boolean {
  return metadata?.annotations?.[revisionAnnotation] === spec?.template.metadata?.annotations?.[revisionAnnotation];
}

function listStatuses({ status }: LivePod): DeepReadonly<ContainerStatus>[] {
  return [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
}

/** A node reports a container as terminated also if its pod has ended before it was created. */
function hasRun({ state, lastState }: DeepReadonly<ContainerStatus>): boolean {
  const ends = [state?.terminated, lastState?.terminated].filter((end) => end !== undefined);
  const isRun = ({ reason = '', startedAt }: (typeof ends)[number]): boolean =>
    reason === 'ContainerStatusUnknown' ? Boolean(startedAt) : !startErrors.includes(reason);
  return state?.running !== undefined || ends.some(isRun);
}

function replicasOf(workload: LiveWorkload): number {
  return (workload as DeepReadonly<Deployment>).spec?.replicas ?? 1;
}
