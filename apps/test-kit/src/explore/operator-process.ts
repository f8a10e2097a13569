import { type Clock } from '#machinery';
import { createLogger } from '#telemetry';
import { type ObservedConnection } from './observed-connection';
import { type ExploredOperator, type Scenario } from './types';

interface LogLine {
  readonly msg?: string;
  readonly err?: { readonly message?: string };
}

/** In real time, for a reconciler that waits for something outside the cluster. */
const BUSY_LIMIT_MS = 10_000;

/** An operator from its start to its crash. */
export interface OperatorInstance {
  readonly connection: ObservedConnection;
  readonly isIdle: boolean;
  /** What is wrong if the operator has been busy for so long. Undefined: it may take longer. */
  explainBusy(ms: number): string | undefined;
  crash(): void;
  /** Resolves when the operator has released everything, and none of its requests is under way. */
  end(): Promise<void>;
}

/** An operator in the process of the test. */
export class OperatorProcess implements OperatorInstance {
  private operator: ExploredOperator | undefined;
  private killed: Promise<void> | undefined;

  constructor(readonly connection: ObservedConnection) {}

  get isIdle(): boolean {
    return !this.connection.isBusy && (this.connection.isClosed || this.operator?.isIdle() === true);
  }

  /** Also resolves if the operator crashes during its start. */
  async start(
    scenario: Scenario,
    clock: Clock,
    random: () => number,
    onWarning: (text: string) => void,
  ): Promise<void> {
    const { connection } = this;
    const write = (line: string): void => {
      const { msg, err } = JSON.parse(line) as LogLine;
      if (!connection.isClosed) onWarning([msg, err?.message].filter(Boolean).join(': '));
    };
    const logger = createLogger('operator', { level: 'warn', destination: { write } });
    const environment = { connection, clock, random, logger };
    try {
      this.operator = await scenario.start?.(environment);
    } catch (error) {
      if (connection.isClosed) return;
      throw error;
    }
    if (typeof this.operator?.kill !== 'function')
      throw new TypeError('start must return the operator: `start: (options) => startOperator(MyOperator, options)`');
    if (connection.isClosed) this.crash();
  }

  explainBusy(ms: number): string | undefined {
    if (ms <= BUSY_LIMIT_MS) return undefined;
    return `a reconciler has not returned for ${BUSY_LIMIT_MS} ms: if it waits for the clock, raise settleTime`;
  }

  crash(): void {
    void this.connection.close();
    this.killed ??= this.operator?.kill?.();
    // `end` reports a failure.
    this.killed?.catch(() => undefined);
  }

  async end(): Promise<void> {
    this.crash();
    await this.killed;
    while (this.connection.isBusy) await new Promise(setImmediate);
  }
}
