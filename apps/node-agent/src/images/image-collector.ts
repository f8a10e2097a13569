import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { type ImageCollection } from '#images';
import { type Clock, errorMessage, PeriodicTask } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';
import { type NodeConfig } from '../config';
import { LocalNode } from '../node/local-node';
import { CLOCK, CONFIG, LOGGER, RUNTIME } from '../tokens';

/** As the kubelet: `ImageGCPeriod`. */
const periodMs = 5 * 60_000;

/** Image garbage collection: at least every five minutes, the runtime applies the `GarbagePolicy`. Failures are recorded with the kubelet's events. */
@Injectable()
export class ImageCollector implements OnApplicationBootstrap, OnModuleDestroy {
  private readonly task: PeriodicTask;
  private hasFailed = false;

  constructor(
    @Inject(CONFIG) private readonly config: Pick<NodeConfig, 'imageGarbage'>,
    @Inject(RUNTIME) private readonly runtime: Pick<ContainerRuntime, 'collectImages'>,
    @Inject(CLOCK) clock: Clock,
    @Inject(LOGGER) private readonly logger: Logger,
    private readonly node: LocalNode,
  ) {
    const pauseMs = Math.max(1_000, Math.min(periodMs, config.imageGarbage.unusedUploadMs ?? periodMs));
    this.task = new PeriodicTask(clock, pauseMs, () => this.collect());
  }

  onApplicationBootstrap(): void {
    if (this.config.imageGarbage.highThresholdPercent < 100) this.task.startNow();
  }

  onModuleDestroy(): Promise<void> {
    return this.task.stop();
  }

  private async collect(): Promise<void> {
    try {
      const collection = await this.runtime.collectImages(this.config.imageGarbage);
      if (collection !== undefined) this.checkResult(collection);
      this.hasFailed = false;
    } catch (error) {
      this.logger.error({ err: error }, 'image garbage collection failed');
      // Upstream records no event for the first failure, which may be temporary.
      if (this.hasFailed) this.node.event('Warning', 'ImageGCFailed', errorMessage(error));
      this.hasFailed = true;
    }
  }

  /** @throws Error with the kubelet's message if too little space was freed */
  private checkResult({ disk, wantedBytes, freedBytes, images }: ImageCollection): void {
    if (disk.capacityBytes === 0) {
      const message = 'invalid capacity 0 on image filesystem';
      this.node.event('Warning', 'InvalidDiskCapacity', message);
      throw new Error(message);
    }
    if (images.length > 0) this.logger.info({ images, freedBytes }, 'removed unused images');
    if (freedBytes >= wantedBytes) return;
    const used = 100 - Math.floor((disk.availableBytes * 100) / disk.capacityBytes);
    const message =
      `Insufficient free disk space on the node's image filesystem (${used}% of ${binarySize(disk.capacityBytes)} used). ` +
      `Failed to free sufficient space by deleting unused images (freed ${freedBytes} bytes). ` +
      'Investigate disk usage, as it could be used by active images, logs, volumes, or other data.';
    this.node.event('Warning', 'FreeDiskSpaceFailed', message);
    throw new Error(message);
  }
}

function binarySize(bytes: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power === 0 ? `${bytes} bytes` : `${(bytes / 2 ** (10 * power)).toFixed(1)} ${units[power]}`;
}
