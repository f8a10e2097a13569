import { type DynamicModule, type INestApplicationContext, type Type } from '@nestjs/common';
import { type AbstractHttpAdapter, DiscoveryService, NestFactory } from '@nestjs/core';
import type { CustomTransportStrategy, MicroserviceOptions } from '@nestjs/microservices';
import { type Resource } from '#api';
import { type KubernetesObject, asError, unlessAborted, waitAtMost, inTimeSlice } from '#machinery';
import { type RunningComponent } from '#telemetry';
import { type ControllerDependencies } from './dependencies';
import { type Informer, type InformerFactory } from './informer';
import { ControllerModule } from './injection';
import { ReconcileTimeouts } from './reconcile-timeouts';
import { type KeyReconciler, ReconcilerBinding, reconcilerOptions } from './reconciler';
import { runReconciler } from './run-reconciler';
import { LoopSupervisor } from './supervisor';
import { type Watches } from './watches';
import { WorkQueue } from './work-queue';
import { type WorkQueueMetrics, workQueueMetrics } from './work-queue-metrics';

/** How long `stop` waits for running `reconcile` calls. */
const stopTimeoutMs = 5000;

export interface ControllerOptions {
  /** `replicaset-controller`: in logs and as the component's name. */
  readonly name: string;
  /** The app's Nest module; each provider decorated with `@Reconciler` gets a queue and workers. */
  readonly module: Type<unknown> | DynamicModule;
  readonly dependencies: ControllerDependencies;
  /** For `@InjectConfig()`. */
  readonly config?: object;
  /** Serves the Nest controllers of the module. The module decides when it listens, and `stop` closes it. */
  readonly httpAdapter?: AbstractHttpAdapter;
  /** Delivers messages to the `@MessagePattern` and `@EventPattern` methods of the module, on every replica. */
  readonly transport?: CustomTransportStrategy;
  /** Once this aborts, `stop` does not wait for running `reconcile` calls. */
  readonly killed?: AbortSignal;
}

/**
 * Starts a controller: builds its Nest application context, connects its reconcilers to informers, and runs them while this replica leads
 * and its informers have synced. Resolves without waiting for leadership or synced informers.
 */
export async function startController(options: ControllerOptions): Promise<RunningComponent> {
  const { name } = options;
  const informers = new TrackedInformers(options.dependencies.informers);
  const dependencies = { ...options.dependencies, informers };
  const loops = new Map<Type<unknown>, ControlLoop>();
  const loopOf = (type: Type<unknown>): ControlLoop =>
    loops.get(type) ?? loops.set(type, new ControlLoop(type, dependencies)).get(type)!;
  const watchesOf = (type: Type<unknown>): Watches => loopOf(type).binding.watches;
  const sources = { dependencies, config: options.config ?? {}, watchesOf };
  const context = await createContext(ControllerModule.root(options.module, sources), options);
  const parts = findReconcilers(context).map(({ type, instance }) => {
    const loop = loopOf(type);
    return { loop, reconciler: loop.binding.start(instance, dependencies.client) };
  });

  const supervisor = new LoopSupervisor(dependencies);
  const leading = dependencies.elector.run(async (signal, since) => {
    // With older caches the reconcilers would repeat writes of the previous leader.
    await untilAborted(() => informers.synced(since), signal);
    if (signal.aborted) return;
    dependencies.logger.info({ controller: name }, 'leading');
    // A server without reconcilers would otherwise give up its lease, and acquire it again at once.
    if (parts.length === 0) await untilAborted(() => new Promise(() => undefined), signal);
    await Promise.all(
      parts.map(({ loop, reconciler }) =>
        supervisor.run(`controller ${loop.binding.options.name}`, signal, (term) => loop.lead(reconciler, term)),
      ),
    );
  });
  leading.catch((error: unknown) =>
    dependencies.logger.error({ controller: name, err: error }, 'leader election ended'),
  );

  let stopped: Promise<void> | undefined;
  const stop = async (): Promise<void> => {
    for (const { loop } of parts) loop.binding.watches.close();
    const ended = Promise.allSettled([dependencies.elector.stop(), leading]);
    const awaited = untilAborted(() => ended, options.killed ?? new AbortController().signal).then(() => true);
    if ((await waitAtMost(dependencies.clock, stopTimeoutMs, awaited)) === undefined) {
      dependencies.logger.warn({ controller: name }, 'stopped although a reconcile call has not returned');
    }
    for (const { loop } of parts) loop.close();
    await context.close();
  };
  const isIdle = (): boolean => parts.every(({ loop }) => loop.isIdle);
  const countQueued = (): number => parts.reduce((sum, { loop }) => sum + loop.queued, 0);
  return { name, isIdle, countQueued, problems: () => supervisor.problems(), stop: () => (stopped ??= stop()) };
}

async function createContext(
  root: DynamicModule,
  { httpAdapter, transport: strategy }: ControllerOptions,
): Promise<INestApplicationContext> {
  const options = { logger: false, abortOnError: false } as const;
  if (httpAdapter !== undefined) {
    const application = await NestFactory.create(root, httpAdapter, { ...options, bodyParser: false });
    if (strategy !== undefined) await application.connectMicroservice({ strategy }).listen();
    return application.init();
  }
  if (strategy === undefined) return NestFactory.createApplicationContext(root, options);
  const service = await NestFactory.createMicroservice<MicroserviceOptions>(root, { ...options, strategy });
  await service.listen();
  return service;
}

/** The queue and the workers of one reconciler. A standby replica has no queue, only its informers. */
class ControlLoop {
  readonly binding: ReconcilerBinding;
  private readonly metrics: WorkQueueMetrics;
  private queue: WorkQueue | undefined;

  constructor(
    type: Type<unknown>,
    private readonly dependencies: ControllerDependencies,
  ) {
    this.binding = new ReconcilerBinding(type, dependencies.informers, {
      add: (key) => this.queue?.add(key),
      addAfter: (key, milliseconds) => this.queue?.addAfter(key, milliseconds),
      cancelDelay: (key) => this.queue?.cancelDelay(key),
    });
    this.metrics = workQueueMetrics(dependencies.metrics, this.binding.options.name);
  }

  get isIdle(): boolean {
    return this.queue?.idle ?? true;
  }

  get queued(): number {
    return this.queue?.length ?? 0;
  }

  /** Runs until the signal aborts and the last call has returned. Each term starts with the keys of all objects, as after a process start. */
  async lead(reconciler: Required<KeyReconciler>, signal: AbortSignal): Promise<void> {
    const { clock, random, metrics, quietRetries, reconcileTimeoutMs = Infinity } = this.dependencies;
    const { name, workers = 8, retryDelayMs, timeoutMs = reconcileTimeoutMs } = this.binding.options;
    // A run that has thrown leaves its queue.
    this.close();
    const queue = (this.queue = new WorkQueue({ clock, random, metrics: this.metrics, baseDelayMs: retryDelayMs }));
    reconciler.lead(signal);
    this.binding.watches.replay();
    const logger = this.dependencies.logger.child({ controller: name });
    const limit = { name, timeoutMs, clock, logger, metrics, exists: (key: string) => this.binding.exists(key) };
    const timeouts = timeoutMs === Infinity ? undefined : new ReconcileTimeouts(limit, signal);
    const sliced: KeyReconciler = {
      reconcile: (key, term) =>
        inTimeSlice(clock, () => (signal.aborted ? Promise.resolve() : reconciler.reconcile(key, term))),
    };
    await runReconciler({ reconciler: sliced, queue, workers, logger, quietRetries, timeouts }, signal);
    this.close();
  }

  close(): void {
    this.queue?.close();
    this.queue = undefined;
  }
}

function findReconcilers(context: INestApplicationContext): { type: Type<unknown>; instance: unknown }[] {
  return context
    .get(DiscoveryService)
    .getProviders()
    .flatMap(({ instance, metatype }: { instance?: unknown; metatype?: unknown }) => {
      const isReconciler = typeof metatype === 'function' && reconcilerOptions(metatype) !== undefined;
      return isReconciler && instance !== undefined ? [{ type: metatype as Type<unknown>, instance }] : [];
    });
}

/** Tracks the informers that this controller uses, so that it does not wait for the informers of other controllers in the process. */
class TrackedInformers implements InformerFactory {
  private readonly used = new Set<Informer<KubernetesObject>>();

  constructor(private readonly factory: InformerFactory) {}

  informer<T extends KubernetesObject>(
    resource: Resource<T>,
    options?: { readonly fieldSelector?: string },
  ): Informer<T> {
    const informer = this.factory.informer(resource, options);
    this.used.add(informer);
    return informer;
  }

  async synced(revision = 0): Promise<void> {
    await Promise.all([...this.used].map((informer) => informer.waitFor(revision)));
  }

  /** Not tracked: the controller leads without waiting for them. */
  temporary(): InformerFactory {
    return this.factory.temporary();
  }

  /** Does nothing: the underlying factory is shared, and its owner stops it. */
  stop(): Promise<void> {
    return Promise.resolve();
  }
}

async function untilAborted(work: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
  await unlessAborted(signal, work).catch((error: unknown) => {
    if (!signal.aborted) throw asError(error);
  });
}
