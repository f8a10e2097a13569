import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorWithLogs, logTail } from './logs';
import { ManagedProcess, type ProcessOptions } from './managed-process';

/** Named processes with one temporary directory, which has the output of each in `<name>.log`. */
export class ProcessGroup {
  /** In the order in which they were added. */
  readonly processes = new Map<string, ManagedProcess>();

  constructor(readonly directory = mkdtempSync(join(tmpdir(), 'nestor-processes-'))) {}

  /** Adds a process without starting it. It takes the place of an earlier process with the same name. */
  add(options: Omit<ProcessOptions, 'logFile'>): ManagedProcess {
    const added = new ManagedProcess({ ...options, logFile: join(this.directory, `${options.name}.log`) });
    this.processes.set(options.name, added);
    return added;
  }

  /** The process of that name. Throws if there is none. */
  get(name: string): ManagedProcess {
    const found = this.processes.get(name);
    if (found === undefined) throw new Error(`no process ${name}, only ${[...this.processes.keys()].join(', ')}`);
    return found;
  }

  /** The default time limit is shorter than the limit of a test, so that an error includes the log of the process. */
  async ready(timeoutMs = 60_000): Promise<void> {
    await Promise.all([...this.processes.values()].map((one) => one.ready(timeoutMs)));
  }

  /** The state and the last lines of the log of each process. */
  logs(lines = 15): string {
    const all = [...this.processes.values()];
    return all.map(({ name, ending, log }) => logTail(`${name}: ${ending ?? 'running'}`, log, lines)).join('\n');
  }

  readonly throwWithLogs = (error: unknown): never => {
    throw errorWithLogs(error, this.logs());
  };

  /** Runs the steps that start the group. If they fail, it stops the group, and the error has the logs. */
  async setUp(steps: () => Promise<void>): Promise<this> {
    try {
      await steps().catch(this.throwWithLogs);
      return this;
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /** Stops the processes that still run, the last one first, and removes the directory. */
  async stop(): Promise<void> {
    for (const one of [...this.processes.values()].reverse()) await one.stop(20_000);
    rmSync(this.directory, { recursive: true, force: true });
  }
}
