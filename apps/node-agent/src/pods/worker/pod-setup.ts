import { errorMessage } from '#machinery';
import { hasPodLevelResources } from '#pods';
import { sandboxConfigOf } from '../../containers/container-config';
import { hostnameOf } from '../../containers/hostname';
import { podCgroupResources } from '../../containers/resources';
import { networkNotReady } from '../../node/node-status';
import { type PodObject, uidOf } from '../pod-containers';
import { addressesOf } from '../pod-status';
import { activeSandbox, type PodView } from '../pod-view';
import { type MountedVolume, VolumeError, VolumePending } from '../../volumes/volume';
import { warnIfLimitsAreNotShared } from './pod-cgroup';
import { resolveRuntimeHandler } from './runtime-handler';
import { checkAppArmor, ignoredFields } from './unsupported-fields';
import { type WorkerContext } from './worker-context';

/** The pod of a worker. Updates may arrive at any time. */
export interface LivePod {
  /** As it is in the API. */
  readonly current: PodObject;
  /** With its allocated resources, which differ from those of `current` while a resize is pending. */
  readonly allocated: PodObject;
  readonly ip: string | undefined;
}

/** Creates the sandbox of one pod, and sets up its files and volumes. */
export class PodSetup {
  isWaitingForPorts = false;
  isWaitingForVolumes = false;
  /** See `PodView`. */
  isMissingVolumes = false;

  constructor(
    private readonly context: WorkerContext,
    private readonly pod: LivePod,
  ) {}

  /** @returns false if the pod has to wait */
  async createSandbox(attempt: number): Promise<boolean> {
    const { addresses, runtime, recorder, filesystem, clusterDomain, cgroupParent, node } = this.context;
    const isHostNetwork = this.pod.current.spec?.hostNetwork === true;
    if (!isHostNetwork && !addresses.isReady) {
      // All workers are woken when the node gets its podCIDR.
      recorder.event(this.pod.current, 'Warning', 'NetworkNotReady', `network is not ready: ${networkNotReady}`);
      return false;
    }
    // The manager wakes this worker when a deleted pod has released its ports.
    this.isWaitingForPorts = !this.context.areHostPortsFree(this.pod.current);
    if (this.isWaitingForPorts) return false;
    if (attempt > 0) {
      recorder.event(
        this.pod.current,
        'Normal',
        'SandboxChanged',
        'Pod sandbox changed, it will be killed and re-created.',
      );
    }
    const { hostname } = hostnameOf(this.pod.current, clusterDomain);
    try {
      const runtimeHandler = await resolveRuntimeHandler(this.context, this.pod.current);
      if (filesystem !== undefined) await this.checkSupport();
      const ip = isHostNetwork ? undefined : addresses.allocate(uidOf(this.pod.current));
      if (!isHostNetwork && ip === undefined) throw new Error('no addresses left in the podCIDR of the node');
      const warnings =
        (await filesystem?.writePodFiles(this.pod.current, ip === undefined ? [] : addressesOf(node, ip))) ?? [];
      for (const warning of warnings) recorder.event(this.pod.current, 'Warning', 'DNSConfigForming', warning);
      if (ip !== undefined) await this.context.isolate(this.pod.current, ip);
      const ipv6 = ip === undefined ? undefined : addresses.ipv6Of(ip);
      const { allocated } = this.pod;
      if (hasPodLevelResources(allocated.spec?.resources)) {
        await runtime.podCgroups?.create(uidOf(allocated), podCgroupResources(allocated));
        await warnIfLimitsAreNotShared(this.context, allocated);
      }
      await runtime.runSandbox(
        sandboxConfigOf(allocated, { attempt, hostname, ip, ipv6, cgroupParent, runtimeHandler }),
      );
    } catch (error) {
      const message = errorMessage(error);
      recorder.event(this.pod.current, 'Warning', 'FailedCreatePodSandBox', `Failed to create pod sandbox: ${message}`);
      throw error;
    }
    return true;
  }

  async setUpVolumes(view: PodView): Promise<ReadonlyMap<string, MountedVolume>> {
    const { filesystem, node, recorder } = this.context;
    if (filesystem === undefined) return new Map();
    // From the beginning, so that no change is missed while the volumes are checked.
    this.isWaitingForVolumes = true;
    this.isMissingVolumes = true;
    try {
      const ip = activeSandbox(view)?.ip;
      await filesystem.writePodFiles(this.pod.current, ip === undefined ? [] : addressesOf(node, ip));
      const volumes = await filesystem.setUpVolumes(this.pod.allocated, { ...node, podIp: this.pod.ip });
      this.isWaitingForVolumes = false;
      this.isMissingVolumes = false;
      return volumes;
    } catch (error) {
      this.isWaitingForVolumes = error instanceof VolumePending;
      if (error instanceof VolumeError) {
        recorder.event(
          this.pod.current,
          'Warning',
          'FailedMount',
          `MountVolume.${error.operation} failed for volume "${error.volume}" : ${error.message}`,
        );
      }
      throw error;
    }
  }

  /** Rejects if the node cannot confine the pod as it asks, and warns about fields that it ignores. */
  private async checkSupport(): Promise<void> {
    const { node, runtime, recorder } = this.context;
    const pod = this.pod.current;
    const info = node.runtimeInfo?.() ?? (await runtime.info());
    checkAppArmor(pod, info);
    for (const warning of ignoredFields(pod, info)) recorder.event(pod, 'Warning', 'UnsupportedField', warning);
  }
}
