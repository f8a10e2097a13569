import {
  Inject,
  Injectable,
  type OnApplicationBootstrap,
  type OnModuleDestroy,
  type OnModuleInit,
} from '@nestjs/common';
import { errorMessage } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type RunningComponent } from '#telemetry';
import { ImageCollector } from './images/image-collector';
import { PodLogs } from './logs/pod-logs';
import { LogShipper } from './logs/shipping/log-shipper';
import { NodeMetrics } from './metrics/node-metrics';
import { UsageReporter } from './metrics/usage-reporter';
import { BusHeartbeats } from './node/bus-heartbeats';
import { LocalNode } from './node/local-node';
import { NodeReporter } from './node/node-reporter';
import { AllocatableEnforcer } from './pods/eviction/allocatable-enforcer';
import { PressureEvictor } from './pods/eviction/pressure-evictor';
import { StorageEvictor } from './pods/eviction/storage-evictor';
import { NodeWatcher } from './pods/node-watcher';
import { type ShutdownPeriods } from './pods/worker/node-shutdown';
import { type PodControl, PodManager } from './pods/worker/pod-manager';
import { StatusWriter } from './pods/worker/status-writer';
import { ProbeManager } from './probes/probe-manager';
import { NodeServer } from './server/server';
import { RUNTIME } from './tokens';
import { CsiDrivers } from './volumes/csi/drivers';
import { DeletedVolumes } from './volumes/deleted-volumes';
import { LocalVolumeSnapshots } from './volumes/snapshots/local-snapshots';

export interface RunningNodeAgent extends RunningComponent {
  /** Port that serves logs and exec; 0 if there is no server. */
  readonly port: number;
  readonly pods: PodControl;
  /** Ends all pods and admits no others, because the machine is about to shut down. To be called before `stop`. */
  shutDown(periods: ShutdownPeriods): Promise<void>;
}

/** `onModuleDestroy` is also called after a failed start, whether or not the provider's other hooks were. */
type LifecycleHooks = Partial<OnModuleInit & OnApplicationBootstrap & OnModuleDestroy>;

/** Starts and stops the providers of one node. Nest calls lifecycle hooks only on providers that the whole application shares. */
@Injectable()
export class NodeAgent {
  /** In the order of the start. The stop goes backwards, and stops the providers of one stage at the same time. */
  private readonly stages: readonly (readonly LifecycleHooks[])[];
  private stopped: Promise<void> | undefined;

  constructor(
    @Inject(RUNTIME) runtime: ContainerRuntime,
    private readonly node: LocalNode,
    private readonly reporter: NodeReporter,
    private readonly manager: PodManager,
    heartbeats: BusHeartbeats,
    statuses: StatusWriter,
    probes: ProbeManager,
    metrics: NodeMetrics,
    images: ImageCollector,
    usage: UsageReporter,
    logs: PodLogs,
    shipper: LogShipper,
    drivers: CsiDrivers,
    storageEvictor: StorageEvictor,
    pressureEvictor: PressureEvictor,
    allocatable: AllocatableEnforcer,
    server: NodeServer,
    watcher: NodeWatcher,
    deletedVolumes: DeletedVolumes,
    snapshots: LocalVolumeSnapshots,
  ) {
    this.stages = [
      [{ onModuleDestroy: () => runtime.close() }],
      [node, statuses, probes, metrics, allocatable],
      [reporter, heartbeats],
      [images, usage, logs, shipper],
      // A pod worker may wait for a CSI driver, and an evictor for a pod worker.
      [drivers, storageEvictor, pressureEvictor, manager],
      [server, watcher, deletedVolumes, snapshots],
    ];
  }

  async start(): Promise<RunningNodeAgent> {
    const providers = this.stages.flat();
    for (const provider of providers) await provider.onModuleInit?.();
    for (const provider of providers) await provider.onApplicationBootstrap?.();
    const shutDown = (periods: ShutdownPeriods): Promise<void> => {
      this.reporter.announceShutdown();
      return this.manager.endPods(periods);
    };
    const { name, port } = this.node;
    return { name: `node-agent ${name}`, port, pods: this.manager, shutDown, stop: () => this.stop() };
  }

  /** Pods keep running. If a hook fails, the others still run, and the result rejects. */
  stop(): Promise<void> {
    return (this.stopped ??= this.destroy());
  }

  private async destroy(): Promise<void> {
    const errors: unknown[] = [];
    for (const stage of this.stages.toReversed()) {
      const results = await Promise.allSettled(
        stage.map(async (provider) => {
          await provider.onModuleDestroy?.();
        }),
      );
      for (const result of results) if (result.status === 'rejected') errors.push(result.reason);
    }
    if (errors.length > 0) throw new AggregateError(errors, errors.map(errorMessage).join('; '));
  }
}
