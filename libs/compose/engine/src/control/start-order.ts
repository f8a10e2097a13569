// Decides which services may start, and which have failed. It does no I/O.
import { type ServicePlan } from '#compose';
import { type LiveObject } from '../state/project-objects';
import { type ServiceState } from '../state/service-state';

type Dependency = ServicePlan['dependencies'][number];

/** How far each service must come. With `started`, it may have exited again. */
export type Goal = 'started' | 'running' | 'healthy';

export interface OrderedService extends Pick<ServicePlan, 'name' | 'dependencies'> {
  readonly workload: LiveObject;
  /** False: only its dependencies are awaited. */
  readonly isAwaited: boolean;
}

export interface StartFacts {
  /** Each dependency must be among them. */
  readonly services: readonly OrderedService[];
  /** The services whose workloads have been written. */
  readonly applied: ReadonlySet<string>;
  readonly states: ReadonlyMap<string, ServiceState>;
  readonly goal: Goal;
}

const conditions: Record<Dependency['condition'], (state: ServiceState) => boolean> = {
  service_started: ({ hasStarted }) => hasStarted,
  service_healthy: ({ phase }) => phase === 'ready' || phase === 'completed',
  service_completed_successfully: ({ phase }) => phase === 'completed',
};

/** The decisions for one moment. A failure holds up only what depends on it. */
export class StartOrder {
  /** The services that have failed, and those that wait for one in vain. */
  private readonly hopeless = new Set<string>();

  constructor(private readonly facts: StartFacts) {
    for (const { name } of facts.services) if (this.stateOf(name)?.failure !== undefined) this.hopeless.add(name);
    const notApplied = facts.services.filter(({ name }) => !facts.applied.has(name));
    // The loop also visits the names that it adds.
    for (const failed of this.hopeless)
      for (const { name, dependencies } of notApplied)
        if (dependencies.some((one) => one.name === failed && this.isBlocking(one))) this.hopeless.add(name);
  }

  listStartable(): string[] {
    const allowsStart = (one: Dependency): boolean => this.isMet(one) || (!one.required && this.hopeless.has(one.name));
    return this.facts.services
      .filter(({ name, dependencies }) => !this.facts.applied.has(name) && dependencies.every(allowsStart))
      .map(({ name }) => name);
  }

  /** The services that may still reach the goal. */
  listWaiting(): string[] {
    return this.facts.services
      .filter((one) => !this.isDone(one) && !this.hopeless.has(one.name))
      .map(({ name }) => name);
  }

  /** @param otherwise the problem of a service that has not failed, but is not ready */
  listFailures(otherwise: string): { service: OrderedService; problem: string }[] {
    const { services, applied } = this.facts;
    // A dependency that runs, but has not completed, is the cause although it is done.
    const blockers = services.flatMap((one) => (applied.has(one.name) ? [] : (this.findAwaited(one)?.name ?? [])));
    return services
      .filter((service) => !this.isDone(service) || blockers.includes(service.name))
      .map((service) => {
        const notStarted = `was not started, because it depends on ${this.findAwaited(service)?.name}`;
        const problem = applied.has(service.name) ? (this.stateOf(service.name)?.failure ?? otherwise) : notStarted;
        return { service, problem };
      });
  }

  isMet({ name, condition }: Dependency): boolean {
    const state = this.stateOf(name);
    return state !== undefined && conditions[condition](state);
  }

  isDone({ name, isAwaited }: OrderedService): boolean {
    if (!isAwaited) return this.facts.applied.has(name);
    const { phase = 'pending', hasStarted = false } = this.stateOf(name) ?? {};
    if (this.facts.goal === 'started') return hasStarted;
    return phase !== 'pending' && (phase !== 'running' || this.facts.goal === 'running');
  }

  /** Undefined until the service's workload is the new one. */
  private stateOf(name: string): ServiceState | undefined {
    return this.facts.applied.has(name) ? this.facts.states.get(name) : undefined;
  }

  private isBlocking(dependency: Dependency): boolean {
    return dependency.required && !this.isMet(dependency) && this.hopeless.has(dependency.name);
  }

  private findAwaited({ dependencies }: OrderedService): Dependency | undefined {
    return dependencies.find((one) => this.isBlocking(one)) ?? dependencies.find((one) => !this.isMet(one));
  }
}
