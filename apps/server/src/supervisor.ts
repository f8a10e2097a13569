import { gatewayTls, type ProcessName, storeAddressOf, toUserError } from '#cluster';
import { errorMessage, Semaphore, systemClock, unlessAborted, waitAtMost } from '#machinery';
import { makePrivateDirectory } from '#pki';
import { connectStore, type KeyValueStore } from '#store';
import { type Logger } from '#telemetry';
import { UserError } from '#terminal';
import { SupervisorApi } from './api/supervisor-api';
import { ensureServerKeys } from './keys/server-keys';
import { type LocalServer } from './machine/local-server';
import { ServerList } from './machine/server-list';
import { type RunningTask, type Server } from './machine/server-task';
import { type TlsOptions } from './machine/supervisor-client';
import { OptionalServices } from './processes/optional-services';
import { commandOf } from './processes/process-commands';
import { ProcessGroup } from './processes/process-group';
import { serverStatus, type ServerStatus } from './status/server-status';
import { tasks } from './tasks';

/** Why a supervisor ends. */
export type EndReason = 'stop' | 'restart';

/** How long a process waits for the one before it. Afterwards it starts anyway, and retries its connections itself. */
const DEPENDENCY_MS = 30_000;

/** Runs the processes and the tasks of one server. The caller holds the lock on the data directory. */
export class Supervisor {
  readonly server: Server;
  readonly services: OptionalServices;
  private readonly processes: ProcessGroup;
  /** Resolves when the supervisor is asked to end. The caller then calls `stop`. */
  readonly ended: Promise<EndReason>;
  end: (reason: EndReason) => void = () => undefined;
  private readonly stopping = new AbortController();
  private readonly running = new Map<string, RunningTask>();
  private readonly keyUpdates = new Semaphore(1);
  private readonly wanted: readonly ProcessName[];
  private api: SupervisorApi | undefined;
  private background: Promise<unknown> = Promise.resolve();

  constructor(local: LocalServer, logger: Logger) {
    const { directory, self, config } = local;
    const { signal } = this.stopping;
    const ingress = config.options.ingress ? (['ingress'] as const) : [];
    this.wanted = ['store', 'nats', 'gateway', 'controllers', 'node-agent', ...ingress];
    const servers = new ServerList(directory, self, logger);
    this.ended = new Promise((resolve) => (this.end = resolve));
    this.processes = new ProcessGroup(
      (name) => commandOf(name, local, servers.current(), this.services.variablesOf(name)),
      directory.logs,
      logger,
      signal,
    );
    this.services = new OptionalServices(local, this.processes, logger);
    this.server = {
      ...local,
      servers,
      processes: this.processes,
      logger,
      signal,
      withStore: (use) => this.withStore(use),
      refreshKeys: () => this.keyUpdates.run(() => this.refreshKeys()),
      restartSupervisor: () => this.end('restart'),
    };
  }

  /** Resolves when the supervisor serves requests. The processes start in the background. Call `stop` also if it rejects. */
  async start(): Promise<void> {
    const { server } = this;
    const { directory, self, servers, logger, signal } = server;
    await makePrivateDirectory(directory.logs);
    await ensureServerKeys(server, servers.current()).catch((error: unknown) => {
      throw new UserError(`cannot prepare the certificates: ${errorMessage(error)}`, { cause: error });
    });
    const readKeys = (): TlsOptions => {
      const { caPem: ca, certificatePem: cert, keyPem: key } = gatewayTls(directory, 'tls');
      return { ca, cert, key };
    };
    const api = (this.api = new SupervisorApi(readKeys, logger));
    api.add('supervisor', { requests: { status: () => this.status() } });
    this.running.set('services', { status: () => ({ lines: [], problems: this.services.problems() }) });
    for (const task of tasks) {
      const running = await task.start(server);
      this.running.set(task.name, running);
      api.add(task.name, running);
    }
    await api.listen(self.address);
    servers.onChange(() => {
      server.refreshKeys().catch((error: unknown) => logger.error({ err: error }, 'cannot update the configuration'));
    });
    const starting = this.startProcesses().catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    this.background = Promise.all([servers.follow(signal), starting]);
  }

  private status(): Promise<ServerStatus> {
    const processes = [...new Set([...this.wanted, ...this.processes.names()])].map((name) =>
      this.processes.statusOf(name),
    );
    return serverStatus(this.server, processes, this.running);
  }

  /** Pods keep running. */
  async stop(): Promise<void> {
    this.stopping.abort(new UserError('the server is stopping'));
    for (const [name, task] of [...this.running].reverse()) {
      try {
        await task.stop?.();
      } catch (error) {
        this.server.logger.error({ err: error }, `the task ${name} did not stop cleanly`);
      }
    }
    this.api?.close();
    await this.processes.stop(this.server.servers.current().length > 1);
    await this.services.stop();
    await this.background;
  }

  private async startProcesses(): Promise<void> {
    const { processes } = this;
    const { servers, signal } = this.server;
    processes.start('store');
    processes.start('nats');
    // The status reports what is not ready.
    await Promise.allSettled([
      waitAtMost(
        systemClock,
        DEPENDENCY_MS,
        unlessAborted(signal, () => servers.voting),
      ),
      processes.waitUntilReady('nats', DEPENDENCY_MS),
    ]);
    processes.startUnlessRemoved('gateway');
    await Promise.allSettled([processes.waitUntilReady('gateway', DEPENDENCY_MS)]);
    for (const name of this.wanted) processes.startUnlessRemoved(name);
    this.services.resume();
  }

  private async refreshKeys(): Promise<readonly string[]> {
    const issued = await ensureServerKeys(this.server, this.server.servers.current());
    this.processes.reloadNats();
    return issued;
  }

  private async withStore<T>(use: (store: KeyValueStore) => Promise<T>): Promise<T> {
    const { directory, servers, logger } = this.server;
    const address = storeAddressOf(directory, servers.current());
    const store = await connectStore({ ...address, clock: systemClock, random: Math.random, logger });
    try {
      return await use(store);
    } catch (error) {
      throw toUserError(error);
    } finally {
      await store.close();
    }
  }
}
