import { type Clock } from '#machinery';
import { createLogger } from '#telemetry';
import { type ObservedConnection } from './observed-connection';
import { type ExploredOperator, type Scenario } from './types';

interface LogLine {
  readonly msg?: string;
  readonly err?: { readonly message?: string };
}

/** An operator from its start to its crash. */
export class OperatorProcess {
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
      this.operator = await scenario.start(environment);
    } catch (error) {
      if (connection.isClosed) return;
      throw error;
    }
    if (typeof this.operator?.kill !== 'function')
      throw new TypeError('start must return the operator: `start: (options) => startOperator(MyOperator, options)`');
    if (connection.isClosed) this.crash();
  }

  crash(): void {
    void this.connection.close();
    this.killed ??= this.operator?.kill?.();
    // `end` reports a failure.
    this.killed?.catch(() => undefined);
  }

  /** Resolves when the operator has released everything, and none of its requests is under way. */
  async end(): Promise<void> {
    this.crash();
    await this.killed;
    while (this.connection.isBusy) await new Promise(setImmediate);
  }
}
