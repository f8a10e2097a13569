import { join } from 'node:path';
import { Inject, Injectable } from '@nestjs/common';
import {
  digestVariable,
  findProcess,
  healthPorts,
  lastingProcesses,
  processLogLimits,
  type ProcessName,
  sharingProcesses,
  signalProcess,
} from '#cluster';
import { delay, getOrCreate, scaleTimeout, systemClock, UserError } from '#machinery';
import { RotatingLog, type SupervisedProcess } from '#host';
import { HttpRequestError, sendRequest } from '#http';
import { type ProcessStatus } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { endSurvivor } from '../kill-components';
import { Lifetime } from '../lifetime';
import { LocalServer, LOGGER } from '../local-server';
import { ServerList } from '../server-list';
import { type WatchedProcesses } from './hang-watch';
import { pollDelayMs } from './poll-delay';
import { commandOf, sharedProcessCommand } from './process-commands';
import { SharedProcess } from './shared-process';
import { type ProcessCommand, spawnProcess, superviseProcess } from './supervised-process';

const READY_MS = scaleTimeout(120_000);
const CHECK_MS = scaleTimeout(5_000);
const ADOPTED_CHECK_MS = 1_000;

/** The child processes of a supervisor, with their logs and health checks. */
@Injectable()
export class ProcessGroup implements WatchedProcesses {
  /** Additional environment variables for the next start of a process. */
  readonly variables = new Map<ProcessName, Readonly<Record<string, string>>>();
  private readonly processes = new Map<ProcessName, SupervisedProcess>();
  /** The lasting processes that an earlier supervisor has started, each with the timer that notices its exit. */
  private readonly adopted = new Map<ProcessName, NodeJS.Timeout>();
  private readonly removed = new Set<ProcessName>();
  private readonly logs = new Map<ProcessName, RotatingLog>();
  /** The monotonic time at which each process was launched, until it is ready. */
  private readonly startingSince = new Map<ProcessName, number>();
  private readonly createdAt = systemClock.monotonic();
  private shared: SharedProcess | undefined;

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  /** The processes that this server runs, in the order of their start. */
  names(): ProcessName[] {
    return (Object.keys(healthPorts) as ProcessName[]).filter((name) => this.processes.has(name));
  }

  /** Adopts a lasting process that runs with the current version and settings. */
  start(name: ProcessName): void {
    this.lifetime.signal.throwIfAborted();
    this.removed.delete(name);
    const supervised = getOrCreate(this.processes, name, () => this.create(name));
    if (this.adopted.has(name)) return;
    const survivor = findProcess(this.local.directory, name);
    if (!survivor || supervised.pid || survivor.digest !== this.command(name).env[digestVariable])
      return supervised.start();
    const restartIfEnded = (): void => {
      if (findProcess(this.local.directory, name)) return;
      this.logger.warn(`${name} exited; restarting it`);
      this.endAdoption(name);
      supervised.restarts++;
      supervised.start();
    };
    this.adopted.set(name, setInterval(restartIfEnded, ADOPTED_CHECK_MS));
  }

  /** Replaces an adopted process that does not get ready, so that a restart of the server cures it like any other process. */
  async replaceIfStuck(name: ProcessName, timeoutMs: number): Promise<void> {
    if (!this.adopted.has(name)) return;
    await this.waitUntilReady(name, timeoutMs).catch((err: unknown) => {
      if (this.lifetime.signal.aborted || !this.endAdoption(name)) return;
      this.logger.warn({ err }, `replacing ${name}`);
      this.processes.get(name)?.start();
    });
  }

  /** For the start of the supervisor, during which the server may already be leaving. */
  startUnlessRemoved(name: ProcessName): void {
    if (!this.removed.has(name)) this.start(name);
  }

  /** Starts the process anew, with its current settings, and resolves when it is ready. A lasting process serves until then. */
  async restart(name: ProcessName): Promise<void> {
    if (!this.release(name)) await this.processes.get(name)?.stop();
    this.lifetime.signal.throwIfAborted();
    getOrCreate(this.processes, name, () => this.create(name)).start();
    await this.waitUntilReady(name);
  }

  /** Moves the store and the controllers out of the gateway's process, if they share it. Requests to the API wait for the store meanwhile. */
  async separate(): Promise<void> {
    for (const name of ['store', 'controllers'] as const) if (this.shared?.has(name)) await this.restart(name);
  }

  /** Makes `nats-server` read its configuration and certificates again. */
  reloadNats(): void {
    this.processes.get('nats')?.signal('SIGHUP');
  }

  /** @throws UserError if the process is not ready in time, or keeps exiting */
  async waitUntilReady(name: ProcessName, timeoutMs = READY_MS): Promise<void> {
    const startedAt = systemClock.monotonic();
    const maxRestarts = (this.processes.get(name)?.restarts ?? 0) + 2;
    for (;;) {
      const { problem, restarts } = await this.statusOf(name);
      if (problem === undefined) return;
      if (restarts > maxRestarts || systemClock.monotonic() > startedAt + timeoutMs)
        throw new UserError(`${name} is not ready: ${problem}`);
      await delay(systemClock, pollDelayMs(systemClock.monotonic() - startedAt), this.lifetime.signal);
    }
  }

  async statusOf(name: ProcessName): Promise<ProcessStatus> {
    const serving = findProcess(this.local.directory, name)?.pid;
    const { pid: child, restarts = 0, lastExit } = this.processes.get(name) ?? {};
    const pid = this.adopted.has(name) ? serving : child;
    // The predecessor would respond to the health check.
    if (pid && serving && pid !== serving)
      return { name, pid, restarts, problem: `it has not replaced process ${serving} yet` };
    if (pid === undefined && lastExit !== undefined) return { name, restarts, problem: `it exited (${lastExit})` };
    // A supervisor that has just started launches each process when the earlier ones are ready.
    if (pid === undefined)
      return {
        name,
        restarts,
        problem: 'it has not started',
        isStarting: systemClock.monotonic() - this.createdAt < READY_MS,
      };
    const problem = await checkHealth(name);
    if (problem === undefined) this.startingSince.delete(name);
    const startingMs = systemClock.monotonic() - (this.startingSince.get(name) ?? -Infinity);
    const isStarting = restarts === 0 && startingMs < READY_MS;
    return { name, pid, restarts, problem, ...(isStarting && { isStarting }) };
  }

  listRunning(): ReadonlyMap<number, ProcessName> {
    const running = new Map<number, ProcessName>();
    for (const name of this.names()) {
      const { pid } =
        (this.adopted.has(name) ? findProcess(this.local.directory, name) : this.processes.get(name)) ?? {};
      if (pid !== undefined) running.set(pid, name);
    }
    return running;
  }

  async isSilent(name: ProcessName, signal: AbortSignal): Promise<boolean> {
    const url = `http://127.0.0.1:${healthPorts[name]}${name === 'nats' ? '/healthz' : '/livez'}`;
    try {
      await sendRequest(url, { timeoutMs: CHECK_MS, signal });
      return false;
    } catch (error) {
      if (!(error instanceof HttpRequestError)) throw error;
      return error.code === 'ETIMEDOUT';
    }
  }

  kill(name: ProcessName): void {
    // An adopted process, or a predecessor that still has the health port.
    const lasting = findProcess(this.local.directory, name);
    if (lasting !== undefined) signalProcess(lasting, 'SIGKILL');
    else this.processes.get(name)?.signal('SIGKILL');
  }

  async remove(name: ProcessName): Promise<void> {
    this.removed.add(name);
    await this.end(name);
  }

  /** Unlike `remove`, this lets `startUnlessRemoved` start the process again. */
  async end(name: ProcessName): Promise<void> {
    this.endAdoption(name);
    await this.processes.get(name)?.stop();
    await endSurvivor(this.local.directory, name, 'SIGTERM');
    this.processes.delete(name);
  }

  /**
   * The components stop first, since they release their leases through gateway, NATS and store.
   * @param hasPeers the node agent then outlasts DNS and the gateway, so that its service proxy takes them out of their Services
   */
  async stop(hasPeers: boolean): Promise<void> {
    const base: readonly ProcessName[] = ['gateway', ...(hasPeers ? (['node-agent'] as const) : []), 'nats', 'store'];
    const kept = hasPeers || this.lifetime.isFinal ? [] : lastingProcesses;
    for (const name of kept) if (!this.release(name)) await this.processes.get(name)?.stop();
    const others = (Object.keys(healthPorts) as ProcessName[]).filter((name) => ![...base, ...kept].includes(name));
    await Promise.all(others.map((name) => this.remove(name)));
    for (const name of base) await this.remove(name);
    await Promise.all([...this.logs.values()].map((log) => log.end()));
  }

  /** Stops supervising a lasting process, and leaves it running. False if the process is another one, or has not completed its start. */
  private release(name: ProcessName): boolean {
    const supervised = this.processes.get(name);
    if (this.endAdoption(name)) return true;
    if (supervised?.pid === undefined || supervised.pid !== findProcess(this.local.directory, name)?.pid) return false;
    supervised.release();
    return this.processes.delete(name);
  }

  /** False if the process was not adopted. */
  private endAdoption(name: ProcessName): boolean {
    clearInterval(this.adopted.get(name));
    return this.adopted.delete(name);
  }

  private command(name: ProcessName): ProcessCommand {
    return commandOf(name, this.local, this.servers.current(), this.variables.get(name));
  }

  private create(name: ProcessName): SupervisedProcess {
    const { logger } = this;
    const onError = (error: Error): void => logger.error({ err: error }, `cannot write the log of ${name}`);
    const open = () =>
      new RotatingLog(join(this.local.directory.logs, `${name}.log`), { ...processLogLimits, onError });
    // The log is opened on first use, because a process left by an earlier supervisor writes and rotates the file itself.
    const log = { write: (line: string) => getOrCreate(this.logs, name, open).write(line) };
    return superviseProcess({
      name,
      command: () => this.command(name),
      launch: (command, onLine) => {
        // The log file must exist even if the process prints nothing, because `nestor status` tells users to read it.
        log.write('');
        this.startingSince.set(name, systemClock.monotonic());
        return this.sharedFor(name)?.start(name, command.env, onLine) ?? spawnProcess(command, onLine);
      },
      log,
      clock: systemClock,
      logger,
    });
  }

  private sharedFor(name: ProcessName): SharedProcess | undefined {
    const isSmall = this.servers.current().length === 1 && !this.local.config.options.separateProcesses;
    if (!isSmall || !sharingProcesses.includes(name)) return undefined;
    this.shared ??= new SharedProcess(sharedProcessCommand(this.local));
    return this.shared;
  }
}

/** Resolves with the reason why the process is not ready, if there is one. */
export async function checkHealth(name: ProcessName, retries = 3): Promise<string | undefined> {
  const path = name === 'nats' ? '/healthz' : '/readyz';
  try {
    const { status, text } = await sendRequest(`http://127.0.0.1:${healthPorts[name]}${path}`, { timeoutMs: CHECK_MS });
    if (status === 200) return undefined;
    // nats-server gives its own check one millisecond, which a busy machine may miss.
    if (name === 'nats' && retries > 0) return await checkHealth(name, retries - 1);
    const failed = text.split('\n').filter((line) => line.startsWith('[-]'));
    return (
      failed.map((line) => `its check ${line.slice(3).replace(': reason withheld', '')}`).join('; ') ||
      `its health check responds with ${status}`
    );
  } catch (error) {
    if (!(error instanceof HttpRequestError)) throw error;
    if (error.code === 'ETIMEDOUT') return `its health check ${error.reason}`;
    return error.code === 'ECONNREFUSED' ? 'it is starting' : error.reason;
  }
}
