import { once } from 'node:events';
import { Agent } from 'node:https';
import { connect, createServer, type Socket, type AddressInfo } from 'node:net';
import { type Clock, delay, getOrCreate } from '#machinery';
import { type Address } from '#process';
import { type Counter, type Gauge, type Logger, metricsIn, type Registry, type RunningComponent } from '#telemetry';
import { addressText, Backends, type BackendState } from './backends';
import { checkReady } from './check';

export interface LoadBalancerConfig {
  readonly listen: Address;
  readonly backends: readonly Address[];
  readonly checkIntervalMs: number;
  readonly checkTimeoutMs: number;
  readonly connectTimeoutMs: number;
}

export interface LoadBalancerDependencies {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Registry;
  /** Checks a backend. Default: `checkReady`. Must never reject. */
  readonly check?: (backend: Address, timeoutMs: number, clock: Clock, agent: Agent) => Promise<BackendState>;
}

export interface RunningLoadBalancer extends RunningComponent {
  readonly address: Address;
  /** How many backends are ready. */
  readonly available: () => number;
}

/** Each client needs two file descriptors. Additional connections are closed. */
const MAX_CLIENTS = 8_192;
/** Detects peers that disappeared without closing the connection. */
const KEEP_ALIVE_MS = 30_000;
/** Checks in a row without a response after which connections are closed. A busy gateway misses single checks, but still serves its clients. */
const MAX_MISSED_CHECKS = 3;

/** Forwards TCP connections to the backends round robin. It does not terminate TLS, so it needs no key. */
export async function startLoadBalancer(
  config: LoadBalancerConfig,
  dependencies: LoadBalancerDependencies,
): Promise<RunningLoadBalancer> {
  const balancer = new LoadBalancer(config, dependencies);
  const address = await balancer.listen();
  return { name: 'load-balancer', address, available: () => balancer.available(), stop: () => balancer.stop() };
}

class LoadBalancer {
  private readonly backends: Backends<Address>;
  private readonly server = createServer({ allowHalfOpen: true, pauseOnConnect: true, noDelay: true }, (client) => {
    this.serve(client).catch((error: unknown) => {
      client.destroy();
      this.dependencies.logger.error({ err: error }, 'closed a client connection after an error');
    });
  });
  private readonly clients = new Set<Socket>();
  private readonly upstreams = new Map<Address, Set<Socket>>();
  private readonly stopping = new AbortController();
  private readonly connections: Counter<'backend' | 'outcome'>;
  private readonly ready: Gauge<'backend'>;
  private checking: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly config: LoadBalancerConfig,
    private readonly dependencies: LoadBalancerDependencies,
  ) {
    this.backends = new Backends(config.backends);
    const { counter, gauge } = metricsIn(dependencies.metrics);
    this.connections = counter('load_balancer_connections_total', 'Connections to backends, by outcome', [
      'backend',
      'outcome',
    ]);
    this.ready = gauge('load_balancer_backend_ready', 'Whether the last check found the backend ready', ['backend']);
  }

  async listen(): Promise<Address> {
    const { server, config } = this;
    server.maxConnections = MAX_CLIENTS;
    await once(server.listen(config.listen.port, config.listen.host), 'listening');
    // For instance, no file descriptors are left. The server keeps listening.
    server.on('error', (error) => this.dependencies.logger.error({ err: error }, 'cannot accept a connection'));
    this.checking = Promise.all(config.backends.map((backend) => this.watch(backend)));
    return { host: config.listen.host, port: (server.address() as AddressInfo).port };
  }

  available(): number {
    return this.backends.available();
  }

  async stop(): Promise<void> {
    this.stopping.abort(new Error('the load balancer stops'));
    const closed = this.server.listening
      ? new Promise<void>((resolve) => this.server.close(() => resolve()))
      : Promise.resolve();
    for (const client of this.clients) client.destroy();
    await Promise.all([closed, this.checking]);
  }

  /** Checks one backend periodically until the load balancer stops. */
  private async watch(backend: Address): Promise<void> {
    const { clock, check = checkReady } = this.dependencies;
    const { signal } = this.stopping;
    const agent = new Agent({ keepAlive: true });
    for (let missed = 0; !signal.aborted;) {
      const state = await check(backend, this.config.checkTimeoutMs, clock, agent);
      missed = state === 'dead' ? missed + 1 : 0;
      this.mark(backend, state === 'dead' && missed < MAX_MISSED_CHECKS ? 'draining' : state);
      await delay(clock, this.config.checkIntervalMs, signal).catch(() => undefined);
    }
    agent.destroy();
  }

  private mark(backend: Address, state: BackendState): void {
    this.ready.set({ backend: addressText(backend) }, state === 'ready' ? 1 : 0);
    if (!this.backends.mark(backend, state)) return;
    this.dependencies.logger.info({ backend: addressText(backend), state }, 'the state of a backend has changed');
    if (state !== 'dead') return;
    // Its host may have disappeared without closing connections: clients should notice now and reconnect.
    for (const upstream of this.upstreams.get(backend) ?? []) upstream.destroy();
  }

  private async serve(client: Socket): Promise<void> {
    this.clients.add(client);
    client.once('close', () => this.clients.delete(client));
    client.on('error', () => client.destroy());
    client.setKeepAlive(true, KEEP_ALIVE_MS);
    for (const backend of this.backends.order()) {
      const upstream = await this.connect(backend, client);
      if (client.destroyed || this.stopping.signal.aborted) {
        upstream?.destroy();
        client.destroy();
        return;
      }
      if (upstream !== undefined) return join(client, upstream);
    }
    this.dependencies.logger.warn('closed a client connection: no backend is reachable');
    client.destroy();
  }

  /** Connects to a backend. Resolves to undefined if that fails; no data was sent then, so the next backend can be tried. */
  private connect(backend: Address, client: Socket): Promise<Socket | undefined> {
    const { clock } = this.dependencies;
    const open = getOrCreate(this.upstreams, backend, () => new Set());
    return new Promise((resolve) => {
      const upstream = connect({ ...backend, allowHalfOpen: true, noDelay: true });
      const settle = (outcome: 'connected' | 'failed'): void => {
        timer.cancel();
        client.off('close', onGone);
        this.connections.inc({ backend: addressText(backend), outcome });
        resolve(outcome === 'connected' ? upstream : undefined);
      };
      const onGone = (): void => void upstream.destroy();
      const timer = clock.setTimer(this.config.connectTimeoutMs, onGone);
      client.once('close', onGone);
      open.add(upstream);
      upstream.setKeepAlive(true, KEEP_ALIVE_MS);
      upstream.once('connect', () => {
        upstream.off('close', onClosed);
        settle('connected');
      });
      const onClosed = (): void => settle('failed');
      upstream.once('close', onClosed);
      upstream.once('close', () => open.delete(upstream));
      // Handled by the 'close' event that follows.
      upstream.on('error', () => upstream.destroy());
    });
  }
}

/** Forwards data in both directions. Either side may half-close; when one connection closes, the other is closed too. */
function join(client: Socket, upstream: Socket): void {
  for (const [from, to] of [
    [client, upstream],
    [upstream, client],
  ] as const) {
    from.pipe(to);
    // After a regular end, received data is still delivered. After an error, the other connection is destroyed.
    from.once('close', () => (from.errored === null ? to.destroySoon() : to.destroy()));
  }
}
