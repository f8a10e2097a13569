import { tooManyRequests, Semaphore } from '#machinery';

/** Bytes of large bodies that are being received, or wait to be processed. */
const maximumHeldBytes = 256 * 1024 * 1024;
/** A body that has been decoded can take 100 times its size. */
const maximumProcessed = 6;

/** The share of one request in the memory for large bodies. */
export interface BodyClaim {
  /** Accounts for bytes that have been received. @throws TooManyRequests */
  grow(bytes: number): void;
  /** Resolves when the body may be decoded. */
  admit(): Promise<void>;
  /** Call it when the request has been handled. Idempotent. */
  release(): void;
}

/** Bounds the memory that the large bodies of all requests take together. */
export class LargeBodies {
  private heldBytes = 0;
  private readonly processed = new Semaphore(maximumProcessed);

  constructor(private readonly limitBytes = maximumHeldBytes) {}

  claim(): BodyClaim {
    let own = 0;
    let markReleased = (): void => undefined;
    const released = new Promise<void>((resolve) => (markReleased = resolve));
    return {
      grow: (bytes) => {
        if (this.heldBytes + bytes > this.limitBytes) {
          throw tooManyRequests(
            `too many large requests at once: limit is ${this.limitBytes} bytes for all of them`,
            1,
          );
        }
        this.heldBytes += bytes;
        own += bytes;
      },
      admit: () =>
        new Promise((resolve) => {
          void this.processed.run(() => {
            resolve();
            return released;
          });
        }),
      release: () => {
        this.heldBytes -= own;
        own = 0;
        markReleased();
      },
    };
  }
}
