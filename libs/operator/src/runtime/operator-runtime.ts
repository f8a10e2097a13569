import { randomUUID } from 'node:crypto';
import { hostname } from 'node:os';
import { type DynamicModule, Module, type Type } from '@nestjs/common';
import { ModuleRef } from '@nestjs/core';
import { type Connection, createTransportClient, type ObjectClient } from '#client';
import {
  alwaysLeader,
  cacheSelectorOf,
  type ControllerDependencies,
  createActionRecorder,
  createEventRecorder,
  createWatchInformerFactory,
  type LeaderElector,
  leaseElector,
  startController,
} from '#controller';
import { errorMessage, ignoring, systemClock, unlessAborted } from '#machinery';
import { startHealthServer } from '#process';
import { createLogger, type Logger, Registry, type RunningComponent } from '#telemetry';
import { KubeClient, type KubeClientOptions } from '../kube-client';
import { type ClientConfigOf } from '../manifests/api-extensions';
import { convertedCrds, type OperatorDefinition } from '../operator-definition';
import { type Invoke, reviewersOf } from '../webhooks/reviews';
import { startWebhookServer, type WebhookServer } from '../webhooks/webhook-server';
import { install, uninstall } from './install';
import { Leadership } from './leadership';
import { MonitoredConnection } from './monitored-connection';
import { ScopedClock } from './scoped-clock';
import { CertificateSync, certifyLocally, loopback } from './serve-webhooks';
import { type StartOptions } from './start-options';

export interface RuntimeOptions extends StartOptions {
  readonly connection: Connection;
  readonly namespace: string;
  readonly onStopped: () => Promise<void>;
}

interface Stoppable {
  stop(): Promise<void>;
}

@Module({})
class OperatorRootModule {}

/** Gives `startController` its dependencies for any Kubernetes, and owns all that an operator runs. Implements `RunningOperator`. */
export class OperatorRuntime {
  healthPort: number | undefined;
  private readonly metrics = new Registry();
  private readonly killing = new AbortController();
  private readonly effects: { clock: ScopedClock; random: () => number; logger: Logger };
  private readonly connection: MonitoredConnection;
  /** For the Lease, events and the webhooks' setup, which go on when the Lease is lost. */
  private readonly ownClient: ObjectClient;
  private readonly client: ObjectClient;
  private readonly leadership: Leadership;
  private readonly informers: ReturnType<typeof createWatchInformerFactory>;
  private readonly servers: Stoppable[] = [];
  private controller: RunningComponent | undefined;
  private certificates: CertificateSync | undefined;
  private providers: ModuleRef | undefined;
  /** Where `install` has registered the webhooks. */
  private localUrl: string | undefined;
  private started: Promise<void> | undefined;
  private stopped: Promise<void> | undefined;

  constructor(
    private readonly operator: OperatorDefinition,
    private readonly options: RuntimeOptions,
  ) {
    const { metrics } = this;
    const effects = (this.effects = {
      clock: new ScopedClock(options.clock ?? systemClock),
      random: options.random ?? Math.random,
      logger: options.logger ?? createLogger(operator.name, { level: 'warn', destination: process.stderr }),
    });
    const connection = (this.connection = new MonitoredConnection(options.connection, { ...effects, metrics }));
    this.ownClient = createTransportClient(connection, effects);
    this.leadership = new Leadership(this.createElector(), operator.name, metrics);
    const client = (this.client = createTransportClient(this.leadership.fenced(connection), effects));
    this.informers = createWatchInformerFactory({
      ...effects,
      client,
      connection,
      namespace: options.watchNamespace,
      selectors: operator.caches,
    });
  }

  /** After a failure, `stop` releases what has started. */
  start(module: Type<unknown>): Promise<void> {
    return (this.started = this.startParts(module));
  }

  private async startParts(module: Type<unknown>): Promise<void> {
    const { operator, options } = this;
    if (options.healthPort !== undefined) await this.serveHealth(options.healthPort);
    if (options.install === true) await this.installLocally();
    const dependencies = this.createDependencies();
    const root = this.rootModule(module, dependencies);
    this.controller = await startController({
      name: operator.name,
      module: root,
      dependencies,
      killed: this.killing.signal,
    });
    const isDeployed = options.install !== true && options.webhookPort !== undefined;
    if (isDeployed && operator.hooks.length > 0) await this.serveInCluster(options.webhookPort);
  }

  get<T>(token: Type<T> | string | symbol): T {
    if (this.providers === undefined) throw new Error('the operator has not started yet');
    return this.providers.get(token, { strict: false });
  }

  isLeader(): boolean {
    return this.leadership.isLeader;
  }

  isIdle(): boolean {
    return this.stopped !== undefined || (this.connection.isIdle && this.controller?.isIdle?.() === true);
  }

  problems(): string[] {
    const ofWebhooks = this.certificates?.problem ?? [];
    return this.informers.problems().concat(ofWebhooks, this.controller?.problems?.() ?? []);
  }

  stop(): Promise<void> {
    return (this.stopped ??= this.shutDown());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  kill(): Promise<void> {
    this.killing.abort(new Error('the operator was killed'));
    this.effects.clock.close();
    void this.connection.close();
    return this.stop();
  }

  private async shutDown(): Promise<void> {
    try {
      if (this.localUrl !== undefined) await this.uninstallLocally(this.localUrl);
      await this.controller?.stop();
    } finally {
      this.effects.clock.close();
      await this.informers.stop();
      await this.connection.close();
      await Promise.all(this.servers.map((server) => server.stop()));
      await this.options.onStopped();
    }
  }

  private createElector(): LeaderElector {
    const { leaderElection = false, namespace } = this.options;
    if (leaderElection === false) return alwaysLeader();
    const { identity = `${hostname()}_${randomUUID()}`, ...times } = leaderElection === true ? {} : leaderElection;
    const lease = { namespace, name: this.operator.name };
    return leaseElector({ ...times, ...this.effects, client: this.ownClient, lease, identity });
  }

  /** The recorders need no stop of their own: they end with the clock and the connection. */
  private createDependencies(): ControllerDependencies {
    const { client, informers, metrics, effects } = this;
    const writer = { ...effects, client: this.ownClient };
    return {
      ...{ ...effects, client, informers, metrics },
      elector: this.leadership,
      // About two seconds. After that, an object that a reconciler reads is more likely missing than late.
      quietRetries: 9,
      reconcileTimeoutMs: 10 * 60_000,
      recorder: (component) => createEventRecorder({ ...writer, component }),
      actionRecorder: (component) => createActionRecorder({ ...writer, component, host: hostname() }),
    };
  }

  /** The operator's module, with `KubeClient` for all of its providers. */
  private rootModule(module: Type<unknown>, dependencies: ControllerDependencies): DynamicModule {
    const { name, owned, caches } = this.operator;
    const { client, clock, informers } = dependencies;
    const findOwned: KubeClientOptions['findOwned'] = async ({ group, plural }, key) => {
      const resource = owned.find((each) => each.group === group && each.plural === plural);
      if (resource === undefined) return undefined;
      const cached = informers.informer(resource).lister.get(key.namespace, key.name);
      // A selector hides the objects of others from the cache.
      return cached ?? (cacheSelectorOf(caches, resource) && ignoring(client.get(resource, key), 'NotFound'));
    };
    const useFactory = (providers: ModuleRef): KubeClient => {
      this.providers = providers;
      return new KubeClient({ client, clock, recorder: dependencies.recorder(name), fieldManager: name, findOwned });
    };
    const provider = { provide: KubeClient, inject: [ModuleRef], useFactory };
    return {
      module: OperatorRootModule,
      global: true,
      imports: [module],
      providers: [provider],
      exports: [KubeClient],
    };
  }

  private async serveHealth(port: number): Promise<void> {
    const check = (): void => {
      if (!this.isReady()) throw new Error('not ready');
    };
    const server = await startHealthServer({
      address: { host: '', port },
      checks: [{ name: 'operator', on: ['readyz'], check }],
      metrics: this.metrics,
      pages: new Map(),
      logger: this.effects.logger,
    });
    this.servers.push(server);
    this.healthPort = server.address.port;
  }

  private isReady(): boolean {
    if (this.controller === undefined) return false;
    // Listing may need the conversion webhook, and the API calls only pods that are ready.
    if (convertedCrds(this.operator).length > 0) return this.certificates?.problem === undefined;
    return this.problems().length === 0;
  }

  private async serveWebhooks(port: number, host?: string): Promise<WebhookServer> {
    const { logger } = this.effects;
    const invoke: Invoke = async ({ type, method }, ...parameters) => {
      // `install` registers the webhooks before their providers exist.
      await this.started;
      return this.get(type as Type<Record<string, (...given: unknown[]) => unknown>>)[method]!(...parameters);
    };
    const reviewers = reviewersOf(this.operator.hooks, invoke, logger, this.operator.finalizers);
    const server = await startWebhookServer({ host, port, reviewers, logger });
    this.servers.push(server);
    return server;
  }

  private async serveInCluster(port: number): Promise<void> {
    const { operator, ownClient: client, effects, options } = this;
    const server = await this.serveWebhooks(port);
    this.certificates = new CertificateSync({ ...effects, operator, server, client, namespace: options.namespace });
    void this.certificates.run();
  }

  private async installLocally(): Promise<void> {
    const { operator, ownClient: client, effects } = this;
    const { webhookPort = 0, watchNamespace } = this.options;
    const clientConfigOf: ClientConfigOf =
      operator.hooks.length === 0 ? () => ({}) : await certifyLocally(await this.serveWebhooks(webhookPort, loopback));
    // Before `install`, which may fail halfway.
    this.localUrl = clientConfigOf('/').url;
    await install(operator, { client, clock: effects.clock, clientConfigOf, watchNamespace });
  }

  private async uninstallLocally(url: string): Promise<void> {
    const { signal } = this.killing;
    // In real time: the cluster of a test may have stopped, and its clock with it.
    const client = createTransportClient(this.connection, { ...this.effects, clock: systemClock });
    await unlessAborted(signal, () => uninstall(this.operator, client, url)).catch((error: unknown) => {
      if (!signal.aborted) this.effects.logger.warn(`the webhook configurations remain: ${errorMessage(error)}`);
    });
  }
}
