import { Injectable } from '@nestjs/common';
import { delay, systemClock } from '#machinery';
import { LocalServer } from '../../machine/local-server';

/** Timers are too coarse for a pause after each chunk. */
const BURST_MS = 50;

/** One limit for everything that reads whole volumes on this server. */
@Injectable()
export class ReplicationBandwidth {
  private freeAt = 0;

  constructor(private readonly local: LocalServer) {}

  async *limit(chunks: AsyncIterable<Buffer>, signal: AbortSignal): AsyncGenerator<Buffer> {
    const bytesPerMs = (this.local.config.options.volumeRebuildRate * 2 ** 20) / 1000;
    for await (const chunk of chunks) {
      const now = systemClock.monotonic();
      this.freeAt = Math.max(this.freeAt, now) + chunk.length / bytesPerMs;
      if (this.freeAt - now > BURST_MS) await delay(systemClock, this.freeAt - now, signal);
      yield chunk;
    }
  }
}
