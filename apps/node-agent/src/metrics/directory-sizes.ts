import { Inject, Injectable } from '@nestjs/common';
import { type Clock, Semaphore } from '#machinery';
import { type DirectorySize, measureDirectory } from '#host';
import { CLOCK } from '../tokens';

/** As the kubelet, which measures volumes once a minute. */
const lifetimeMs = 60_000;

interface Measurement {
  readonly size: Promise<DirectorySize | undefined>;
  /** Infinity until the measurement has ended, so that a slow one is not started twice. */
  expiresAt: number;
}

/** Measures one directory at a time, and each at most once a minute. */
@Injectable()
export class DirectorySizes {
  private readonly semaphore = new Semaphore(1);
  private readonly known = new Map<string, Measurement>();

  constructor(@Inject(CLOCK) private readonly clock: Clock) {}

  /** Undefined if the directory cannot be read. */
  sizeOf(directory: string): Promise<DirectorySize | undefined> {
    const now = this.clock.monotonic();
    for (const [name, { expiresAt }] of this.known) if (now >= expiresAt) this.known.delete(name);
    const measurement: Measurement = this.known.get(directory) ?? {
      size: this.semaphore
        .run(() => measureDirectory(directory))
        .finally(() => (measurement.expiresAt = this.clock.monotonic() + lifetimeMs)),
      expiresAt: Infinity,
    };
    this.known.set(directory, measurement);
    return measurement.size;
  }
}
