import { readFile } from 'node:fs/promises';
import { errorMessage, systemClock } from '#machinery';
import { hostAddresses } from '#process';
import { Relay } from '#runtime';
import { type LocalStore, type SnapshotDownload } from '#store';
import { type Logger } from '#telemetry';
import { nextAddress } from './address-change';
import { ineffectiveVariables, type RunningCluster, settingsFromEnvironment, startCluster } from '../cluster/cluster';
import { type ClusterState, stateOnDisk } from '../cluster/cluster-state';
import { type UpOptions } from '../commands/up';
import { type ClusterReport } from '../data-directory/control-socket';
import { type DataDirectory } from '../data-directory/data-directory';
import { DiskReserve } from '../data-directory/disk-reserve';
import { ineffectiveOptions } from './ineffective-options';
import { hasStoreMembers, stateInStoreMembers } from '../cluster/member-state';
import { ownNamespace } from '../rootless/rootless';
import { UserError } from '../user-error';

/** How long `nestor status` shows an exception that nothing has handled. */
const internalErrorMs = 300_000;

/** The cluster in the process of `nestor up`: starts it with its optional services, follows the machine's address, and reports on it. */
export class ClusterRun {
  private readonly state: { -readonly [K in keyof ClusterReport]: ClusterReport[K] };
  private readonly reserve: DiskReserve;
  private readonly optionNotes: readonly string[];
  private cluster: RunningCluster | undefined;
  private store: LocalStore | undefined;
  private storeFailure: string | undefined;
  private internalError: { readonly text: string; readonly at: number } | undefined;

  constructor(
    private readonly directory: DataDirectory,
    private options: UpOptions,
    private readonly logger: Logger,
    private readonly signal: AbortSignal,
  ) {
    this.reserve = new DiskReserve(directory.reserveFile);
    this.optionNotes = ineffectiveOptions(options);
    this.state = {
      pid: process.pid,
      phase: 'starting',
      activity: 'starting',
      server: `https://127.0.0.1:${options.port}`,
      kubeconfig: directory.kubeconfig,
      ...nodesOf(options),
      startedAt: Date.now(),
      notes: [],
    };
  }

  report(): ClusterReport {
    const { cluster, storeFailure, internalError } = this;
    const problems = [...(cluster?.problems() ?? [])];
    if (storeFailure !== undefined) problems.unshift(`the store has stopped; restart the cluster: ${storeFailure}`);
    if (internalError !== undefined && Date.now() - internalError.at < internalErrorMs)
      problems.push(internalError.text);
    return { ...this.state, problems, refusedWrites: cluster?.refusedWrites() ?? [] };
  }

  /** Undefined if the store is not in this process. */
  snapshot(): Promise<SnapshotDownload> | undefined {
    return this.store?.administration.snapshot();
  }

  /** Records an exception that nothing has handled. It ends only the work in which it occurred, and not the API server. */
  noteInternalError(error: unknown, origin: string): void {
    this.logger.error({ err: error }, origin);
    this.internalError = { text: `internal error, see ${this.directory.logFile}: ${String(error)}`, at: Date.now() };
    console.error(`nestor: ${this.internalError.text}`);
  }

  async start(): Promise<void> {
    const { options, state, logger, signal } = this;
    const namespace = ownNamespace();
    const cluster = await startCluster({
      state: await this.clusterState(),
      port: options.port,
      ...nodesOf(options),
      isFederation: options.federation,
      isDualStack: options.dualStack,
      gatewayWorkers: options.gatewayWorkers,
      bus: options.bus,
      featureGates: options.featureGates?.split(','),
      enabledAdmissionPlugins: options.enableAdmissionPlugins?.split(','),
      settings: { ...settingsFromEnvironment(process.env), ...(await readSettings(options)) },
      ...(namespace === undefined ? {} : { relay: new Relay(namespace) }),
      logger,
      signal,
      progress: (activity) => {
        state.activity = activity;
        console.log(`  ${((Date.now() - state.startedAt) / 1000).toFixed(1).padStart(5)} s  ${activity}`);
      },
    });
    this.cluster = cluster;
    await Promise.all([this.startServices(cluster), this.fillReserve()]);
    const { server, runtime } = cluster;
    const notes = [...cluster.notes, ...this.optionNotes, ...ineffectiveVariables(process.env)];
    Object.assign(state, { phase: 'ready', activity: '', server, runtime, notes });
  }

  /**
   * Restarts the components whenever the machine's address changes, until the signal aborts. The address is in certificates, Nodes,
   * endpoints and packet filter rules, and a start brings all of them up to date. Containers keep running.
   */
  async followAddress(): Promise<void> {
    const { signal, state } = this;
    for (let isReplacement = false; this.cluster !== undefined; isReplacement = true) {
      const { hostIp: current, server } = this.cluster;
      const addresses = (): readonly string[] => this.machineAddresses() ?? [current];
      const address = await nextAddress({ current, isReplacement, addresses, clock: systemClock, signal });
      if (address === undefined) return;
      this.logger.warn({ from: current, to: address }, "the machine's address has changed; restarting the components");
      const { httpPort = 0, httpsPort = 0 } = state.ingress ?? {};
      this.options = {
        ...this.options,
        port: Number(new URL(server).port || 443),
        ingressHttpPort: httpPort,
        ingressHttpsPort: httpsPort,
        dashboard: state.dashboard?.url !== undefined,
      };
      Object.assign(state, { phase: 'starting', activity: `moving to ${address}`, dashboard: undefined });
      await this.stopCluster();
      await this.start();
    }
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
      state.dashboard = { url: await cluster.startDashboard() };
    } catch (error) {
      this.logger.error({ err: error }, 'the dashboard does not start');
      state.dashboard = { error: errorMessage(error) };
    }
  }

  /** Never rejects. */
  async startLogs(): Promise<void> {
    try {
      await this.cluster?.startLogs();
      this.state.logsError = undefined;
      if (this.cluster !== undefined) this.options = { ...this.options, logs: true };
    } catch (error) {
      this.logger.error({ err: error }, 'the log service does not start');
      this.state.logsError = errorMessage(error);
    }
  }

  private async startServices(cluster: RunningCluster): Promise<void> {
    const { options, state } = this;
    if (options.logs) {
      state.activity = 'starting the log service';
      await cluster.startLogs();
    }
    if (options.ingress) {
      state.activity = 'starting the ingress';
      state.ingress = await cluster.startIngress({
        httpPort: options.ingressHttpPort,
        httpsPort: options.ingressHttpsPort,
      });
    }
    if (options.dashboard) {
      state.activity = 'starting the dashboard';
      await this.startDashboard();
    }
  }

  /** Undefined if they do not matter, or cannot be read, as when the process has run out of file descriptors. */
  private machineAddresses(): readonly string[] | undefined {
    // In a user namespace the node has an address of its own.
    if (ownNamespace() !== undefined) return undefined;
    try {
      return hostAddresses();
    } catch (error) {
      this.logger.warn({ err: error }, "cannot read the machine's addresses");
      return undefined;
    }
  }

  private async fillReserve(): Promise<void> {
    await this.reserve.fill().catch((error: unknown) => this.logger.warn({ err: error }, 'cannot reserve disk space'));
  }

  private async stopCluster(): Promise<void> {
    const { cluster } = this;
    this.cluster = undefined;
    await cluster?.stop();
  }

  private async clusterState(): Promise<ClusterState> {
    const { directory, options } = this;
    if (options.ha || (await hasStoreMembers(directory))) {
      return stateInStoreMembers(directory, { logLevel: options.logLevel, say: (line) => console.log(line) });
    }
    this.storeFailure = undefined;
    return stateOnDisk(directory, {
      files: await this.reserve.fileSystem(),
      onStore: (store) => (this.store = store),
      onFailure: ({ message }) => (this.storeFailure = message),
    });
  }
}

/** The control plane of a federation has no nodes. */
function nodesOf({ federation, runtime, nodes }: UpOptions): Pick<UpOptions, 'runtime' | 'nodes'> {
  return federation ? { runtime: 'fake', nodes: 0 } : { runtime, nodes };
}

/** The settings of components that have an option. */
async function readSettings({ schedulerConfig }: UpOptions): Promise<Readonly<Record<string, string>>> {
  if (schedulerConfig === undefined) return {};
  try {
    return { SCHEDULER_CONFIG_FILE: await readFile(schedulerConfig, 'utf8') };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new UserError(`cannot read ${schedulerConfig}, the file of --scheduler-config (${code})`, { cause: error });
  }
}
