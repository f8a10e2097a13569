import { resources } from '#api';
import { labelValue, objectId, type ServicePlan, type Warn } from '#compose';
import { delay } from '#machinery';
import { checkImportsEnded } from '../state/import-state';
import { type Failure, type Observer } from '../state/observer';
import { type Change, type LiveObject, POLL_MS, type ProjectObjects, serviceOf } from '../state/project-objects';
import { type LiveWorkload, type ServiceState, serviceStateOf } from '../state/service-state';

export interface Startable extends Pick<ServicePlan, 'name' | 'dependencies'> {
  readonly workload: LiveObject;
  /** Called once, when the dependencies allow it. Absent: only the dependencies are awaited. */
  readonly start?: () => Promise<Change | 'started'>;
}

export interface StartOptions {
  /** How far each service must come. With `started`, it may have exited again. */
  readonly goal: 'started' | 'running' | 'healthy';
  readonly warn: Warn;
}

type Dependency = ServicePlan['dependencies'][number];

/** A container that crashes at its start is running for a moment. */
const SETTLE_MS = 1000;

const conditions: Record<Dependency['condition'], (state: ServiceState) => boolean> = {
  service_started: ({ hasStarted }) => hasStarted,
  service_healthy: ({ phase }) => phase === 'ready' || phase === 'completed',
  service_completed_successfully: ({ phase }) => phase === 'completed',
};

/** Applies each workload when its dependencies allow it, and waits for all. A failure holds up only what depends on it. */
export class ServiceStarter {
  private readonly applied = new Set<string>();
  private readonly states = new Map<string, ServiceState>();
  /** The services that `up` has changed, with the success that it has last reported. */
  private readonly reported = new Map<string, string | undefined>();
  private readonly services: readonly Startable[];
  private isSettled = true;

  /** Ignores dependencies that are not among `services`. */
  constructor(
    services: readonly Startable[],
    private readonly objects: ProjectObjects,
    private readonly observer: Observer,
    private readonly options: StartOptions,
  ) {
    const isGiven = ({ name }: Dependency): boolean => services.some((service) => service.name === name);
    this.services = services.map((service) => ({ ...service, dependencies: service.dependencies.filter(isGiven) }));
  }

  /** @throws UserError with the causes, if a service fails */
  async run(): Promise<void> {
    await checkImportsEnded(
      this.objects,
      this.services.map(({ workload }) => workload),
    );
    for (;;) {
      await this.refresh();
      await this.startPossible();
      const waiting = this.services.filter((service) => !this.isDone(service) && !this.isHopeless(service));
      if (waiting.length === 0 && this.isSettled) break;
      const { timeout } = this.observer;
      if (waiting.length > 0 && timeout !== undefined) throw await this.observer.explain(this.failures(timeout));
      if (waiting.length > 0) this.observer.showWaiting(waiting.map(({ name }) => name));
      else this.isSettled = true;
      await delay(this.objects.clock, waiting.length === 0 ? SETTLE_MS : POLL_MS);
    }
    const failures = this.failures('is not ready');
    if (failures.length > 0) throw await this.observer.explain(failures);
  }

  private async startPossible(): Promise<void> {
    const startable = this.services.filter((service) => !this.applied.has(service.name) && this.canStart(service));
    await Promise.all(startable.map((service) => this.start(service)));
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
      if (this.isDone(service)) this.reportSuccess(service.name);
    }
  }

  private reportSuccess(name: string): void {
    if (this.options.goal === 'started') return;
    const success = this.stateOf(name)?.phase === 'completed' ? 'has completed' : 'is running';
    if (!this.reported.has(name) || this.reported.get(name) === success) return;
    this.reported.set(name, success);
    this.observer.say(`Service ${name} ${success}`);
  }

  /** Undefined until the service's workload is the one of the file. */
  private stateOf(name: string): ServiceState | undefined {
    return this.applied.has(name) ? this.states.get(name) : undefined;
  }

  private isMet({ name, condition }: Dependency): boolean {
    const state = this.stateOf(name);
    return state !== undefined && conditions[condition](state);
  }

  private hasFailed({ name }: Dependency): boolean {
    return this.services.some((service) => service.name === name && this.isHopeless(service));
  }

  private canStart({ dependencies }: Startable): boolean {
    return dependencies.every(
      (dependency) => this.isMet(dependency) || (!dependency.required && this.hasFailed(dependency)),
    );
  }

  /** The dependency whose failure keeps a service from starting. */
  private blockerOf({ dependencies }: Startable): Dependency | undefined {
    return dependencies.find(
      (dependency) => dependency.required && !this.isMet(dependency) && this.hasFailed(dependency),
    );
  }

  private isHopeless(service: Startable): boolean {
    if (this.applied.has(service.name)) return this.stateOf(service.name)?.failure !== undefined;
    return this.blockerOf(service) !== undefined;
  }

  private isDone({ name, start }: Startable): boolean {
    if (start === undefined) return this.applied.has(name);
    const { phase = 'pending', hasStarted = false } = this.stateOf(name) ?? {};
    if (this.options.goal === 'started') return hasStarted;
    return phase !== 'pending' && (phase !== 'running' || this.options.goal === 'running');
  }

  private async start({ name, dependencies, start }: Startable): Promise<void> {
    const { goal, warn } = this.options;
    for (const dependency of dependencies.filter((one) => !this.isMet(one)))
      warn(undefined, `${name} starts without ${dependency.name}, which has failed and is not required`);
    if (start === undefined) return void this.applied.add(name);
    const change = await start();
    this.observer.say(`Service ${name} ${change}`);
    this.applied.add(name);
    if (change === 'unchanged') return;
    this.states.delete(name);
    this.reported.set(name, undefined);
    this.isSettled = goal === 'started';
  }

  private awaitedBy(service: Startable): Dependency | undefined {
    return this.blockerOf(service) ?? service.dependencies.find((dependency) => !this.isMet(dependency));
  }

  private failures(otherwise: string): Failure[] {
    // A dependency that runs, but has not completed, is the cause although it is done.
    const blockers = this.services.flatMap((service) =>
      this.applied.has(service.name) ? [] : (this.awaitedBy(service)?.name ?? []),
    );
    return this.services
      .filter((service) => !this.isDone(service) || blockers.includes(service.name))
      .map((service) => {
        const { name, workload } = service;
        const notStarted = `was not started, because it depends on ${this.awaitedBy(service)?.name}`;
        const problem = this.applied.has(name) ? (this.stateOf(name)?.failure ?? otherwise) : notStarted;
        return { object: workload, message: `service ${name} ${problem}` };
      });
  }
}
