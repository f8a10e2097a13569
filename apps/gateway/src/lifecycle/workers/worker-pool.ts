import { type Server } from 'node:https';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { type EventLoopUtilization, performance } from 'node:perf_hooks';
import { AggregatorRegistry, Gauge, Registry } from 'prom-client';
import { type Clock, type Timer } from '#machinery';
import { SettingsError } from '#process';
import { type KeyValueStore } from '#store';
import { type Logger, processMetrics, renderMetrics } from '#telemetry';
import { type GatewayConfig, type ParentFindings, type OpenConnections, type SharedServing } from '../../config';
import { Demand } from './demand';
import { type Question } from './messages';
import { credentialsOf, toPlainConfig } from './plain-config';
import { SharedPort } from './shared-port';
import { Worker } from './worker';

type Finders = { readonly [Topic in keyof ParentFindings]: () => Promise<ParentFindings[Topic]> };

/** Certificates are renewed days before they expire. */
const renewalMs = 600_000;
const sampleMs = 2_000;
/** Cores for this process and for its clients, which are often on the same machine. */
const otherCores = 2;
/** Limit of `auto`: each process holds all objects in memory. */
const mostAutomatic = 3;
/** This process gets fewer connections, because it also runs the store and, in `nestor up`, the controllers. */
const ownConnectionWeight = 1.5;

/**
 * Returns undefined for `auto` if there is no core for them, or if the audit log is a file.
 * @throws SettingsError if the processes would write to the same audit log
 */
export function createWorkerPool(
  config: GatewayConfig,
  store: KeyValueStore,
  clock: Clock,
  logger: Logger,
): WorkerPool | undefined {
  const hasLogFile = config.audit?.log !== undefined && config.audit.log.path !== '-';
  if (config.workers === 'auto' && (hasLogFile || availableParallelism() <= otherCores)) return undefined;
  if (hasLogFile) {
    throw new SettingsError([
      'workers of the gateway cannot write to one file: set AUDIT_LOG_PATH to -, or use no workers',
    ]);
  }
  return new WorkerPool(config, store, clock, logger);
}

/** Starts workers, and shares the port and the metrics of this process with them. */
class WorkerPool implements SharedServing {
  readonly isWorker = false;
  private readonly port = new SharedPort();
  private readonly workers: Worker[] = [];
  private readonly timers: { cancel(): void }[] = [];
  /** Metrics of the gateway in this process. */
  private own = new Registry();
  /** Set before the first worker starts. */
  private finders: Finders | undefined;
  private connections: OpenConnections | undefined;
  private readonly poolMetrics = new Registry();

  constructor(
    private readonly config: GatewayConfig,
    private readonly store: KeyValueStore,
    private readonly clock: Clock,
    private readonly logger: Logger,
  ) {
    const processes: Gauge = new Gauge({
      name: 'nestor_gateway_processes',
      help: 'Number of processes that serve the API on this port.',
      registers: [this.poolMetrics],
      collect: () => processes.set(1 + this.serving),
    });
  }

  listen(server: Server, connections: OpenConnections): Promise<number> {
    const { host, port } = this.config;
    this.connections = connections;
    this.port.add({
      get load() {
        return connections.size * ownConnectionWeight;
      },
      take: (socket) => server.emit('connection', socket),
    });
    return this.port.listen(host, port);
  }

  /** `port` is where the gateway listens, and `own` has the metrics of the gateway in this process. */
  start(port: number, own: Registry, finders: Finders): void {
    const { workers } = this.config;
    this.own = own;
    this.finders = finders;
    if (workers === 'auto') this.followDemand(port);
    else for (let count = 0; count < (workers ?? 0); count++) this.addWorker(port);
    this.repeat(renewalMs, () => {
      const credentials = credentialsOf(this.config);
      for (const worker of this.workers) worker.renew(credentials);
    });
  }

  close(): void {
    this.port.close();
  }

  async renderMetrics(): Promise<string> {
    const { own, poolMetrics } = this;
    if (this.workers.length === 0) return `${await poolMetrics.metrics()}${await renderMetrics(own)}`;
    const ownMetrics = await Promise.all(
      [poolMetrics, own, processMetrics()].map((registry) => registry.getMetricsAsJSON()),
    );
    // Metrics that make no sense as a sum come from this process.
    for (const metric of ownMetrics.flat()) if (metric.aggregator === 'omit') metric.aggregator = 'first';
    const others = await Promise.all(this.workers.map((worker) => worker.metrics()));
    return AggregatorRegistry.aggregate([...ownMetrics, ...others.flat()]).metrics();
  }

  private async answer(question: Question): Promise<string> {
    return question === 'metrics' ? this.renderMetrics() : JSON.stringify(await this.finders?.[question]());
  }

  async stop(): Promise<void> {
    for (const timer of this.timers) timer.cancel();
    await Promise.all(this.workers.map((worker) => worker.stop()));
  }

  private get serving(): number {
    return this.workers.filter(({ isReady }) => isReady).length;
  }

  /** Adds workers while this process is busy with requests, until each core has a process. */
  private followDemand(port: number): void {
    const most = Math.min(availableParallelism() - otherCores, mostAutomatic);
    const demand = new Demand();
    let before: EventLoopUtilization = performance.eventLoopUtilization();
    let requestsBefore = 0;
    this.repeat(sampleMs, () => {
      const now = performance.eventLoopUtilization();
      const { utilization } = performance.eventLoopUtilization(now, before);
      const requests = this.connections?.requests ?? 0;
      const rate = ((requests - requestsBefore) * 1000) / sampleMs;
      before = now;
      requestsBefore = requests;
      // The last worker must serve before another one is considered.
      if (this.workers.length > this.serving || this.workers.length >= most) return;
      if (!demand.sample(utilization, rate)) return;
      this.logger.info({ rate, utilization }, 'starting an additional process for the API');
      this.addWorker(port);
    });
  }

  private addWorker(port: number): void {
    const { config, store, clock, logger } = this;
    const advertise = { address: config.advertise?.address ?? config.host, port: config.advertise?.port ?? port };
    const worker = new Worker({
      program: join(__dirname, '../../../worker.js'),
      config: () => toPlainConfig({ ...config, port, advertise }),
      store,
      clock,
      logger,
      onReady: () => this.share(),
      onQuestion: (asking, question) =>
        void this.answer(question).then((text) => asking.send({ type: 'answer', question, text })),
    });
    this.workers.push(worker);
    this.port.add(worker);
    worker.start();
  }

  /** Makes some clients of this process connect again, so that the new worker gets its share (compare upstream's `--goaway-chance`). */
  private share(): void {
    const { connections, workers } = this;
    if (connections === undefined) return;
    const all = workers.reduce((sum, { load }) => sum + load, connections.size);
    connections.shed(connections.size - Math.ceil(all / (1 + this.serving * ownConnectionWeight)));
  }

  private repeat(ms: number, action: () => void): void {
    const timer: { current?: Timer; cancel(): void } = { cancel: () => timer.current?.cancel() };
    const schedule = (): void => {
      timer.current = this.clock.setTimer(ms, () => {
        schedule();
        action();
      });
    };
    schedule();
    this.timers.push(timer);
  }
}
