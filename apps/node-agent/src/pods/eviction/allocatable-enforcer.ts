import { Inject, Injectable, type OnModuleDestroy, type OnModuleInit } from '@nestjs/common';
import { type Clock, errorMessage, type Timer } from '#machinery';
import { type AllocatableCgroup, type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../../config';
import { processCounts } from '../../metrics/machine-details';
import { LocalNode } from '../../node/local-node';
import { type Reservation } from '../../node/reserved';
import { resolveAmount } from '../../node/thresholds';
import { CLOCK, CONFIG, LOGGER, RUNTIME } from '../../tokens';

const MiB = 2 ** 20;
const retryMs = 60_000;
/** Running pods must be at least this far from an eviction under a new memory limit. */
const headroomBytes = 100 * MiB;

/** Limits the cgroup of all pods to the machine's capacity less the reserved resources, as the kubelet limits `kubepods`. */
@Injectable()
export class AllocatableEnforcer implements OnModuleInit, OnModuleDestroy {
  private timer: Timer | undefined;
  private running: Promise<void> | undefined;

  constructor(
    @Inject(CONFIG) private readonly config: NodeConfig,
    @Inject(RUNTIME) private readonly runtime: Pick<ContainerRuntime, 'allocatableCgroup'>,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly node: LocalNode,
  ) {}

  onModuleInit(): Promise<void> {
    return this.enforce();
  }

  async onModuleDestroy(): Promise<void> {
    await this.running;
    this.timer?.cancel();
  }

  /** Never rejects. After a failure it tries again every minute. */
  private async enforce(): Promise<void> {
    const [{ reserved }, { allocatableCgroup }] = [this.config, this.runtime];
    if (reserved === undefined || allocatableCgroup === undefined) return;
    try {
      await this.limit(allocatableCgroup, reserved);
      this.node.event('Normal', 'NodeAllocatableEnforced', 'Updated Node Allocatable limit across pods');
    } catch (error) {
      const message = `Failed to update Node Allocatable Limits: ${errorMessage(error)}`;
      this.logger.warn(message);
      this.node.event('Warning', 'FailedNodeAllocatableEnforcement', message);
      this.timer = this.clock.setTimer(retryMs, () => void (this.running = this.enforce()));
    }
  }

  private async limit(cgroup: AllocatableCgroup, reserved: Reservation): Promise<void> {
    const { host } = this.node;
    const shares = (cores: number): number => Math.min(262_144, Math.max(2, Math.floor(cores * 1024)));
    if (!reserved.isEnforced)
      return cgroup.limit({ cpuShares: shares(host.cpus), pids: Infinity, memoryBytes: Infinity });
    const { maxProcesses } = await processCounts();
    const pids = Math.floor(maxProcesses - reserved.pid);
    if (pids <= 0) throw new Error(`${reserved.pid} process IDs are reserved, but the machine has ${maxProcesses}`);
    const others = { cpuShares: shares(host.cpus - reserved.cpu), pids };
    const memoryBytes = Math.floor(host.memoryBytes - reserved.memory);
    const { usedBytes = 0, limitBytes = Infinity } = (await cgroup.memory()) ?? {};
    // A limit below the usage would kill running pods, and a limit just above it would evict them.
    const fits = limitBytes <= memoryBytes || usedBytes + this.evictionMargin() <= memoryBytes;
    if (fits) return cgroup.limit({ ...others, memoryBytes });
    await cgroup.limit(others);
    const [used, limit] = [usedBytes, memoryBytes].map((bytes) => `${Math.round(bytes / MiB)}Mi`);
    throw new Error(`pods use ${used} of memory, too much for a limit of ${limit}; move pods, or lower KUBE_RESERVED`);
  }

  private evictionMargin(): number {
    const thresholds = this.config.eviction?.thresholds.filter(({ signal }) => signal === 'memory.available') ?? [];
    const amounts = thresholds.map(({ amount }) => resolveAmount(amount, this.node.host.memoryBytes));
    return Math.max(0, ...amounts) + headroomBytes;
  }
}
