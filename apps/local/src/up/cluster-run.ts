import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  type ClusterReport,
  commandFor,
  type DataDirectory,
  namespaceOf,
  ownNamespace,
  probeThrough,
  contextNameOf,
  type StopOutcome,
  writeStopOutcome,
} from '#cluster';
import { errorMessage, systemClock, UserError } from '#machinery';
import { hostAddresses } from '#process';
import { NamespaceRelay } from '#runtime';
import { type Logger } from '#telemetry';
import { type ClusterConfig, ineffectiveValues, type ResolvedConfig, textsOf, withSources } from '../../../composition';
import { choosePlacement } from '../container/placement';
import { ClusterContext } from '../contexts/cluster-context';
import { type HostedCluster, type HostingOptions, startInProcess } from '../hosting/in-process';
import { nextAddress } from './address-change';
import { ClusterPorts } from './cluster-ports';

/** How long `nestor status` shows an exception that nothing has handled. */
const internalErrorMs = 300_000;
const longestPauseMs = 10_000;

/** The cluster of `nestor up`: starts it with its optional services, keeps it running, and reports on it. */
export class ClusterRun {
  private readonly state: { -readonly [K in keyof ClusterReport]: ClusterReport[K] };
  private readonly relay: NamespaceRelay | undefined;
  private readonly ports: ClusterPorts;
  private readonly configNotes: string[];
  /** What the next start uses. */
  private config: ClusterConfig;
  private cluster: HostedCluster | undefined;
  /** Whether a command has started the log service. */
  private hasLogs = false;
  private registryNotes: readonly string[] = [];
  private internalError: { readonly text: string; readonly at: number } | undefined;

  constructor(
    private readonly directory: DataDirectory,
    private readonly resolved: ResolvedConfig,
    private readonly logger: Logger,
    private readonly signal: AbortSignal,
  ) {
    this.config = resolved.config;
    const namespace = ownNamespace();
    this.relay = namespace === undefined ? undefined : new NamespaceRelay(namespace);
    this.ports = new ClusterPorts(directory, this.config, this.relay && probeThrough(this.relay));
    this.configNotes = [...resolved.notes, ...ineffectiveValues(this.config)];
    const { port, federation, runtime, nodes } = this.config.options;
    this.state = {
      pid: process.pid,
      phase: 'starting',
      activity: 'starting',
      server: `https://127.0.0.1:${port}`,
      kubeconfig: directory.kubeconfig,
      ...(federation ? { runtime: 'fake', nodes: 0 } : { runtime, nodes }),
      settings: textsOf(this.config.values),
      startedAt: Date.now(),
      notes: [],
    };
  }

  report(): ClusterReport {
    const { cluster, internalError } = this;
    const problems = [...(cluster?.problems() ?? [])];
    if (internalError !== undefined && Date.now() - internalError.at < internalErrorMs)
      problems.push(internalError.text);
    return {
      ...this.state,
      problems,
      refusedWrites: cluster?.refusedWrites() ?? [],
      resumption: cluster?.resumption(),
    };
  }

  snapshot(): AsyncIterable<Buffer> | undefined {
    return this.cluster?.snapshot();
  }

  /** Records an exception that nothing has handled. It ends only the work in which it occurred, and not the API server. */
  noteInternalError(error: unknown, origin: string): void {
    this.logger.error({ err: error }, origin);
    this.internalError = { text: `internal error, see ${this.directory.logFile}: ${String(error)}`, at: Date.now() };
    console.error(`nestor: ${this.internalError.text}`);
  }

  async start(): Promise<void> {
    const { state } = this;
    const isFirst = this.config === this.resolved.config;
    const cluster = await this.startComponents(isFirst ? await this.ports.configure() : this.config, false);
    await this.startServices(cluster);
    const { server, runtime } = cluster;
    // Only now, so that settings with which the cluster does not start are forgotten.
    if (isFirst) await Promise.all([this.saveConfig(), this.mergeContext()]);
    await this.rememberPorts(server);
    const notes = [...cluster.notes, ...this.registryNotes, ...this.ports.notes, ...this.configNotes];
    Object.assign(state, { phase: 'ready', activity: '', server, runtime, notes });
  }

  /** Starts only what `stopPods` needs. Settings, ports and the user's kubeconfig stay as they are. */
  async startToStopPods(): Promise<void> {
    this.state.phase = 'stopping';
    await this.startComponents(await this.ports.configure(), true);
  }

  /** Stops all pods, and records the outcome for `nestor stop`. Call `stop` afterwards. */
  async stopPods(): Promise<void> {
    Object.assign(this.state, { phase: 'stopping', activity: 'stopping the pods' });
    let outcome: StopOutcome;
    try {
      outcome = { pods: await this.cluster!.stopPods() };
    } catch (error) {
      this.logger.error({ err: error }, 'cannot stop the pods');
      outcome = { error: errorMessage(error) };
    }
    if (!this.signal.aborted) await writeStopOutcome(this.directory, outcome);
  }

  /** Keeps the cluster running until the signal aborts. Pods keep running when it restarts the components. */
  keepRunning(): Promise<void> {
    if (this.relay !== undefined) return Promise.race([this.followAddress(), this.failWithoutRelay(this.relay)]);
    return this.cluster?.lost === undefined ? this.followAddress() : this.followContainer();
  }

  /** Without root, all of the cluster's ports go through the relay. The next `nestor up` starts a new one, with new pods. */
  private async failWithoutRelay(relay: NamespaceRelay): Promise<void> {
    await relay.waitForEnd(this.signal);
    if (this.signal.aborted) return;
    const log = join(namespaceOf(this.directory), 'log');
    const problem = `the process that connects the cluster to this machine's network has ended; its log is ${log}`;
    this.logger.error(problem);
    throw new UserError(`${problem}. Start the cluster again with: ${commandFor(this.directory, 'up --detach')}`);
  }

  async stop(): Promise<void> {
    Object.assign(this.state, { phase: 'stopping', activity: 'stopping' });
    await this.stopCluster();
  }

  /** Does nothing while the cluster starts: with `--dashboard`, it starts the dashboard itself. Never rejects. */
  async startDashboard(): Promise<void> {
    const { cluster, state } = this;
    if (cluster === undefined || (state.dashboard !== undefined && state.dashboard.error === undefined)) return;
    state.dashboard = {};
    try {
      const url = await cluster.optional.startDashboard(
        contextNameOf(this.directory),
        await this.ports.choose('dashboard'),
      );
      await this.rememberPorts(cluster.server, url);
      state.dashboard = { url };
    } catch (error) {
      this.logger.error({ err: error }, 'the dashboard does not start');
      state.dashboard = { error: errorMessage(error) };
    }
  }

  /** Never rejects. */
  async startLogs(): Promise<void> {
    try {
      await this.cluster?.optional.startLogs();
      this.state.logsError = undefined;
      if (this.cluster !== undefined) this.hasLogs = true;
    } catch (error) {
      this.logger.error({ err: error }, 'the log service does not start');
      this.state.logsError = errorMessage(error);
    }
  }

  private async startComponents(config: ClusterConfig, holdsPods: boolean): Promise<HostedCluster> {
    const { state, logger, signal } = this;
    state.server = `https://127.0.0.1:${config.options.port}`;
    this.cluster = await this.host({
      config,
      lastSettings: this.resolved.lastSettings,
      holdsPods,
      onInternalError: (error) => this.noteInternalError(error, 'exception in the container'),
      logger,
      signal,
      progress: (activity) => {
        state.activity = activity;
        console.log(`  ${((Date.now() - state.startedAt) / 1000).toFixed(1).padStart(5)} s  ${activity}`);
      },
    }).catch((error: unknown) => {
      throw withSources(error, config);
    });
    return this.cluster;
  }

  /** The machine's address is in certificates, Nodes, endpoints and packet filter rules, and a start brings all of them up to date. */
  private async followAddress(): Promise<void> {
    const { signal } = this;
    for (let isReplacement = false; this.cluster !== undefined; isReplacement = true) {
      const { hostIp: current } = this.cluster;
      const addresses = (): readonly string[] => this.machineAddresses() ?? [current];
      const address = await nextAddress({ current, isReplacement, addresses, clock: systemClock, signal });
      if (address === undefined) return;
      if (this.state.phase === 'stopping') continue;
      this.logger.warn({ from: current, to: address }, "the machine's address has changed; restarting the components");
      await this.stopToRestart(this.cluster, `moving to ${address}`);
      await this.start();
    }
  }

  /** Starts the container again when it has ended, as after a restart of the engine. */
  private async followContainer(): Promise<void> {
    const { signal, state } = this;
    const aborted = signal.aborted ? Promise.resolve() : once(signal, 'abort');
    while (this.cluster !== undefined) {
      const output = await Promise.race([this.cluster.lost, aborted]);
      if (signal.aborted || state.phase === 'stopping') return;
      this.logger.warn({ output }, "Nestor's container has ended; starting it again");
      await this.stopToRestart(this.cluster, 'starting the container again');
      for (let pauseMs = 1_000; state.phase !== 'ready'; pauseMs = Math.min(longestPauseMs, 2 * pauseMs)) {
        await sleep(pauseMs, undefined, { signal });
        await this.start().catch(async (error: unknown) => {
          this.logger.warn({ err: error }, 'the container does not start');
          state.activity = `retrying: ${errorMessage(error)}`;
          await this.stopCluster();
        });
      }
    }
  }

  /** The next start has the same ports and services. */
  private async stopToRestart({ server }: HostedCluster, activity: string): Promise<void> {
    const { state } = this;
    const { httpPort = 0, httpsPort = 0 } = state.ingress ?? {};
    const running = {
      port: new URL(server).port || 443,
      'components.ingress.HTTP_PORT': httpPort,
      'components.ingress.HTTPS_PORT': httpsPort,
      registryPort: this.registryPort() ?? 0,
      dashboard: state.dashboard?.url !== undefined,
    };
    this.config = this.config.with(running, 'the running cluster');
    Object.assign(state, { phase: 'starting', activity, dashboard: undefined });
    await this.stopCluster();
  }

  private async startServices(cluster: HostedCluster): Promise<void> {
    const { state } = this;
    const { options } = this.config;
    if (options.logs || this.hasLogs) {
      state.activity = 'starting the log service';
      await cluster.optional.startLogs();
    }
    if (options.ingress) {
      state.activity = 'starting the ingress';
      state.ingress = await cluster.optional.startIngress();
    }
    if (options.registry) {
      state.activity = 'starting the registry';
      ({ host: state.registry, notes: this.registryNotes } = await cluster.optional.startRegistry());
    }
    if (options.dashboard) {
      state.activity = 'starting the dashboard';
      await this.startDashboard();
    }
  }

  /** Undefined if they do not matter, or cannot be read, as when the process has run out of file descriptors. */
  private machineAddresses(): readonly string[] | undefined {
    // In a user namespace, or with NODE_IP, the node has a fixed address.
    if (ownNamespace() !== undefined || this.config.values.has('components.node-agent.NODE_IP')) return undefined;
    try {
      return hostAddresses();
    } catch (error) {
      this.logger.warn({ err: error }, "cannot read the machine's addresses");
      return undefined;
    }
  }

  private async saveConfig(): Promise<void> {
    try {
      await this.resolved.save();
      this.state.changes = this.resolved.changes;
    } catch (error) {
      this.configNotes.push(
        `cannot write ${this.directory.configFile}, so the next start needs the same options: ${errorMessage(error)}`,
      );
    }
  }

  private async mergeContext(): Promise<void> {
    const { options } = this.config;
    const contexts = new ClusterContext(this.directory);
    Object.assign(this.state, await contexts.merge(options));
    if (options.mergeKubeconfig) contexts.follow(this.signal, (note) => this.logger.warn(note));
  }

  private async rememberPorts(server: string, dashboard?: string): Promise<void> {
    const portOf = (url: string): number => Number(new URL(url).port || 443);
    const { httpPort: http, httpsPort: https } = this.state.ingress ?? {};
    await this.ports
      .remember({
        registry: this.registryPort(),
        api: portOf(server),
        http,
        https,
        dashboard: dashboard === undefined ? undefined : portOf(dashboard),
      })
      .catch((error: unknown) => this.logger.warn({ err: error }, 'cannot record the ports for the next start'));
  }

  private registryPort(): number | undefined {
    const { registry } = this.state;
    return registry === undefined ? undefined : Number(registry.split(':')[1]);
  }

  private async stopCluster(): Promise<void> {
    const { cluster } = this;
    this.cluster = undefined;
    await cluster?.stop();
  }

  private async host(options: HostingOptions): Promise<HostedCluster> {
    const { directory, relay } = this;
    const { engine } = relay === undefined ? await choosePlacement(directory, options.config) : {};
    if (engine === undefined)
      return startInProcess(directory, options, { relay, machineAddress: process.env['NESTOR_MACHINE_ADDRESS'] });
    const { startInContainer } = await import('../container/start-in-container.js');
    return startInContainer(directory, engine, options);
  }
}
