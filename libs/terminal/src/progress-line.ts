import { type Clock, terminalText } from '#machinery';

/** Work that completes within this time shows no progress. */
const quietMs = 2_000;
const terminalIntervalMs = 100;
const logIntervalMs = 5_000;

/** Shows progress: on a terminal in one line that is rewritten, elsewhere as a new line every few seconds. */
export class ProgressLine {
  private readonly startedAt: number;
  private shownAt = -Infinity;
  private isShown = false;

  constructor(
    private readonly clock: Clock,
    private readonly output: { readonly isTTY?: boolean; readonly columns?: number; write(text: string): unknown },
  ) {
    this.startedAt = clock.monotonic();
  }

  show(text: () => string): void {
    const now = this.clock.monotonic();
    const isTerminal = this.output.isTTY === true;
    const interval = isTerminal ? terminalIntervalMs : logIntervalMs;
    if (now - this.startedAt < quietMs || now - this.shownAt < interval) return;
    this.shownAt = now;
    this.isShown = true;
    const line = terminalText(text());
    this.output.write(isTerminal ? `\r${line.slice(0, (this.output.columns ?? 80) - 1)}\x1b[K` : `${line}\n`);
  }

  /** Clears the line on a terminal, so that other output can follow. */
  end(): void {
    if (this.isShown && this.output.isTTY === true) this.output.write('\r\x1b[K');
  }
}
