/** Bytes that may be buffered for the slower side before the faster side is paused. */
const backlogBytes = 1024 * 1024;

export interface Source {
  pause(): void;
  resume(): void;
}

/** Pauses a source while too much of its data is buffered. */
export class Throttle {
  private pending = 0;
  private isHeld = false;

  constructor(private readonly source: Source) {}

  /** Registers buffered bytes. Call the returned function once when they have been sent. */
  passing(bytes: number): () => void {
    this.pending += bytes;
    if (!this.isHeld && this.pending > backlogBytes) {
      this.isHeld = true;
      this.source.pause();
    }
    return () => {
      this.pending -= bytes;
      if (!this.isHeld || this.pending > backlogBytes / 2) return;
      this.isHeld = false;
      this.source.resume();
    };
  }
}
