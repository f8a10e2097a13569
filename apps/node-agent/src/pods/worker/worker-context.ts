import { type Service } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder } from '#controller';
import { type Clock, type DeepReadonly } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { type Allocatable } from '../../containers/downward';
import { type ObjectReader } from '../../node/object-reader';
import { type PodFilesystem } from '../../containers/pod-filesystem';
import { type ImageManager } from '../../images/image-manager';
import { type BackOff } from '../back-off';
import { type KubeletMetrics } from '../../metrics/kubelet-metrics';
import { type NodeProperties } from '../node-properties';
import { type PodObject } from '../pod-containers';
import { type Verdict } from '../pod-status';
import { type ProbeManager } from '../../probes/probe-manager';
import { type PodAddressPool } from '../../node/pod-addresses';
import { type StatusWriter } from './status-writer';

/** Dependencies that all pod workers of a node share. */
export interface WorkerContext {
  readonly client: ObjectClient;
  readonly runtime: ContainerRuntime;
  readonly clock: Clock;
  readonly random: () => number;
  readonly logger: Logger;
  readonly recorder: EventRecorder;
  readonly metrics: KubeletMetrics;
  readonly node: NodeProperties;
  /** False for simulated pods: nothing is sent to their addresses. */
  readonly reachesPods: boolean;
  readonly clusterDomain: string;
  readonly seccompRoot: string;
  readonly cgroupParent?: string;
  /** Absent if containers do not use the file system of this host. */
  readonly filesystem?: PodFilesystem;
  readonly images: ImageManager;
  readonly probes: ProbeManager;
  readonly addresses: PodAddressPool;
  readonly statuses: StatusWriter;
  readonly restarts: BackOff;
  /** Delays between rejections of pods with the same controller, by UID of the controller. */
  readonly rejections: BackOff;
  readonly objects: ObjectReader;
  services(namespace: string): readonly DeepReadonly<Service>[];
  allocatable(): Allocatable;
  memoryCapacity(): number;
  /**
   * Checks a new pod, or a running pod with other resources, against the node and its other pods. Undefined: the pod is
   * admitted.
   */
  admit(pod: PodObject): Verdict | undefined;
  /** To be called when a pod ended or needs less: checks again whether waiting pods fit. */
  resourcesReleased(): void;
  /** False while a pod that was deleted from the API is still stopping and uses one of these host ports. */
  areHostPortsFree(pod: PodObject): boolean;
  /** Reads the node's labels and taints from the API: the scheduler may have seen a change before this agent. */
  refreshNode(): Promise<void>;
  /** Waits until the service proxy sends no traffic to the pod, for a limited time. Never rejects. */
  drain(pod: PodObject): Promise<void>;
  /** Makes the host forget connections to the pod, which has the address `ip` of its own. Await it before the pod loses its network. Never rejects. */
  disconnect(pod: PodObject, ip: string): Promise<void>;
  /** Waits until the network policies of the pod, which gets this address, are in effect. Rejects if they cannot be applied. */
  isolate(pod: PodObject, ip: string): Promise<void>;
}
