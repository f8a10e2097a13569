import { etcdserverpb } from '#protocols/etcd';

/** Watches pause when this much is unsent… */
const HIGH_WATER_BYTES = 1024 * 1024;
/** …and resume when this little is left. */
const LOW_WATER_BYTES = 256 * 1024;

/**
 * Tracks the responses that flow control has not let through yet. While `isFull`, watches stop reading events, because the
 * store's history keeps them anyway.
 */
export class Outbox {
  private bytes = 0;
  private full = false;

  constructor(
    private readonly write: (message: Buffer, taken: () => void) => void,
    private readonly onRoom: () => void,
  ) {}

  get isFull(): boolean {
    return this.full;
  }

  send(response: etcdserverpb.WatchResponse): void {
    const encoded = etcdserverpb.WatchResponse.encode(response).finish();
    this.bytes += encoded.length;
    if (this.bytes > HIGH_WATER_BYTES) this.full = true;
    this.write(Buffer.from(encoded.buffer, encoded.byteOffset, encoded.byteLength), () => {
      this.bytes -= encoded.length;
      if (!this.full || this.bytes > LOW_WATER_BYTES) return;
      this.full = false;
      this.onRoom();
    });
  }
}
