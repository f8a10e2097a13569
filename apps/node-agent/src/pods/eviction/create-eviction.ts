import { type EventRecorder } from '#controller';
import { type Clock } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { type KubeletMetrics } from '../../metrics/kubelet-metrics';
import { type NodeMetrics } from '../../metrics/node-metrics';
import { type NodeReporter } from '../../node/node-reporter';
import { type PodObject, uidOf } from '../pod-containers';
import { type Verdict } from '../pod-status';
import { type VolumeManager } from '../../volumes/volume-manager';
import { type PodManager } from '../worker/pod-manager';
import { type NodePressure } from '../../node/node-pressure';
import { PressureEvictor } from './pressure-evictor';
import { ResourceMeter } from './resource-meter';
import { StorageEvictor } from './storage-evictor';
import { type EvictionPolicy } from '../../node/thresholds';

interface EvictionOptions {
  /** Absent: pods are only evicted for their own limits. */
  readonly policy: EvictionPolicy | undefined;
  readonly nodeDirectory: string;
  /** Younger images stay, so that none is removed between its pull and the start of its container. */
  readonly minimumImageAgeMs: number;
  readonly runtime: Pick<ContainerRuntime, 'podStats' | 'collectImages'>;
  readonly manager: Pick<PodManager, 'pods' | 'admittedPods' | 'worker' | 'discardEndedContainers'>;
  readonly volumes: Pick<VolumeManager, 'mountedFor'>;
  readonly reporter: Pick<NodeReporter, 'runtimeInfo' | 'refresh'>;
  readonly disks: Pick<NodeMetrics, 'fileSystems' | 'directories'>;
  readonly metrics: Pick<KubeletMetrics, 'podEvicted'>;
  readonly recorder: EventRecorder;
  readonly nodeEvent: (type: 'Warning', reason: string, message: string) => void;
  readonly clock: Clock;
  readonly logger: Logger;
}

export interface Eviction {
  readonly pressure: NodePressure;
  start(): void;
  stop(): Promise<void>;
}

/** Evicts pods that exceed their limits of local storage, and pods of a node that is short of a resource. */
export function createEviction(options: EvictionOptions): Eviction {
  const { runtime, manager, reporter, recorder, metrics, clock, logger, nodeDirectory } = options;
  const { fileSystems, directories } = options.disks;
  const mountedFor = (uid: string) => options.volumes.mountedFor(uid);
  const evict = async (pod: PodObject, verdict: Verdict, graceSeconds: number): Promise<void> => {
    recorder.event(pod, 'Warning', verdict.reason, verdict.message);
    await manager.worker(uidOf(pod))?.evict(verdict, graceSeconds);
  };
  const shared = { clock, logger, metrics };
  const forLimits = new StorageEvictor({
    ...shared,
    runtime,
    pods: () => manager.pods(),
    mountedFor,
    fileSystems,
    directories,
    end: evict,
  });
  const imageDirectory = (): string | undefined => reporter.runtimeInfo?.imageDirectory;
  const allUnusedImages = { highThresholdPercent: 0, lowThresholdPercent: 0, minimumAgeMs: options.minimumImageAgeMs };
  const forPressure = new PressureEvictor({
    ...shared,
    policy: options.policy ?? { thresholds: [], maxPodGraceSeconds: 0, transitionMs: 0 },
    meter: new ResourceMeter({ runtime, fileSystems, nodeDirectory, imageDirectory, mountedFor }),
    pods: () => manager.admittedPods(),
    diskReclaimers: [() => manager.discardEndedContainers(), () => runtime.collectImages(allUnusedImages)],
    evict,
    event: options.nodeEvent,
    onConditionsChanged: () => reporter.refresh(),
  });
  return {
    pressure: forPressure.pressure,
    start: () => [forLimits, forPressure].forEach((evictor) => evictor.start()),
    stop: async () => void (await Promise.all([forLimits.stop(), forPressure.stop()])),
  };
}
