import { type DynamicModule, type INestApplicationContext, type Type } from '@nestjs/common';
import { type AbstractHttpAdapter, DiscoveryService, NestFactory } from '@nestjs/core';
import { type Resource } from '#api';
import { type Clock, type KubernetesObject, asError } from '#machinery';
import { type RunningComponent } from '#telemetry';
import { ControllerModule } from './controller.module';
import { type ControllerDependencies } from './dependencies';
import { type Informer, type InformerFactory } from './informer';
import { type Reconciler, type ReconcilerOptions, reconcilerOptions } from './reconciler';
import { runReconciler } from './run-reconciler';
import { Supervisor } from './supervisor';
import { Watches } from './watches';
import { WorkQueue } from './work-queue';
import { workQueueMetrics } from './work-queue-metrics';

export interface ControllerOptions {
  /** `replicaset-controller`: in logs and as the component's name. */
  readonly name: string;
  /** The app's Nest module; each provider decorated with `@Reconciler` gets a queue and workers. */
  readonly module: Type<unknown>;
  readonly dependencies: ControllerDependencies;
  /** For `@InjectConfig()`. */
  readonly config?: object;
  /** Serves the Nest controllers of the module. The module decides when it listens, and `stop` closes it. */
  readonly httpAdapter?: AbstractHttpAdapter;
  /** How long `stop` waits for running `reconcile` calls. Default 5 s. */
  readonly stopTimeoutMs?: number;
}

/**
 * Starts a controller: builds its Nest application context, connects its reconcilers to informers, and runs them while this replica leads
 * and its informers have synced. Resolves without waiting for leadership or synced informers.
 */
export async function startController(options: ControllerOptions): Promise<RunningComponent> {
  const { dependencies, name } = options;
  const informers = new TrackedInformers(dependencies.informers);
  const root = ControllerModule.root(options.module, { ...dependencies, informers }, options.config ?? {});
  const context = await createContext(root, options.httpAdapter);
  const parts = findReconcilers(context).map(({ reconciler, settings }) =>
    connect(reconciler, settings, dependencies, informers),
  );

  const supervisor = new Supervisor(dependencies);
  const leading = dependencies.elector.run(async (signal, since) => {
    // With older caches the reconcilers would repeat writes of the previous leader.
    await untilAborted(informers.synced(since), signal);
    if (signal.aborted) return;
    dependencies.logger.info({ controller: name }, 'leading');
    // A server without reconcilers would otherwise give up its lease, and acquire it again at once.
    if (parts.length === 0) await untilAborted(new Promise(() => undefined), signal);
    await Promise.all(parts.map((part) => supervisor.run(`controller ${part.name}`, signal, part.lead)));
  });
  leading.catch((error: unknown) =>
    dependencies.logger.error({ controller: name, err: error }, 'leader election ended'),
  );

  let stopped: Promise<void> | undefined;
  const stop = async (): Promise<void> => {
    for (const { watches } of parts) watches.close();
    const ended = Promise.allSettled([dependencies.elector.stop(), leading]);
    if (!(await atMost(dependencies.clock, options.stopTimeoutMs ?? 5000, ended))) {
      dependencies.logger.warn({ controller: name }, 'stopped although a reconcile call has not returned');
    }
    for (const { close } of parts) close();
    await context.close();
  };
  const isIdle = (): boolean => parts.every((part) => part.isIdle());
  return { name, isIdle, problems: () => supervisor.problems(), stop: () => (stopped ??= stop()) };
}

async function createContext(
  root: DynamicModule,
  httpAdapter: AbstractHttpAdapter | undefined,
): Promise<INestApplicationContext> {
  const options = { logger: false, abortOnError: false } as const;
  if (httpAdapter === undefined) return NestFactory.createApplicationContext(root, options);
  const application = await NestFactory.create(root, httpAdapter, { ...options, bodyParser: false });
  return application.init();
}

interface Part {
  readonly name: string;
  readonly watches: Watches;
  /** Runs the reconciler until the signal aborts and the last call has returned. */
  readonly lead: (signal: AbortSignal) => Promise<void>;
  readonly close: () => void;
  readonly isIdle: () => boolean;
}

/**
 * Connects one reconciler to its informers. Each term starts with a new queue that has the keys of all objects, as after a process start.
 * A standby replica has no queue, only its informers.
 */
function connect(
  reconciler: Reconciler,
  settings: ReconcilerOptions,
  dependencies: ControllerDependencies,
  informers: InformerFactory,
): Part {
  const { clock, random, logger } = dependencies;
  const metrics = workQueueMetrics(dependencies.metrics, settings.name);
  let queue: WorkQueue | undefined;
  const watches = new Watches(informers, {
    add: (key) => queue?.add(key),
    addAfter: (key, milliseconds) => queue?.addAfter(key, milliseconds),
  });
  reconciler.watch?.(watches);
  const close = (): void => {
    queue?.close();
    queue = undefined;
  };
  const lead = async (signal: AbortSignal): Promise<void> => {
    // A run that has thrown leaves its queue.
    close();
    const own = (queue = new WorkQueue({ clock, random, metrics, baseDelayMs: settings.retryDelayMs }));
    reconciler.lead?.(signal);
    watches.replay();
    const { workers = 8, name } = settings;
    await runReconciler({ reconciler, queue: own, workers, logger: logger.child({ controller: name }) }, signal);
    close();
  };
  return { name: settings.name, watches, lead, close, isIdle: () => queue?.idle ?? true };
}

function findReconcilers(
  context: INestApplicationContext,
): { readonly reconciler: Reconciler; readonly settings: ReconcilerOptions }[] {
  return context
    .get(DiscoveryService)
    .getProviders()
    .flatMap(({ instance, metatype }: { instance?: unknown; metatype?: unknown }) => {
      const settings = typeof metatype === 'function' ? reconcilerOptions(metatype) : undefined;
      return settings === undefined || instance === undefined ? [] : [{ reconciler: instance as Reconciler, settings }];
    });
}

/** Tracks the informers that this controller uses, so that it does not wait for those of other controllers in the process. */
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

function untilAborted(promise: Promise<void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const onAbort = (): void => resolve();
    if (signal.aborted) return resolve();
    signal.addEventListener('abort', onAbort, { once: true });
    promise
      .then(resolve, (error: unknown) => {
        if (signal.aborted) resolve();
        else reject(asError(error));
      })
      .finally(() => signal.removeEventListener('abort', onAbort));
  });
}

/** @returns false if the promise takes longer than `ms` */
function atMost(clock: Clock, ms: number, promise: Promise<unknown>): Promise<boolean> {
  return new Promise((resolve) => {
    const timer = clock.setTimer(ms, () => resolve(false));
    void promise.then(() => {
      timer.cancel();
      resolve(true);
    });
  });
}
