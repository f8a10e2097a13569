import { type ChildProcess, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { type Clock, type Timer } from '#machinery';
import { type Logger } from '#telemetry';

export interface ProcessCommand {
  readonly argv: readonly [string, ...string[]];
  readonly env: NodeJS.ProcessEnv;
  /** Gives the process an IPC channel. A process of Nestor stops when it closes, so it never outlives the supervisor. */
  readonly hasChannel: boolean;
}

export interface SupervisedProcessOptions {
  readonly name: string;
  /** Called for each start. */
  readonly command: () => ProcessCommand;
  /** Gets each line of the output, with its line end. */
  readonly log: { write(line: string): void };
  readonly clock: Clock;
  readonly logger: Logger;
}

/** The delay before a restart doubles up to the maximum, and resets when the process has run for `STABLE_MS`. */
const FIRST_DELAY_MS = 500;
const MAX_DELAY_MS = 15_000;
const STABLE_MS = 60_000;
/** Longer than the default `SHUTDOWN_TIMEOUT`, after which a component ends itself. */
const KILL_AFTER_MS = 35_000;
const OUTPUT_MS = 1_000;
const MAX_REASON_LENGTH = 300;

/** Runs a child process, and restarts it with exponential back-off when it exits. */
export class SupervisedProcess {
  /** Unplanned exits since the supervisor started. */
  restarts = 0;
  /** How the last unplanned exit happened, with the process's explanation. */
  lastExit: string | undefined;
  private child: ChildProcess | undefined;
  private exited: Promise<void> = Promise.resolve();
  private isWanted = false;
  private delayMs = FIRST_DELAY_MS;
  private timer: Timer | undefined;

  constructor(private readonly options: SupervisedProcessOptions) {}

  /** Undefined while the process is down. */
  get pid(): number | undefined {
    return this.child?.pid;
  }

  /** Does nothing if the process runs, or waits for its restart. */
  start(): void {
    if (this.isWanted) return;
    this.isWanted = true;
    this.delayMs = FIRST_DELAY_MS;
    if (this.child === undefined) this.spawn();
  }

  signal(signal: NodeJS.Signals): void {
    this.child?.kill(signal);
  }

  /** Resolves when the process has exited. */
  async stop(): Promise<void> {
    // A second SIGTERM would end the process without a clean stop.
    if (this.isWanted) this.signal('SIGTERM');
    this.isWanted = false;
    this.timer?.cancel();
    const limit = this.options.clock.setTimer(KILL_AFTER_MS, () => this.signal('SIGKILL'));
    await this.exited;
    limit.cancel();
  }

  private spawn(): void {
    const { command, log, clock } = this.options;
    const { argv, env, hasChannel } = command();
    const startedAt = clock.monotonic();
    // In its own process group, so that Ctrl-C reaches only the supervisor, which stops the processes in order.
    const child = spawn(argv[0], argv.slice(1), {
      env,
      cwd: '/',
      detached: true,
      stdio: ['ignore', 'pipe', 'pipe', ...(hasChannel ? (['ipc'] as const) : [])],
    });
    this.child = child;
    let reason = '';
    for (const input of [child.stdout, child.stderr]) {
      if (!input) continue;
      createInterface({ input }).on('line', (line) => {
        log.write(`${line}\n`);
        // Logs are JSON or begin with a process ID. Other lines explain why a process cannot start.
        if (/^[a-z]|\[FTL\]/.test(line)) reason = `: ${line.slice(0, MAX_REASON_LENGTH)}`;
      });
    }
    this.exited = new Promise<string>((resolve) => {
      child.on('error', (error) => child.pid === undefined && resolve(error.message));
      child.once('exit', (code, signal) => {
        // Its last lines may arrive after the exit. Its own children may keep the pipes open for good.
        const report = (): void => resolve(`${signal ?? `exit code ${code}`}${reason}`);
        const limit = setTimeout(report, OUTPUT_MS);
        child.once('close', () => (clearTimeout(limit), report()));
      });
    }).then((how) => this.ended(how, clock.monotonic() - startedAt));
  }

  private ended(how: string, ranMs: number): void {
    const { name, clock, logger } = this.options;
    this.child = undefined;
    if (!this.isWanted) return;
    this.restarts++;
    this.lastExit = how;
    if (ranMs > STABLE_MS) this.delayMs = FIRST_DELAY_MS;
    logger.warn(`${name} exited (${how}); restarting it in ${this.delayMs / 1000} s`);
    this.timer = clock.setTimer(this.delayMs, () => this.spawn());
    this.delayMs = Math.min(MAX_DELAY_MS, 2 * this.delayMs);
  }
}
