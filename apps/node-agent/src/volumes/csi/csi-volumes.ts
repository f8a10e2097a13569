import fs from 'node:fs/promises';
import path from 'node:path';
import { Inject, Injectable } from '@nestjs/common';
import { type CSIDriver, type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { type Clock, type DeepReadonly, ignoring, KeyedMutex, Semaphore, waitAtMost } from '#machinery';
import { type SocketClient, type VolumeCapability } from '#protocols/csi';
import { attachmentName, uniqueVolumeName } from '#volumes';
import { type NodeConfig } from '../../config';
import { ObjectReader } from '../../node/object-reader';
import { CLIENT, CLOCK, CONFIG } from '../../tokens';
import { applyFsGroup, fsGroupChangePolicy } from '../fs-group';
import { requestToken } from '../payloads';
import {
  asVolumeError,
  type CsiVolume,
  type MountedVolume,
  type VolumeContext,
  type VolumeError,
  VolumePending,
} from '../volume';
import { CsiDrivers } from './drivers';
import {
  publishedVolumes,
  removeData,
  removeMountPoint,
  type VolumeData,
  volumeDirectory,
  volumesOfNode,
  writeData,
} from './volume-data';
import { appliesFsGroup, capabilityOf, podAttributes, sha256 } from './volume-request';

type DriverObject = DeepReadonly<CSIDriver> | undefined;

/** All that is needed to mount a volume for a pod. */
interface Mounting {
  readonly context: VolumeContext;
  readonly volume: CsiVolume;
  readonly driver: SocketClient;
  readonly driverObject: DriverObject;
  readonly has: (capability: number) => boolean;
  readonly driverSetsGroup: boolean;
  /** The volume's directory in the pod's directory. */
  readonly directory: string;
  readonly data: VolumeData;
  readonly forDriver: (file: string) => string;
  /** Whether the driver stages the volume on the node before it publishes it for pods. */
  readonly isStaged: boolean;
  /** Fields that the CSI driver gets with every request for this volume. */
  readonly request: {
    readonly volumeId: string;
    readonly publishContext: Record<string, string>;
    readonly volumeCapability: VolumeCapability;
    readonly stagingTargetPath: string;
  };
}

/** How often to look whether a mounted volume has grown, or has to be published again: about as often as the kubelet. */
const refreshMs = 60_000;
const statsMs = 2_000;
const tokensAttribute = 'csi.storage.k8s.io/serviceAccount.tokens';

/**
 * Mounts volumes through their CSI drivers: a volume is staged once on the node, and published for each pod. Operations on the same volume run one
 * after the other.
 */
@Injectable()
export class CsiVolumes {
  /** Operations in progress, by volume. */
  private readonly mutex = new KeyedMutex();
  private readonly reports = new Semaphore(1);

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly objects: ObjectReader,
    private readonly drivers: CsiDrivers,
  ) {}

  /**
   * Idempotent. Rejects with `VolumeError` and the text of the driver, or with `VolumePending` until the volume is
   * attached. Later calls for a mounted volume only do what changes while the pod runs.
   */
  mount(context: VolumeContext, volume: CsiVolume): Promise<MountedVolume> {
    return this.inTurn(volume, async () => {
      let operation: VolumeError['operation'] = volume.isInline ? 'SetUp' : 'MountDevice';
      try {
        const mounting = await this.prepare(context, volume);
        if (context.previous === undefined) await this.stage(mounting);
        operation = 'SetUp';
        return await this.publish(mounting);
      } catch (error) {
        throw error instanceof VolumePending ? error : asVolumeError(error, volume.name, operation);
      }
    });
  }

  /** Unmounts all volumes of a pod, and unstages those that no other pod on the node uses. Idempotent. */
  async unmount(podDirectory: string): Promise<void> {
    for (const [directory, data] of await publishedVolumes(podDirectory)) {
      const { driverName: driver, volumeHandle } = data;
      await this.inTurn({ driver, volumeHandle }, () => this.unpublish(directory, data));
    }
  }

  /** Finds out how to mount a volume, and makes sure that it is not detached from now on. */
  private async prepare(context: VolumeContext, volume: CsiVolume): Promise<Mounting> {
    const { AccessMode, NodeCapability } = await import('#protocols/csi');
    const driver = this.drivers.get(volume.driver);
    const driverObject = await this.findDriver(volume);
    const has = await capabilitiesOf(driver);
    const fsGroup = context.pod.spec?.securityContext?.fsGroup;
    const driverSetsGroup = fsGroup !== undefined && has(NodeCapability.VOLUME_MOUNT_GROUP);
    const countsPods = has(NodeCapability.SINGLE_NODE_MULTI_WRITER);
    const group = driverSetsGroup ? String(fsGroup) : '';
    const isFirst = context.previous === undefined;
    const attachment = await this.attachmentOf(volume, driverObject, !isFirst);
    const directory = volumeDirectory(context.podDirectory, volume.name);
    const data: VolumeData = {
      driverName: volume.driver,
      volumeHandle: volume.volumeHandle,
      volumeLifecycleMode: volume.isInline ? 'Ephemeral' : 'Persistent',
      ...(attachment === undefined ? {} : { attachmentID: attachment.name }),
    };
    if (isFirst) {
      await writeData(directory, data);
      if (attachment !== undefined) checkAttached(await this.reportUse(), volume);
    }
    const isStaged = !volume.isInline && has(NodeCapability.STAGE_UNSTAGE_VOLUME);
    const forDriver = await this.drivers.pathsFor(volume.driver);
    return {
      context,
      volume,
      driver,
      driverObject,
      has,
      driverSetsGroup,
      directory,
      data,
      forDriver,
      isStaged,
      request: {
        volumeId: volume.volumeHandle,
        publishContext: attachment?.metadata ?? {},
        volumeCapability: capabilityOf(volume, { countsPods, group }, AccessMode),
        stagingTargetPath: isStaged ? forDriver(this.stagingDirectory(volume)) : '',
      },
    };
  }

  private async stage({ volume, driver, directory, data, isStaged, request }: Mounting): Promise<void> {
    if (!isStaged) return;
    const { nodeService } = await import('#protocols/csi');
    await fs.mkdir(this.stagingDirectory(volume), { recursive: true, mode: 0o750 });
    const secrets = await this.secretsOf(volume.stageSecret);
    const volumeContext = { ...volume.attributes };
    await refusable(driver.call(nodeService.nodeStageVolume, { ...request, secrets, volumeContext }), directory, data);
  }

  private async publish(mounting: Mounting): Promise<MountedVolume> {
    const { context, volume, driver, driverObject, has, directory, forDriver, isStaged, request } = mounting;
    const { NodeCapability, nodeService } = await import('#protocols/csi');
    const isFirst = context.previous === undefined;
    const targetPath = path.join(directory, 'mount');
    const isRepeated = driverObject?.spec.requiresRepublish === true;
    if (isFirst || isRepeated) {
      const tokens = await this.tokensFor(context, driverObject);
      const published = driver.call(nodeService.nodePublishVolume, {
        ...request,
        targetPath: forDriver(targetPath),
        readonly: volume.isReadOnly,
        secrets: { ...(await this.secretsOf(volume.publishSecret)), ...tokens.secrets },
        volumeContext: { ...volume.attributes, ...podAttributes(context, volume, driverObject), ...tokens.attributes },
      });
      // A staged volume must be unstaged, even if it was not published.
      await (isFirst && !isStaged ? refusable(published, directory, mounting.data) : published);
    }
    if (isFirst && !mounting.driverSetsGroup && appliesFsGroup(volume, driverObject)) {
      const changePolicy = fsGroupChangePolicy(context.pod);
      await applyFsGroup(targetPath, context.pod, { changePolicy });
    }
    if (volume.expandTo !== undefined) {
      await driver.call(nodeService.nodeExpandVolume, {
        volumeId: request.volumeId,
        volumePath: forDriver(targetPath),
        capacityRange: { requiredBytes: volume.expandTo, limitBytes: 0n },
        stagingTargetPath: request.stagingTargetPath,
        volumeCapability: request.volumeCapability,
        secrets: await this.secretsOf(volume.expandSecret),
      });
    }
    const isLive = isRepeated || (!volume.isInline && has(NodeCapability.EXPAND_VOLUME));
    return {
      hostPath: targetPath,
      isReadOnly: volume.isReadOnly,
      ...(isLive ? { refreshAt: this.clock.now() + refreshMs } : {}),
      ...(volume.isBlock ? { isDevice: true } : {}),
      ...(has(NodeCapability.GET_VOLUME_STATS) ? { measure: this.meterOf(volume, forDriver(targetPath)) } : {}),
    };
  }

  /** One request runs at a time. A driver that fails or hangs costs only the metrics of its volumes. */
  private meterOf({ driver, volumeHandle: volumeId }: CsiVolume, volumePath: string): MountedVolume['measure'] {
    const ask: NonNullable<MountedVolume['measure']> = async () => {
      const { nodeService, UsageUnit } = await import('#protocols/csi');
      const { usage } = await this.drivers.get(driver).call(nodeService.nodeGetVolumeStats, { volumeId, volumePath });
      const [bytes, inodes] = [UsageUnit.BYTES, UsageUnit.INODES].map((wanted) => {
        const { total = 0, available = 0, used = 0 } = usage.find(({ unit }) => unit === wanted) ?? {};
        return { total: Number(total), available: Number(available), used: Number(used) };
      });
      return { bytes: bytes!, inodes: inodes! };
    };
    let asking: ReturnType<typeof ask> | undefined;
    return () =>
      waitAtMost(
        this.clock,
        statsMs,
        (asking ??= ask()
          .catch(() => undefined)
          .finally(() => (asking = undefined))),
      );
  }

  private async unpublish(directory: string, data: VolumeData): Promise<void> {
    const { driverName, volumeHandle, volumeLifecycleMode, attachmentID, isRefused = false } = data;
    const { isNotFound, isRefusal, NodeCapability, nodeService } = await import('#protocols/csi');
    const driver = this.drivers.get(driverName);
    // Otherwise the pod could never be deleted. The mount points below cannot be removed while they are mounted.
    const unlessUnknown = (error: unknown): void => {
      if (!isNotFound(error) && !(isRefused && isRefusal(error))) throw error;
    };
    const targetPath = path.join(directory, 'mount');
    const forDriver = await this.drivers.pathsFor(driverName);
    await driver
      .call(nodeService.nodeUnpublishVolume, { volumeId: volumeHandle, targetPath: forDriver(targetPath) })
      .catch(unlessUnknown);
    await removeMountPoint(targetPath);
    const others = await volumesOfNode(this.podsDirectory, directory);
    const isUsed = others.some((other) => other.driverName === driverName && other.volumeHandle === volumeHandle);
    if (volumeLifecycleMode === 'Persistent' && !isUsed) {
      const stagingDirectory = this.stagingDirectory({ driver: driverName, volumeHandle });
      if ((await capabilitiesOf(driver))(NodeCapability.STAGE_UNSTAGE_VOLUME)) {
        const stagingTargetPath = forDriver(stagingDirectory);
        await driver
          .call(nodeService.nodeUnstageVolume, { volumeId: volumeHandle, stagingTargetPath })
          .catch(unlessUnknown);
      }
      await removeMountPoint(stagingDirectory);
      await removeMountPoint(path.dirname(stagingDirectory));
    }
    if (attachmentID !== undefined) await this.reportUse(directory);
    // Last, so that a failed or interrupted call is repeated.
    await removeData(directory);
  }

  /** Undefined if the administrator has not described the driver, whose defaults apply then. */
  private async findDriver({ driver: name, isInline }: CsiVolume): Promise<DriverObject> {
    const found = await ignoring(this.client.get(resources.csiDrivers, { namespace: '', name }), 'NotFound');
    const supported = found?.spec.volumeLifecycleModes ?? ['Persistent'];
    const mode = isInline ? 'Ephemeral' : 'Persistent';
    if (supported.includes(mode)) return found;
    const text = `volume mode "${mode}" not supported by driver ${name}`;
    throw new Error(`${text} (only supports ${JSON.stringify(supported)})`);
  }

  /** What the driver's controller said when it attached the volume to the node. @throws `VolumePending` until it is attached */
  private async attachmentOf(
    volume: CsiVolume,
    driver: DriverObject,
    isMounted: boolean,
  ): Promise<{ readonly name: string; readonly metadata: Record<string, string> } | undefined> {
    if (volume.isInline || driver?.spec.attachRequired === false) return undefined;
    const { client } = this;
    const { nodeName } = this.config;
    if (!isMounted) checkAttached(await client.get(resources.nodes, { namespace: '', name: nodeName }), volume);
    const name = attachmentName(volume, nodeName);
    const { status } = await client.get(resources.volumeAttachments, { namespace: '', name });
    return { name, metadata: { ...status?.attachmentMetadata } };
  }

  private async secretsOf(reference: CsiVolume['stageSecret']): Promise<Record<string, string>> {
    if (reference === undefined) return {};
    const { namespace = '', name = '' } = reference;
    const secret = await this.objects.secret(namespace, name);
    if (secret === undefined)
      throw new Error(`fetching secret ${namespace}/${name} failed: secrets "${name}" not found`);
    const decoded = Object.entries(secret.data ?? {}).map(([key, value]) => [
      key,
      Buffer.from(value, 'base64').toString(),
    ]);
    return Object.fromEntries(decoded) as Record<string, string>;
  }

  private async tokensFor(
    context: VolumeContext,
    driver: DriverObject,
  ): Promise<Partial<Record<'secrets' | 'attributes', Record<string, string>>>> {
    const tokens = driver === undefined ? undefined : await this.tokens(context, driver);
    if (tokens === undefined) return {};
    return {
      [driver?.spec.serviceAccountTokenInSecrets === true ? 'secrets' : 'attributes']: { [tokensAttribute]: tokens },
    };
  }

  /** The tokens of the pod's service account that a driver asks for (KEP-2047), as JSON by audience. Undefined if it asks for none. */
  private async tokens(context: VolumeContext, { spec }: DeepReadonly<CSIDriver>): Promise<string | undefined> {
    const requests = spec.tokenRequests ?? [];
    if (requests.length === 0) return undefined;
    const { client } = this;
    const tokens = requests.map(async (request) => [
      request.audience,
      await requestToken(context, { client }, request),
    ]);
    return JSON.stringify(Object.fromEntries(await Promise.all(tokens)));
  }

  /** Tells the controller that attaches volumes which ones the node uses. @param except the directory of a volume that is released */
  private reportUse(except?: string): Promise<DeepReadonly<Node>> {
    return this.reports.run(async () => {
      const used = await volumesOfNode(this.podsDirectory, except);
      const names = used
        .filter(({ attachmentID }) => attachmentID !== undefined)
        .map(({ driverName: driver, volumeHandle }) => uniqueVolumeName({ driver, volumeHandle }));
      const status = { volumesInUse: [...new Set(names)].sort() };
      const key = { namespace: '', name: this.config.nodeName };
      return this.client.patch(resources.nodes, key, 'strategic', { status }, { subresource: 'status' });
    });
  }

  private get podsDirectory(): string {
    return path.join(this.config.directory, 'pods');
  }

  private stagingDirectory({ driver, volumeHandle }: Pick<CsiVolume, 'driver' | 'volumeHandle'>): string {
    return path.join(this.config.directory, 'plugins/kubernetes.io/csi', driver, sha256(volumeHandle), 'globalmount');
  }

  private inTurn<T>(volume: Pick<CsiVolume, 'driver' | 'volumeHandle'>, work: () => Promise<T>): Promise<T> {
    return this.mutex.run(uniqueVolumeName(volume), work);
  }
}

/** The controller lists the volumes that a node may mount: see announceVolume of the volume-controller. */
function checkAttached({ status }: DeepReadonly<Node>, volume: CsiVolume): void {
  if (status?.volumesAttached?.some(({ name }) => name === uniqueVolumeName(volume)) === true) return;
  throw new VolumePending(`volume ${volume.name} is not attached to the node yet`);
}

/** Notes in `data` if the driver refuses to mount a volume. */
async function refusable(call: Promise<unknown>, directory: string, data: VolumeData): Promise<void> {
  try {
    await call;
  } catch (error) {
    const { isRefusal } = await import('#protocols/csi');
    if (isRefusal(error)) await writeData(directory, { ...data, isRefused: true });
    throw error;
  }
}

async function capabilitiesOf(driver: SocketClient): Promise<(capability: number) => boolean> {
  const { nodeService } = await import('#protocols/csi');
  const { capabilities } = await driver.call(nodeService.nodeGetCapabilities, {});
  const types = new Set<number>(capabilities.map(({ type }) => type?.rpc.type ?? 0));
  return (capability) => types.has(capability);
}
