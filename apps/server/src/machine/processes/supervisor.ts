import { Inject, Injectable, type OnApplicationShutdown, type OnModuleInit } from '@nestjs/common';
import { lastingProcesses, type ProcessName } from '#cluster';
import { makePrivateDirectory } from '#host';
import { scaleTimeout, systemClock, unlessAborted, waitAtMost } from '#machinery';
import { type ProcessStatus } from '#servers-api/operations';
import { type Logger } from '#telemetry';
import { Lifetime } from '../lifetime';
import { LocalServer, LOGGER } from '../local-server';
import { ServerList } from '../server-list';
import { HANG_CHECK_MS, HangWatch } from './hang-watch';
import { OptionalServices } from './optional-services';
import { ProcessGroup } from './process-group';

/** How long a process waits for the one before it. Afterwards it starts anyway, and retries its connections itself. */
const DEPENDENCY_MS = scaleTimeout(30_000);
const MAX_DEPENDENCY_MS = scaleTimeout(180_000);

/** Starts and stops the processes of one server in the order of their dependencies. */
@Injectable()
export class ServerSupervisor implements OnModuleInit, OnApplicationShutdown {
  private background: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly local: LocalServer,
    private readonly servers: ServerList,
    private readonly processes: ProcessGroup,
    private readonly services: OptionalServices,
    private readonly lifetime: Lifetime,
    @Inject(LOGGER) private readonly logger: Logger,
  ) {}

  async onModuleInit(): Promise<void> {
    await makePrivateDirectory(this.local.directory.logs);
  }

  /** Starts the processes in the background. It is no hook, because no process may start if the port cannot be opened. */
  start(): void {
    const { signal } = this.lifetime;
    this.servers.follow();
    const watch = new HangWatch(this.processes, this.logger);
    this.lifetime.repeat({
      name: 'hang-watch',
      firstPauseMs: HANG_CHECK_MS,
      pauseMs: HANG_CHECK_MS,
      run: () => watch.check(signal),
    });
    this.background = this.startProcesses().catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }

  status(): Promise<ProcessStatus[]> {
    const names = new Set([...this.required(), ...this.processes.names()]);
    return Promise.all([...names].map((name) => this.processes.statusOf(name)));
  }

  /** Pods keep running. */
  async onApplicationShutdown(): Promise<void> {
    await this.processes.stop(this.servers.current().length > 1);
    await this.services.stop();
    await this.background;
  }

  private required(): ProcessName[] {
    const ingress = this.local.config.options.ingress ? (['ingress'] as const) : [];
    return ['store', 'nats', 'gateway', 'controllers', 'dns', 'node-agent', ...ingress];
  }

  private async startProcesses(): Promise<void> {
    const { processes } = this;
    // On a machine that needed long for this process, the others would keep each other from starting in time.
    const dependencyMs = Math.min(MAX_DEPENDENCY_MS, Math.max(DEPENDENCY_MS, (5 * process.cpuUsage().user) / 1000));
    processes.start('store');
    processes.start('nats');
    const voting = unlessAborted(this.lifetime.signal, () => this.servers.voting);
    // The status reports what is not ready.
    await Promise.allSettled([
      waitAtMost(systemClock, dependencyMs, voting),
      processes.waitUntilReady('nats', dependencyMs),
    ]);
    processes.startUnlessRemoved('gateway');
    await Promise.allSettled([processes.waitUntilReady('gateway', dependencyMs)]);
    for (const name of this.required()) processes.startUnlessRemoved(name);
    this.services.resume();
    if (!this.local.config.options.ingress) await processes.end('ingress');
    await Promise.all(lastingProcesses.map((name) => processes.replaceIfStuck(name, dependencyMs)));
  }
}
