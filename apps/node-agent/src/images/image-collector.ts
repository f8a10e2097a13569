import { type GarbagePolicy, type ImageCollection } from '#images';
import { type Clock, errorMessage, type Timer } from '#machinery';
import { type ContainerRuntime } from '#runtime';
import { type Logger } from '#telemetry';

/** As the kubelet: `ImageGCPeriod`. */
const periodMs = 5 * 60_000;

export interface ImageCollectorOptions {
  readonly runtime: Pick<ContainerRuntime, 'collectImages'>;
  readonly policy: GarbagePolicy;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Records an event of the Node. */
  readonly event: (type: 'Warning', reason: string, message: string) => void;
}

/** Image garbage collection: every five minutes, the runtime removes unused images if their disk is too full. Failures are recorded with the kubelet's events. */
export class ImageCollector {
  private timer: Timer | undefined;
  private collecting: Promise<void> | undefined;
  private hasFailed = false;
  private isStopped = false;

  constructor(private readonly options: ImageCollectorOptions) {}

  /** Does nothing if the high threshold is 100 %. */
  start(): void {
    if (this.options.policy.highThresholdPercent >= 100) return;
    this.collecting = this.collect().finally(() => {
      if (!this.isStopped) this.timer = this.options.clock.setTimer(periodMs, () => this.start());
    });
  }

  /** Resolves when a running collection has ended. */
  async stop(): Promise<void> {
    this.isStopped = true;
    this.timer?.cancel();
    await this.collecting;
  }

  private async collect(): Promise<void> {
    const { runtime, policy, logger, event } = this.options;
    try {
      const collection = await runtime.collectImages(policy);
      if (collection !== undefined) this.checkResult(collection);
      this.hasFailed = false;
    } catch (error) {
      logger.error({ err: error }, 'image garbage collection failed');
      // Upstream records no event for the first failure, which may be temporary.
      if (this.hasFailed) event('Warning', 'ImageGCFailed', errorMessage(error));
      this.hasFailed = true;
    }
  }

  /** @throws Error with the kubelet's message if too little space was freed */
  private checkResult({ disk, wantedBytes, freedBytes, images }: ImageCollection): void {
    const { event, logger } = this.options;
    if (disk.capacityBytes === 0) {
      const message = 'invalid capacity 0 on image filesystem';
      event('Warning', 'InvalidDiskCapacity', message);
      throw new Error(message);
    }
    if (images.length > 0) logger.info({ images, freedBytes }, 'removed unused images');
    if (freedBytes >= wantedBytes) return;
    const used = 100 - Math.floor((disk.availableBytes * 100) / disk.capacityBytes);
    const message =
      `Insufficient free disk space on the node's image filesystem (${used}% of ${binarySize(disk.capacityBytes)} used). ` +
      `Failed to free sufficient space by deleting unused images (freed ${freedBytes} bytes). ` +
      'Investigate disk usage, as it could be used by active images, logs, volumes, or other data.';
    event('Warning', 'FreeDiskSpaceFailed', message);
    throw new Error(message);
  }
}

function binarySize(bytes: number): string {
  const units = ['bytes', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, bytes)) / 10));
  return power === 0 ? `${bytes} bytes` : `${(bytes / 2 ** (10 * power)).toFixed(1)} ${units[power]}`;
}
