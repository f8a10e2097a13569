import { Inject, Injectable, type OnModuleInit } from '@nestjs/common';
import { type Node, resources } from '#api';
import { type ObjectClient } from '#client';
import { type EventRecorder, type Informer, type InformerFactory, ownNodeInformer } from '#controller';
import { type DeepReadonly, parseQuantity, wholeValue } from '#machinery';
import { type ContainerRuntime, type RuntimeInfo } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { type Allocatable, type PodAddresses } from '../pod-model/downward';
import { type NodeProperties } from '../pod-model/pod-view';
import { CLIENT, CONFIG, HOST, INFORMERS, LOGGER, RECORDER, RUNTIME } from '../tokens';
import { type HostInfo } from './node-info';
import { nodeAllocatable, nodeCapacity } from './node-status';
import { PodAddressPool } from './pod-addresses';

/** What the agent knows about its own node. */
@Injectable()
export class LocalNode implements NodeProperties, OnModuleInit {
  readonly name: string;
  readonly hostIp: string;
  readonly capacity: Allocatable;
  readonly allocatable: Allocatable;
  /** In bytes. */
  readonly memoryCapacity: number;
  /** If the runtime is unavailable at the start, `docker` is assumed until the agent restarts. */
  runtimeName = 'docker';
  /** `NodeReporter` updates it with each heartbeat. */
  runtimeInfo: RuntimeInfo | undefined;
  /** Serves logs and exec; 0 if there is no server. `NodeServer` sets it when it listens. */
  port: number;
  /** The machine is about to shut down: the node is not ready and admits no pods. */
  isShuttingDown = false;
  /** Why the node must not use its podCIDRs. It is not ready then. */
  podCidrConflict: string | undefined;
  private readonly nodes: Informer<Node>;
  private readonly peers: Informer<Node>;
  private fetched: DeepReadonly<Node> | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(HOST) readonly host: HostInfo,
    @Inject(CLIENT) private readonly client: ObjectClient,
    @Inject(INFORMERS) informers: InformerFactory,
    @Inject(RUNTIME) private readonly runtime: ContainerRuntime,
    @Inject(LOGGER) private readonly logger: Logger,
    @Inject(RECORDER) private readonly recorder: EventRecorder,
    private readonly addresses: PodAddressPool,
  ) {
    this.name = config.nodeName;
    this.hostIp = config.nodeIp;
    this.port = config.announcedPort ?? 0;
    this.capacity = nodeCapacity(config, host);
    this.allocatable = nodeAllocatable(config, this.capacity);
    this.memoryCapacity = Number(wholeValue(parseQuantity(this.capacity.memory ?? '0')));
    this.nodes = ownNodeInformer(informers, this.name);
    this.peers = informers.informer(resources.nodes);
  }

  async onModuleInit(): Promise<void> {
    try {
      this.runtimeName = (await this.runtime.info()).name;
    } catch (error) {
      this.logger.warn({ err: error }, 'the container runtime is unavailable');
    }
  }

  /** The newest known version of the Node. Undefined until it is registered. */
  get object(): DeepReadonly<Node> | undefined {
    return this.newest(this.fetched);
  }

  /** The cached Node if it is newer than `other`. Resource versions are store revisions, so they can be compared as numbers. */
  newest<Other extends DeepReadonly<Node> | undefined>(other: Other): DeepReadonly<Node> | Other {
    const revision = (node?: DeepReadonly<Node>): number => Number(node?.metadata?.resourceVersion ?? -1);
    const cached = this.nodes.lister.get('', this.name);
    return cached !== undefined && revision(cached) > revision(other) ? cached : other;
  }

  /** Reads the Node from the API: the scheduler may have seen a change of labels or taints before this agent. */
  async fetch(): Promise<void> {
    this.fetched = await this.client.get(resources.nodes, { namespace: '', name: this.name });
  }

  /** Calls `listener` with each version of the Node. @returns a function that removes the listener */
  watch(listener: (node: DeepReadonly<Node>) => void, onDelete?: () => void): () => void {
    this.nodes.addIndex('name', ({ metadata }) => [metadata?.name ?? '']);
    const stop = this.nodes.addHandler(
      { onAdd: listener, onUpdate: listener, onDelete },
      { index: 'name', value: this.name },
    );
    if (this.peers === this.nodes) return stop;
    // The check of the podCIDRs needs both informers, and either may be ahead.
    const repeat = ({ metadata }: DeepReadonly<Node>): void => {
      const own = this.nodes.lister.get('', this.name);
      if (own && (metadata?.name === this.name || this.podCidrConflict !== undefined)) listener(own);
    };
    const stopRepeating = this.peers.addHandler({ onAdd: repeat, onDelete: repeat });
    return () => {
      stop();
      stopRepeating();
    };
  }

  /** At least the fields of `toPeerNode`. Undefined until all nodes that are older than this one are known. */
  allNodes(): readonly DeepReadonly<Node>[] | undefined {
    return this.peers.lister.get('', this.name) && this.peers.lister.list();
  }

  readonly ipv6Of = (ip: string): string | undefined =>
    ip === this.hostIp ? this.config.nodeIpv6 : this.addresses.ipv6Of(ip);

  /** For the downward API. */
  podAddresses(podIp: string | undefined): PodAddresses {
    return { hostIp: this.hostIp, ipv6Of: this.ipv6Of, podIp };
  }

  event(type: 'Normal' | 'Warning', reason: string, message: string): void {
    const metadata = { name: this.name, uid: this.name };
    this.recorder.event({ apiVersion: 'v1', kind: 'Node', metadata }, type, reason, message);
  }
}
