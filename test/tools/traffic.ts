import { setTimeout as wait } from 'node:timers/promises';

/** Pause between requests, to leave CPU time for the components under test. */
const PAUSE_MS = 5;

export interface TrafficReport {
  readonly responses: string[];
  /** Connection errors, and responses other than 2xx. */
  readonly failures: string[];
}

/** Sends requests to a URL from `clients` concurrent clients, each on a new connection, until `stop` is called. */
export class Traffic {
  private readonly report: TrafficReport = { responses: [], failures: [] };
  private readonly running: Promise<unknown>;
  private isStopping = false;

  constructor(
    private readonly url: string,
    clients = 2,
  ) {
    this.running = Promise.all(Array.from({ length: clients }, () => this.ask()));
  }

  /** Returns the results since the last call. */
  take(): TrafficReport {
    return { responses: this.report.responses.splice(0), failures: this.report.failures.splice(0) };
  }

  async stop(): Promise<TrafficReport> {
    this.isStopping = true;
    await this.running;
    return this.take();
  }

  private async ask(): Promise<void> {
    while (!this.isStopping) {
      try {
        const response = await fetch(this.url, { headers: { connection: 'close' } });
        const text = await response.text();
        if (response.ok) this.report.responses.push(text);
        else this.report.failures.push(`${response.status} ${text}`);
      } catch (error) {
        this.report.failures.push(String((error as Error).cause ?? error));
      }
      await wait(PAUSE_MS);
    }
  }
}
