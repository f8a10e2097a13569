import { resources } from '#api';
import { labelValue, objectId, type Note } from '#compose';
import { delay } from '#machinery';
import { checkImportsEnded } from '../state/import-state';
import { type Failure, type Observer } from '../state/observer';
import { type Change, type ProjectObjects, serviceOf } from '../state/project-objects';
import { type LiveWorkload, type ServiceState, serviceStateOf } from '../state/service-state';
import { type Goal, type OrderedService, StartOrder } from './start-order';

export interface Startable extends Omit<OrderedService, 'isAwaited'> {
  /** Called once, when the dependencies allow it. Absent: only the dependencies are awaited. */
  readonly start?: (observer: Observer) => Promise<Change | 'started'>;
}

export interface StartOptions {
  readonly goal: Goal;
  readonly note: Note;
  /** For a release that goes on: the services that it has started, each with whether it has reached the goal. */
  readonly alreadyStarted?: ReadonlyMap<string, boolean>;
  /** Called when a service's workload has been written, after each line about it, and when it has reached the goal. */
  readonly onProgress?: (service: string, state: 'Running' | 'Done') => Promise<void>;
}

/** A container that crashes at its start is running for a moment. */
const SETTLE_MS = 1000;

/** Applies each workload when `StartOrder` allows it, and waits for all. */
export class ServiceStarter {
  private readonly applied = new Set<string>();
  private readonly done = new Set<string>();
  private readonly states = new Map<string, ServiceState>();
  /** The services that `up` has changed, with the success that it has last reported. */
  private readonly reported = new Map<string, string | undefined>();
  private readonly services: readonly (Startable & OrderedService)[];
  private isSettled = true;

  /** Ignores dependencies that are not among `services`. */
  constructor(
    services: readonly Startable[],
    private readonly objects: ProjectObjects,
    private readonly observer: Observer,
    private readonly options: StartOptions,
  ) {
    const names = new Set(services.map(({ name }) => name));
    this.services = services.map((service) => ({
      ...service,
      isAwaited: service.start !== undefined,
      dependencies: service.dependencies.filter(({ name }) => names.has(name)),
    }));
    for (const [name, isDone] of options.alreadyStarted ?? []) {
      this.applied.add(name);
      this.isSettled = false;
      if (isDone) this.done.add(name);
      else this.reported.set(name, undefined);
    }
  }

  /** Rejects with `ServiceFailure` if a service fails. */
  async run(): Promise<void> {
    await checkImportsEnded(
      this.objects,
      this.services.map(({ workload }) => workload),
    );
    await this.observer.whileWatching((pause) => this.startAll(pause));
    const failures = this.failures('is not ready');
    if (failures.length > 0) throw await this.observer.explain(failures);
  }

  private async startAll(pause: () => Promise<void>): Promise<void> {
    for (;;) {
      await this.refresh();
      await this.startPossible();
      const waiting = this.decide().listWaiting();
      if (waiting.length === 0 && this.isSettled) return;
      const { timeout } = this.observer;
      if (waiting.length > 0 && timeout !== undefined) throw await this.observer.explain(this.failures(timeout));
      if (waiting.length > 0) this.observer.showWaiting(waiting);
      else this.isSettled = true;
      await (waiting.length === 0 ? delay(this.objects.clock, SETTLE_MS) : pause());
    }
  }

  private decide(): StartOrder {
    const { services, applied, states } = this;
    return new StartOrder({ services, applied, states, goal: this.options.goal });
  }

  private async startPossible(): Promise<void> {
    const order = this.decide();
    const startable = order.listStartable();
    const starts = this.services.filter(({ name }) => startable.includes(name)).map((one) => this.start(one, order));
    // No write may still be under way when the automatic rollback begins.
    for (const result of await Promise.allSettled(starts)) if (result.status === 'rejected') throw result.reason;
    // An unchanged service lets its dependents start at once.
    if (startable.length > 0) await this.startPossible();
  }

  /** Reads the state of all services that have workloads. */
  private async refresh(): Promise<void> {
    const lists = [resources.deployments, resources.daemonSets, resources.jobs].map(async (resource) =>
      (await this.objects.list<object>(resource)).map((object) => ({ ...object, kind: resource.kind })),
    );
    const workloads: LiveWorkload[] = (await Promise.all(lists)).flat();
    const observation = await this.observer.observe();
    for (const service of this.services) {
      const own = workloads.filter((workload) => serviceOf(workload) === labelValue(service.name));
      const main = own.find((workload) => objectId(workload) === objectId(service.workload));
      if (main === undefined) continue;
      // A service with a port forwarder is only as far as the forwarder.
      const forwarders = own.filter((workload) => workload !== main).map((one) => serviceStateOf(one, observation));
      this.states.set(
        service.name,
        forwarders.find(({ phase }) => phase !== 'ready') ?? serviceStateOf(main, observation),
      );
    }
    const order = this.decide();
    for (const { name } of this.services.filter((service) => order.isDone(service))) await this.reportSuccess(name);
  }

  private async reportSuccess(name: string): Promise<void> {
    const success = this.states.get(name)?.phase === 'completed' ? 'has completed' : 'is running';
    const isNews = this.options.goal !== 'started' && this.reported.has(name) && this.reported.get(name) !== success;
    if (isNews) {
      this.reported.set(name, success);
      this.observer.say(`Service ${name} ${success}`);
    }
    const awaitsEnd = (one: Startable['dependencies'][number]): boolean =>
      one.name === name && one.condition === 'service_completed_successfully';
    const isDone = success === 'has completed' || !this.services.some((one) => one.dependencies.some(awaitsEnd));
    if (!isNews && isDone === this.done.has(name)) return;
    if (isDone) this.done.add(name);
    await this.options.onProgress?.(name, isDone ? 'Done' : 'Running');
  }

  private async start({ name, dependencies, start }: Startable, order: StartOrder): Promise<void> {
    const { goal, note, onProgress } = this.options;
    for (const dependency of dependencies.filter((one) => !order.isMet(one)))
      note(undefined, `${name} starts without ${dependency.name}, which has failed and is not required`);
    if (start === undefined) return void this.applied.add(name);
    const change = await start(this.observer);
    this.observer.say(`Service ${name} ${change}`);
    this.applied.add(name);
    if (change !== 'unchanged') {
      this.states.delete(name);
      this.reported.set(name, undefined);
      this.isSettled = goal === 'started';
    }
    await onProgress?.(name, 'Running');
  }

  private failures(otherwise: string): Failure[] {
    return this.decide()
      .listFailures(otherwise)
      .map(({ service: { name, workload }, problem }) => ({
        object: workload,
        message: `service ${name} ${problem}`,
        service: this.applied.has(name) ? name : undefined,
      }));
  }
}
