import { type ReceivedBatch } from './log-writer';

interface Waiting {
  readonly batches: readonly ReceivedBatch[];
  readonly resolve: (positions: readonly number[]) => void;
  readonly reject: (error: unknown) => void;
}

/** Lines of about this size are stored in one transaction. */
const transactionBytes = 8 * 2 ** 20;

/** Stores the requests that arrive while a transaction runs in the next one. */
export class WriteQueue {
  private readonly waiting: Waiting[] = [];
  private running: Promise<void> | undefined;

  constructor(private readonly write: (batches: readonly ReceivedBatch[]) => Promise<readonly number[]>) {}

  /** @returns the response for each batch */
  add(batches: readonly ReceivedBatch[]): Promise<readonly number[]> {
    return new Promise((resolve, reject) => {
      this.waiting.push({ batches, resolve, reject });
      this.running ??= this.run();
    });
  }

  /** Resolves when nothing waits. */
  async idle(): Promise<void> {
    await this.running;
  }

  private async run(): Promise<void> {
    while (this.waiting.length > 0) await this.store(this.take());
    // Must be synchronous with the check above: a request that is added in between would stay in the queue until the next one arrives.
    this.running = undefined;
  }

  private async store(taken: readonly Waiting[]): Promise<void> {
    try {
      const positions = await this.write(taken.flatMap(({ batches }) => batches));
      let start = 0;
      for (const { batches, resolve } of taken) resolve(positions.slice(start, (start += batches.length)));
    } catch (error) {
      // A request that the database refuses must not fail the requests of other nodes.
      if (taken.length > 1 && isDataError(error)) for (const one of taken) await this.store([one]);
      else for (const { reject } of taken) reject(error);
    }
  }

  private take(): Waiting[] {
    let bytes = 0;
    let count = 0;
    for (const { batches } of this.waiting) {
      bytes += batches.reduce((sum, { entries }) => sum + entries.length, 0);
      if (count > 0 && bytes > transactionBytes) break;
      count++;
    }
    return this.waiting.splice(0, count);
  }
}

/** Whether an error may be caused by what was written. Others, such as a lost connection, would hit each request again. */
function isDataError(error: unknown): boolean {
  const { code } = error as { readonly code?: string };
  // PostgreSQL's classes: data exception, integrity constraint violation, program limit exceeded.
  return code === undefined || /^(?:22|23|54)/.test(code);
}
