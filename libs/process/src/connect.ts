import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { pid } from 'node:process';
import { type Bus, type BusFailover, type BusIdentity, type BusTls, createNatsBus } from '#bus';
import { type ReplicaState } from '#bus/usage';
import { createBusClient, type KnownServers, obtainBusIdentity } from '#client';
import {
  alwaysLeader,
  createInformerFactory,
  ElectionGroup,
  type LeaderElector,
  leaseElector,
  type Projection,
} from '#controller';
import { Registry, renderMetrics } from '#telemetry';
import { ClientFactory } from './client-factory';
import { type busSettings, type controllerSettings, type natsSettings } from './common-settings';
import { processUser, sharedLease } from './component';
import { ComponentDependencies } from './component-dependencies';
import { hostAddresses } from './host-addresses';
import { type ProcessContext } from './process-context';
import { ProcessReporter } from './process-reporter';
import { SettingsError } from './settings';
import { readVersion } from './version';

type BusProcess = ProcessContext<typeof natsSettings>;
type Process = ProcessContext<typeof busSettings>;
type ElectedProcess = ProcessContext<typeof controllerSettings>;

const DEFAULT_NATS = 'nats://127.0.0.1:4222';

/**
 * The server URLs that a process's first leader-elected component polls, and the others copy. The key is the process's stop
 * signal.
 */
const polledServers = new WeakMap<AbortSignal, KnownServers>();
/** By the process's stop signal. A group uses the connection and the timings of its first component, which stops last. */
const electionGroups = new WeakMap<AbortSignal, ElectionGroup>();

export interface ProcessIdentity {
  /** Credentials of the connection. Absent if the broker does not authenticate clients. */
  readonly bus?: BusIdentity;
  /** Its brokers are used if NATS_URL is not set. */
  readonly servers?: KnownServers;
  /** The user for the requests of informers. */
  readonly readsAs: string;
  /** Certificates for the connection to the broker. Called for every connection. Default: those of TLS_CERT_FILE. */
  readonly tls?: () => BusTls;
}

interface InformerSettings extends Pick<ProcessIdentity, 'readsAs'> {
  readonly projections?: readonly Projection[] | undefined;
}

/**
 * Connects to the broker, and waits for it without a limit. Without an identity the broker must be on a loopback address, because it accepts
 * any client. The connection is closed after all other components have stopped and all messages have been sent.
 * @param polled lists of servers to copy, instead of asking the gateway for them
 */
export async function connectBus(
  process: BusProcess,
  who: Omit<ProcessIdentity, 'readsAs'> = {},
  polled?: KnownServers,
): Promise<Bus> {
  const { name, settings, logger, add, signal } = process;
  const { bus: identity, tls = ownTls(process) } = who;
  const known = who.servers?.gateways.length ? who.servers : undefined;
  const reported = (): readonly string[] => nearestFirst(who.servers?.brokers ?? [], process.random);
  const servers = settings.NATS_URL ?? (who.servers?.brokers.length ? reported() : [DEFAULT_NATS]);
  const failover: BusFailover | undefined = known && {
    isLocal,
    onServersChanged: (listener) => known.onChange(() => listener(settings.NATS_URL ?? reported())),
  };
  const remote = servers.find((server) => !isLoopback(server));
  if (identity === undefined && remote !== undefined) {
    throw new SettingsError([
      `NATS_URL is ${remote}, but without an identity (API_SERVERS, TLS_CERT_FILE) NATS must be on 127.0.0.1.`,
    ]);
  }
  logger.info({ servers }, 'connecting to NATS');
  const connecting = createNatsBus({
    servers,
    name: `${name} on ${hostname()}`,
    logger,
    failover,
    ...(identity === undefined ? {} : { identity, ...(tls === undefined ? {} : { tls }) }),
  });
  const bus = await untilAborted(connecting, signal);
  const stopFollowing = polled === undefined ? known?.follow(bus) : known?.copy(polled);
  const close = async (): Promise<void> => {
    stopFollowing?.();
    await bus.flush();
    await bus.close();
  };
  add({ name: 'bus', stop: close });
  return bus;
}

/** Connects a component without leader election. @param identity default: that of the component's certificate */
export async function connect(
  process: Process,
  identity?: ProcessIdentity,
  projections?: readonly Projection[],
): Promise<ComponentDependencies> {
  const who = identity ?? (await ownIdentity(process));
  const bus = await connectBus(process, who);
  const clients = new ClientFactory({ bus, clock: process.clock, random: process.random, ...senderOf(who) });
  const found = dependencies(process, bus, clients, { ...who, projections }, alwaysLeader);
  // Other identities are those of nodes, whose agents have servers for their metrics.
  if (identity === undefined) reportMetrics(process, who, found, () => found.readState([], process.listAdded()));
  return found;
}

/**
 * Connects a component with leader election. It competes for the lease `kube-system/<name>` as `user`, and sends the term in which it leads
 * with all of its writes.
 * @param projections what its informers keep of some resources
 */
export async function connectElected(
  process: ElectedProcess,
  user: string,
  projections?: readonly Projection[],
): Promise<ComponentDependencies> {
  const { name, settings, clock, random, logger } = process;
  const [leaseDurationMs, renewDeadlineMs] = [settings.LEASE_DURATION, settings.RENEW_DEADLINE];
  if (renewDeadlineMs >= leaseDurationMs) {
    throw new SettingsError(['RENEW_DEADLINE must be less than LEASE_DURATION, or two could lead at once.']);
  }
  const who = await ownIdentity(process);
  // Polling also detects an unresponsive gateway. Components with leader election can skip it, because their Lease requests do the
  // same while they write.
  const polled = polledServers.get(process.signal);
  if (polled === undefined && who.servers?.gateways.length) polledServers.set(process.signal, who.servers);
  const bus = await connectBus(process, who, polled);
  const options = {
    client: createBusClient({
      bus,
      user,
      ...senderOf(who),
      clock,
      random,
      userAgent: `${name}/v1.36.2`,
      deadlineMs: renewDeadlineMs / 2,
    }),
    identity: `${hostname()}_${randomUUID()}`,
    clock,
    random,
    logger,
    leaseDurationMs,
    renewDeadlineMs,
    retryPeriodMs: settings.RETRY_PERIOD,
    isAlone: () => settings.ONLY_REPLICA || who.servers?.gateways.length === 1,
  };
  const namespace = 'kube-system';
  if (settings.SHARED_ELECTION && !electionGroups.has(process.signal)) {
    const shared = leaseElector({ ...options, lease: { namespace, name: sharedLease } });
    electionGroups.set(process.signal, process.add(new ElectionGroup(shared)));
  }
  const group = settings.SHARED_ELECTION ? electionGroups.get(process.signal) : undefined;
  const elector = leaseElector({ ...options, lease: { namespace, name }, group });
  const clients = new ClientFactory({ bus, clock, random, fence: () => elector.fence?.(), ...senderOf(who) });
  const found = dependencies(process, bus, clients, { ...who, projections }, () => elector);
  reportMetrics(process, who, found, () => ({
    ...found.readState([], process.listAdded()),
    isLeading: elector.isLeading?.(),
  }));
  return found;
}

/** Connects a component that only reports its metrics. */
export async function connectReporter(process: Process): Promise<void> {
  const who = await ownIdentity(process);
  const bus = await connectBus(process, who);
  const version = readVersion();
  const state = (): ReplicaState => ({ ...bus.readTraffic?.(), time: process.clock.now(), version });
  reportMetrics(process, who, { bus, metrics: new Map() }, state);
}

function reportMetrics(
  process: Process,
  who: ProcessIdentity,
  { bus, metrics: programs }: Pick<ComponentDependencies, 'bus' | 'metrics'>,
  state: () => ReplicaState,
): void {
  const { name, metrics, clock, logger, settings } = process;
  const job = (): string => [...programs.keys()][0] ?? name;
  const instance = `${hostname()}:${settings.HEALTH_ADDRESS.port || pid}`;
  const user = who.bus?.user ?? processUser(name);
  process.add(
    new ProcessReporter({ bus, user, instance, job, state, metrics: () => renderMetrics(metrics), clock, logger }),
  );
}

/** Obtains credentials for the bus from a gateway, with the certificate of the process. Without API_SERVERS the result has no credentials. */
async function ownIdentity(process: Process): Promise<ProcessIdentity> {
  const { name, readsAs, settings, clock, random, logger, signal } = process;
  const { API_SERVERS: apiServers, TLS_CA_FILE: caPem } = settings;
  if (apiServers === undefined) return { readsAs };
  const pair = process.keyPair('TLS_CERT_FILE', 'TLS_KEY_FILE');
  if (caPem === undefined || pair === undefined) {
    throw new SettingsError(['API_SERVERS is set: TLS_CA_FILE, TLS_CERT_FILE and TLS_KEY_FILE must be, too.']);
  }
  logger.info({ servers: apiServers }, 'requesting credentials for the bus');
  const bus = await obtainBusIdentity({
    servers: apiServers,
    tls: () => ({ caPem: process.currentFile('TLS_CA_FILE') ?? caPem, ...pair }),
    user: processUser(name),
    userAgent: `${name}/v1.36.2`,
    clock,
    random,
    logger,
    signal,
  });
  process.add({ name: 'bus identity', stop: () => Promise.resolve(bus.stop()) });
  return { bus, readsAs, servers: bus.servers };
}

/** Each connection reads the CAs again, so that a rotation needs no restart of the ingress. */
function ownTls({ settings, keyPair, currentFile }: BusProcess): (() => BusTls) | undefined {
  const { TLS_CA_FILE: caPem } = settings;
  const pair = keyPair('TLS_CERT_FILE', 'TLS_KEY_FILE');
  return caPem === undefined ? undefined : () => ({ caPem: currentFile('TLS_CA_FILE') ?? caPem, ...pair });
}

function senderOf({ bus }: ProcessIdentity): { sender?: string } {
  return bus === undefined ? {} : { sender: bus.user };
}

/** The broker on this machine comes first: it does not fail with another machine. The others are shuffled, to spread the clients. */
function nearestFirst(servers: readonly string[], random: () => number): string[] {
  return servers
    .map((url) => ({ url, rank: isLocal(url) ? -1 : random() }))
    .sort((a, b) => a.rank - b.rank)
    .map(({ url }) => url);
}

function isLocal(server: string): boolean {
  return hostAddresses().includes(new URL(server).hostname);
}

function isLoopback(server: string): boolean {
  const { hostname: host } = new URL(server);
  return host === 'localhost' || host === '[::1]' || /^127\./.test(host);
}

function dependencies(
  process: Process,
  bus: Bus,
  clients: ClientFactory,
  { readsAs, projections = [] }: InformerSettings,
  elector: () => LeaderElector,
): ComponentDependencies {
  const { clock, random, logger, settings } = process;
  const keyPair = process.keyPair('TLS_CERT_FILE', 'TLS_KEY_FILE');
  const { TLS_CA_FILE: caPem } = settings;
  const informers = createInformerFactory({
    bus,
    client: clients.as(readsAs, process.name),
    clock,
    random,
    logger,
    dropsManagedFields: true,
    projections,
  });
  process.add({ name: 'informers', stop: () => informers.stop() });
  process.ready('informer-sync', () => {
    const missing = informers.unsynced();
    if (missing.length > 0) throw new Error(`not in sync yet: ${missing.join(', ')}`);
  });
  process.page('/debug/informers', () => informers.dump());
  // The first component uses the registry of the process; additional ones, such as simulated nodes, get their own.
  const registries = [process.metrics];
  return process.add(
    new ComponentDependencies({
      bus,
      clients,
      informers,
      clock,
      random,
      logger,
      elector,
      ...(keyPair === undefined || caPem === undefined ? {} : { serving: { keyPair, caPem } }),
      metrics: () => registries.pop() ?? new Registry(),
    }),
  );
}

/** Rejects if the process is stopped first. A connection that is established afterwards is closed. */
function untilAborted(connecting: Promise<Bus>, signal: AbortSignal): Promise<Bus> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => reject(signal.reason as Error);
    if (signal.aborted) onAbort();
    signal.addEventListener('abort', onAbort, { once: true });
    connecting.then((bus) => {
      signal.removeEventListener('abort', onAbort);
      if (signal.aborted) void bus.close();
      resolve(bus);
    }, reject);
  });
}
