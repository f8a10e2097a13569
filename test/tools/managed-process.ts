import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { eventually } from './eventually';

export interface ProcessOptions {
  readonly name: string;
  readonly command: readonly [string, ...string[]];
  /** In addition to PATH, NODE_OPTIONS and KUBECONFIG. `undefined` removes one of these. */
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** File for its output. Restarts append to it. */
  readonly logFile: string;
  /** Base URL of its health server, if it has one. */
  readonly health?: string;
  /** Path of the readiness check. Default `/readyz`. */
  readonly readyPath?: string;
  /** Whether it exchanges messages with this process, as after `fork`. */
  readonly hasIpc?: boolean;
}

/** One process of a cluster, which tests can kill, stop, pause and restart. */
export class ManagedProcess {
  /** Of the latest start. */
  child: ChildProcess | undefined;

  constructor(private readonly options: ProcessOptions) {}

  get name(): string {
    return this.options.name;
  }

  /** 0 before the first start. */
  get pid(): number {
    return this.child?.pid ?? 0;
  }

  isHealthPort(port: number): boolean {
    return this.options.health !== undefined && new URL(this.options.health).port === String(port);
  }

  get isRunning(): boolean {
    return this.child !== undefined && this.child.exitCode === null && this.child.signalCode === null;
  }

  /** Its exit code or signal; undefined while it runs. */
  get ending(): string | undefined {
    const { exitCode, signalCode } = this.child ?? { exitCode: 'not started', signalCode: null };
    return signalCode ?? exitCode?.toString();
  }

  get log(): string {
    if (this.child === undefined) return '';
    return readFileSync(this.options.logFile, 'utf8');
  }

  start(): void {
    if (this.isRunning) throw new Error(`${this.name} runs already`);
    const [program, ...args] = this.options.command;
    const log = openSync(this.options.logFile, 'a');
    this.child = spawn(program, args, {
      env: {
        PATH: process.env['PATH'],
        NODE_OPTIONS: process.env['NODE_OPTIONS'],
        KUBECONFIG: process.env['KUBECONFIG'],
        ...this.options.env,
      },
      stdio: this.options.hasIpc === true ? ['ignore', log, log, 'ipc'] : ['ignore', log, log],
    });
    this.child.once('error', (error) => process.stderr.write(`${this.name}: ${error.message}\n`));
    closeSync(log);
  }

  /** Sends SIGKILL. Resolves when the process has ended. */
  async kill(): Promise<void> {
    await this.end('SIGKILL');
  }

  /** Sends SIGTERM, and SIGKILL after `graceMs` if that is given. Resolves with the exit code. */
  async stop(graceMs?: number): Promise<number | null> {
    const timer = graceMs === undefined ? undefined : setTimeout(() => this.child?.kill('SIGKILL'), graceMs);
    return this.end('SIGTERM').finally(() => clearTimeout(timer));
  }

  /** Sends SIGSTOP, which suspends the process until `cont`. */
  pause(): void {
    this.child?.kill('SIGSTOP');
  }

  cont(): void {
    this.child?.kill('SIGCONT');
  }

  /**
   * Resolves when the process is ready, or at once if it has no health server. Rejects with the end of its log if it ends or the time limit is
   * exceeded.
   */
  async ready(timeoutMs = 60_000): Promise<void> {
    if (this.options.health === undefined) return;
    const isReady = await eventually(async () => {
      if (!this.isRunning) return false;
      const { status, text } = await this.get(this.options.readyPath ?? '/readyz');
      if (status !== 200) throw new Error(text);
      return true;
    }, timeoutMs).catch((error: unknown) => this.fail(`is not ready: ${String(error)}`));
    if (!isReady) this.fail(`has ended with ${this.ending}`);
  }

  private fail(what: string): never {
    throw new Error(`${this.name} ${what}\n${this.log.slice(-2000)}`);
  }

  /** Sends a request to its health server. */
  async get(path: string): Promise<{ readonly status: number; readonly text: string }> {
    const response = await fetch(`${this.options.health ?? ''}${path}`, { signal: AbortSignal.timeout(10_000) });
    return { status: response.status, text: await response.text() };
  }

  private async end(signal: NodeJS.Signals): Promise<number | null> {
    const { child } = this;
    if (child === undefined || !this.isRunning) return child?.exitCode ?? null;
    const exited = once(child, 'exit') as Promise<[number | null]>;
    child.kill(signal);
    // A suspended process does not handle SIGTERM.
    child.kill('SIGCONT');
    return (await exited)[0];
  }
}
