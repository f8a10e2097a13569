import {
  type CSIDriver,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  resources,
  type VolumeAttachment,
} from '#api';
import { type ObjectClient } from '#client';
import {
  type EventRecorder,
  InjectClient,
  InjectClock,
  type Lister,
  InjectLister,
  InjectRecorder,
  InjectWatches,
  Reconciler,
  type ReconcileResult,
  type Watches,
} from '#controller';
import {
  type Clock,
  type DeepReadonly,
  getOrCreate,
  type Stored,
  formatKey,
  ignoring,
  isConditionTrue,
} from '#machinery';
import { isPodTerminal } from '#pods';
import { areBound, attachmentName, isAttachmentOf, uniqueVolumeName } from '#volumes';
import { announceVolume, withdrawVolume } from './attached-volumes';
import { claimKeys } from './replicated/volume-cache';
import { type VolumeView } from './volume-binder';

type PodView = Stored<Pod>;
type AttachmentView = Stored<VolumeAttachment>;
type NodeView = DeepReadonly<Node>;

/** Upstream's limit for a node that does not respond to unmount a volume. */
const UNMOUNT_MS = 6 * 60_000;
/** Upstream's limit for a driver to attach a volume. */
const ATTACH_MS = 2 * 60_000;
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';
const BY_CLAIM = 'claim';
const BY_VOLUME = 'volume';

/**
 * Asks the drivers of CSI volumes, by VolumeAttachments, to attach each volume to the nodes whose pods use it, and tells the nodes when that is done.
 * A volume is detached when its node no longer has it in `status.volumesInUse`.
 */
@Reconciler({ for: resources.persistentVolumes, only: ({ spec }) => spec?.csi !== undefined, name: 'attachments' })
export class AttachmentReconciler implements Reconciler<PersistentVolume> {
  /** When a volume was no longer needed on its node, by name of the attachment. */
  private readonly unneededSince = new Map<string, number>();

  constructor(
    @InjectClient('attachdetach-controller') private readonly client: ObjectClient,
    @InjectRecorder('attachdetach-controller') private readonly recorder: EventRecorder,
    @InjectClock() private readonly clock: Clock,
    @InjectLister(resources.persistentVolumes) private readonly volumes: Lister<PersistentVolume>,
    @InjectLister(resources.persistentVolumeClaims) private readonly claims: Lister<PersistentVolumeClaim>,
    @InjectLister(resources.pods) private readonly pods: Lister<Pod>,
    @InjectLister(resources.volumeAttachments) private readonly attachments: Lister<VolumeAttachment>,
    @InjectLister(resources.nodes) private readonly nodes: Lister<Node>,
    @InjectLister(resources.csiDrivers) private readonly drivers: Lister<CSIDriver>,
    @InjectWatches() watches: Watches,
  ) {
    watches
      .handler(resources.persistentVolumes, {})
      .addIndex(BY_CLAIM, ({ spec }) => [formatKey(spec?.claimRef?.namespace ?? '', spec?.claimRef?.name ?? '')]);
    watches.mapped(
      resources.persistentVolumeClaims,
      ({ spec }) => csiNames([this.volumes.get('', spec?.volumeName ?? '')]),
      isNewlyBound,
    );
    watches
      .mapped(
        resources.pods,
        (pod) => csiNames(claimKeys(pod).flatMap((key) => this.volumes.byIndex(BY_CLAIM, key))),
        (pod, old) => usesVolumes(pod) !== usesVolumes(old),
      )
      .addIndex(BY_CLAIM, claimKeys);
    watches
      .mapped(resources.volumeAttachments, ({ spec }) => [spec.source.persistentVolumeName ?? ''])
      .addIndex(BY_VOLUME, ({ spec }) => [spec.source.persistentVolumeName ?? '']);
    watches.mapped(
      resources.nodes,
      ({ metadata }) =>
        this.attachments
          .list()
          .filter(({ spec }) => spec.nodeName === metadata.name)
          .map(({ spec }) => spec.source.persistentVolumeName ?? ''),
      (node, old) => JSON.stringify(node.status?.volumesInUse) !== JSON.stringify(old.status?.volumesInUse),
    );
    watches.mapped(resources.csiDrivers, ({ metadata }) =>
      csiNames(this.volumes.list().filter(({ spec }) => spec?.csi?.driver === metadata.name)),
    );
  }

  lead(): void {
    this.unneededSince.clear();
  }

  reconcile(volume: Stored<PersistentVolume>): Promise<ReconcileResult | void> {
    return this.sync(volume.metadata.name, volume);
  }

  gone(name: string): Promise<ReconcileResult | void> {
    return this.sync(name, undefined);
  }

  private async sync(name: string, volume: VolumeView | undefined): Promise<ReconcileResult | void> {
    const users = volume === undefined ? [] : this.usersOf(volume);
    const existing = this.attachments.byIndex(BY_VOLUME, name).filter(isOurs);
    let waitMs = Infinity;
    for (const attachment of existing) {
      const pods = users.filter(({ spec }) => spec?.nodeName === attachment.spec.nodeName);
      const isNeeded = volume !== undefined && pods.length > 0;
      const afterMs = isNeeded ? await this.report(attachment, volume, pods) : await this.detach(attachment);
      waitMs = Math.min(waitMs, afterMs);
    }
    if (volume !== undefined) for (const pod of users) await this.attach(volume, pod, users, existing);
    return Number.isFinite(waitMs) ? { requeueAfterMs: waitMs } : undefined;
  }

  /** The pods for which the volume must be attached to their nodes. */
  private usersOf(volume: VolumeView): readonly PodView[] {
    const { spec } = volume;
    const source = spec?.csi;
    if (source === undefined || this.drivers.get('', source.driver)?.spec.attachRequired === false) return [];
    const { namespace = '', name = '' } = spec?.claimRef ?? {};
    if (!areBound(this.claims.get(namespace, name), volume)) return [];
    return this.pods.byIndex(BY_CLAIM, formatKey(namespace, name)).filter(usesVolumes);
  }

  private async attach(
    { metadata, spec }: VolumeView,
    pod: PodView,
    users: readonly PodView[],
    existing: readonly AttachmentView[],
  ): Promise<void> {
    const nodeName = pod.spec?.nodeName ?? '';
    const name = metadata?.name ?? '';
    if (existing.some((attachment) => attachment.spec.nodeName === nodeName)) return;
    const isShared = spec?.accessModes?.some((mode) => mode === 'ReadWriteMany' || mode === 'ReadOnlyMany') ?? true;
    if (existing.length > 0 && !isShared) {
      // The driver is still attaching or detaching. The next change of the attachment leads here again.
      if (existing.some(isChanging)) return;
      const blocking = users.filter((other) => existing.some(({ spec: at }) => at.nodeName === other.spec?.nodeName));
      const cause =
        blocking.length === 0
          ? "Volume is already exclusively attached to one node and can't be attached to another"
          : `Volume is already used by pod(s) ${blocking.map(({ metadata: other }) => other?.name).join(', ')}`;
      const text = `Multi-Attach error for volume "${name}" ${cause}`;
      return this.recorder.event(pod, 'Warning', 'FailedAttachVolume', text);
    }
    const attachment: VolumeAttachment = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'VolumeAttachment',
      metadata: { name: attachmentName(spec!.csi!, nodeName) },
      spec: { attacher: spec!.csi!.driver, nodeName, source: { persistentVolumeName: name } },
    };
    await ignoring(this.client.create(resources.volumeAttachments, attachment), 'AlreadyExists');
  }

  /**
   * Tells the node and the pods on it whether the volume is attached.
   * @returns after how many milliseconds to look again; Infinity if the next event will tell
   */
  private async report(
    { metadata, spec, status }: AttachmentView,
    volume: VolumeView,
    pods: readonly PodView[],
  ): Promise<number> {
    this.unneededSince.delete(metadata.name);
    const node = this.nodes.get('', spec.nodeName);
    if (metadata.deletionTimestamp !== undefined || node === undefined) return Infinity;
    const source = volume.spec!.csi!;
    const name = uniqueVolumeName(source);
    const tell = (type: 'Normal' | 'Warning', reason: string, message: string): void => {
      for (const pod of pods) this.recorder.event(pod, type, reason, message);
    };
    if (status?.attached === true) {
      if (node.status?.volumesAttached?.some((attached) => attached.name === name) === true) return Infinity;
      await announceVolume(this.client, node, name);
      // With a space at the end, as upstream.
      const text = `AttachVolume.Attach succeeded for volume "${volume.metadata?.name}" `;
      tell('Normal', 'SuccessfulAttachVolume', text);
      return Infinity;
    }
    const waitedMs = this.clock.now() - Date.parse(metadata.creationTimestamp ?? '');
    const timeout = `timed out waiting for external-attacher of ${source.driver} CSI driver to attach volume ${source.volumeHandle}`;
    const error = status?.attachError?.message ?? (waitedMs < ATTACH_MS ? undefined : timeout);
    if (error === undefined) return ATTACH_MS - waitedMs;
    tell(
      'Warning',
      'FailedAttachVolume',
      `AttachVolume.Attach failed for volume "${volume.metadata?.name}" : ${error}`,
    );
    return ATTACH_MS;
  }

  /** @returns after how many milliseconds to try again; Infinity if the next event will tell */
  private async detach(attachment: AttachmentView): Promise<number> {
    const { name, uid, deletionTimestamp } = attachment.metadata;
    if (deletionTimestamp !== undefined) return Infinity;
    let waitMs = Infinity;
    const isReleased = (node: NodeView): boolean => {
      if (!isInUse(node, attachment)) return true;
      const since = getOrCreate(this.unneededSince, name, () => this.clock.monotonic());
      const remaining = since + UNMOUNT_MS - this.clock.monotonic();
      // A healthy node can be slow. Only data of a dead one may be taken away.
      waitMs = remaining > 0 ? remaining : UNMOUNT_MS;
      return remaining <= 0 && !isReady(node);
    };
    if (!(await withdrawVolume(this.client, attachment, isReleased))) return waitMs;
    this.unneededSince.delete(name);
    await ignoring(
      this.client.delete(resources.volumeAttachments, { namespace: '', name }, { preconditions: { uid } }),
      'NotFound',
    );
    return Infinity;
  }
}

/** Whether the driver has yet to attach or detach the volume. */
function isChanging({ metadata, status }: AttachmentView): boolean {
  if (metadata.deletionTimestamp !== undefined) return true;
  return status?.attached !== true && status?.attachError === undefined;
}

/** Others may create VolumeAttachments with any name. */
function isOurs({ metadata }: AttachmentView): boolean {
  return /^csi-[0-9a-f]{64}$/.test(metadata.name);
}

function csiNames(volumes: readonly (VolumeView | undefined)[]): string[] {
  return volumes.flatMap((volume) => (volume?.spec?.csi === undefined ? [] : [volume.metadata?.name ?? '']));
}

function usesVolumes(pod: PodView): boolean {
  return (pod.spec?.nodeName ?? '') !== '' && !isPodTerminal(pod);
}

function isNewlyBound(claim: Stored<PersistentVolumeClaim>, old: Stored<PersistentVolumeClaim>): boolean {
  return claim.spec?.volumeName !== old.spec?.volumeName;
}

function isInUse({ spec, status }: NodeView, attachment: AttachmentView): boolean {
  // An administrator has declared that the node is down (KEP-2268).
  if (spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE)) return false;
  return status?.volumesInUse?.some((volume) => isAttachmentOf(attachment, volume)) === true;
}

function isReady({ status }: NodeView): boolean {
  return isConditionTrue(status, 'Ready');
}
