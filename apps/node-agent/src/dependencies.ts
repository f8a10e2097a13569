import { type Bus } from '#bus';
import { type ReplicaState } from '#bus/usage';
import { type ObjectClient } from '#client';
import { type ControllerDependencies, type InformerFactory } from '#controller';
import { type ImageLogins } from '#images';
import { type ContainerRuntime } from '#runtime';
import { type PodObject } from './pod-model/pod-containers';

/** What the process provides to a node agent. */
export interface NodeAgentDependencies
  extends NetworkHooks, Pick<ControllerDependencies, 'clock' | 'random' | 'logger' | 'metrics' | 'recorder'> {
  /** Authenticated as the node, `system:node:<name>`. */
  readonly client: ObjectClient;
  /** May be shared by all agents of a process: pods are watched with a field selector for this node. */
  readonly informers: InformerFactory;
  /** Used by this agent only, which closes it when it stops. Containers keep running. */
  readonly runtime: ContainerRuntime;
  /** Tried after the pull secrets of a pod. Default: none. */
  readonly imageLogins?: ImageLogins;
  /** Receives the usage reports of the node, and the logs of its containers if there is a log service. */
  readonly bus: Pick<Bus, 'publish' | 'subscribe' | 'request'>;
  /** What the agent tells a gateway about its process. Default: only the time. */
  readonly readState?: () => ReplicaState;
}

/** How the service proxy and the network policies of the host learn about the pods of a node. */
export interface NetworkHooks {
  /** What does not work on the host, for the node's condition. */
  listHostFaults?(): readonly string[];
  /** Rejects if the pod asks for a port that the machine itself uses. The agent then tries again. */
  checkHostPorts?(pod: PodObject): Promise<void>;
  /**
   * Called before the first container of a pod gets its stop signal. Resolves when the service proxy no longer sends
   * traffic to the pod. The agent waits at most 10 s, and logs and ignores a rejection.
   */
  beforeSigterm?(pod: PodObject): Promise<void>;
  /** Called before the network of a pod is removed, after its containers have ended. The agent waits for it, and logs and ignores a rejection. */
  beforeNetworkRemoval?(pod: PodObject, ip: string): Promise<void>;
  /** Called before a pod gets its network, with its address. Resolves when its network policies are in effect. If it rejects, the agent tries again. */
  beforeSandbox?(pod: PodObject, ip: string, ipv6?: string): Promise<void>;
}
