import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { type Node } from '#api';
import { type DeepReadonly } from '#machinery';
import { type NodeConfig } from '../config';
import { LocalNode } from '../node/local-node';
import { NodePods } from '../node/node-pods';
import { NodeReporter } from '../node/node-reporter';
import { isUsablePodCidr, PodAddressPool } from '../node/pod-addresses';
import { findPodCidrConflict } from '../node/pod-cidrs';
import { CONFIG } from '../tokens';
import { CsiDrivers } from '../volumes/csi/drivers';
import { DeletedVolumes } from '../volumes/deleted-volumes';
import { LocalVolumeSnapshots } from '../volumes/snapshots/local-snapshots';

/** Reacts to what others write to the Node: its podCIDR, attached volumes, and requests about local volumes. */
@Injectable()
export class NodeWatcher implements OnModuleInit, OnModuleDestroy {
  private attached = '[]';
  /** The UID and the podCIDRs of the Node that the address pool was configured from. */
  private assignment = '';
  private unsubscribe: (() => void) | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    private readonly node: LocalNode,
    private readonly reporter: NodeReporter,
    private readonly addresses: PodAddressPool,
    private readonly pods: NodePods,
    private readonly deletedVolumes: DeletedVolumes,
    private readonly snapshots: LocalVolumeSnapshots,
    private readonly drivers: CsiDrivers,
  ) {}

  onModuleInit(): void {
    this.unsubscribe = this.node.watch(
      (node) => this.follow(node),
      () => this.addresses.suspend('unassigned'),
    );
  }

  onModuleDestroy(): void {
    this.unsubscribe?.();
  }

  private follow(node: DeepReadonly<Node>): void {
    const { status } = node;
    this.deletedVolumes.follow(node);
    this.snapshots.follow(node);
    this.drivers.follow(node);
    const attached = JSON.stringify(status?.volumesAttached ?? []);
    if (attached !== this.attached) this.pods.wakeWaiting();
    this.attached = attached;
    // Another client has overwritten the port, which logs and exec need.
    if (this.node.port !== 0 && !status?.daemonEndpoints?.kubeletEndpoint?.Port) this.reporter.refresh();
    this.followPodCidrs(node);
  }

  /** A Node that is deleted and registered again may get other ranges. */
  private followPodCidrs(node: DeepReadonly<Node>): void {
    const { podCIDR, podCIDRs } = node.spec ?? {};
    // Until the node has a podCIDR it is not ready, and its pods wait.
    if (!isUsablePodCidr(podCIDR)) return this.addresses.suspend('unassigned');
    const assignment = JSON.stringify([node.metadata?.uid, podCIDR, podCIDRs]);
    if (this.addresses.isReady && assignment === this.assignment) return;
    const nodes = this.node.allNodes();
    if (nodes === undefined) return this.addresses.suspend('unassigned');
    this.assignment = assignment;
    this.node.podCidrConflict = findPodCidrConflict(node, nodes);
    if (this.node.podCidrConflict !== undefined) this.addresses.suspend('conflict');
    else this.addresses.configure(podCIDR, this.config.hasIpv6 === true ? podCIDRs?.[1] : undefined);
    for (const pod of this.pods.all()) pod.wake();
    this.reporter.refresh();
  }
}
