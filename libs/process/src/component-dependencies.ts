import { hostname } from 'node:os';
import { type Bus } from '#bus';
import { type ReplicaState } from '#bus/usage';
import { type ReleaseReference } from '#client';
import {
  type ActionRecorder,
  type BusInformerFactory,
  type ControllerDependencies,
  createActionRecorder,
  createEventRecorder,
  type EventRecorder,
  EventThrottle,
  type EventWriterOptions,
  type InformerFactory,
  type LeaderElector,
} from '#controller';
import { getOrCreate } from '#machinery';
import { type RenewedKeyPair } from '#pki';
import { type BaseDependencies, type Registry, type RunningComponent } from '#telemetry';
import { type ClientFactory } from './client-factory';
import { users } from './identities';
import { type PostgresServer } from './postgres-server';
import { readVersion } from './version';

/** A certificate for the servers of components. */
export interface ServingIdentity {
  /** For the names in `serves` of the components' declarations. */
  readonly keyPair: RenewedKeyPair;
  /** Authority of the certificate. */
  readonly caPem: string;
}

export interface ComponentDependenciesOptions extends BaseDependencies {
  readonly bus: Bus;
  /** Set if the gateway uses this `bus` too, so that its counts of messages say nothing about a component. */
  readonly sharesBus?: boolean;
  readonly clients: ClientFactory;
  /** Shared by all components of the process. */
  readonly informers: InformerFactory & Partial<Pick<BusInformerFactory, 'revision'>>;
  /** Absent: components start no servers. */
  readonly serving?: ServingIdentity;
  /** The cluster's own database server, which starts on first use. Absent: services need a DATABASE_URL. */
  readonly postgres?: PostgresServer;
  /**
   * Opens a free loopback port of the user's machine that leads to a loopback port of this process. Absent: this process is in the
   * machine's own network, and not in a user namespace or a container.
   */
  readonly publishPort?: (port: number) => Promise<{ readonly port: number; close(): void }>;
  /** Called for each component. */
  readonly elector: () => LeaderElector;
  /** Called for the scheduler, for all controllers, and for each other component, since two of the same kind need separate registries. */
  readonly metrics: () => Registry;
}

/** Upstream's programs that run once in a process. All controllers are one of them, so they share a registry. */
const programs: ReadonlySet<string> = new Set(['kube-controller-manager', 'kube-proxy', 'kube-scheduler']);

/** Creates the dependencies of each component: a client and an event recorder with its identity, an elector, a registry, and the shared informers. */
export class ComponentDependencies {
  readonly name = 'event recorders';
  private readonly recorders = new Map<string, EventRecorder & { stop(): Promise<void> }>();
  private readonly actionRecorders = new Map<string, ActionRecorder & { stop(): Promise<void> }>();

  /** By kind of component. Otherwise the events of a hundred node agents in one process would delay requests that pods wait for. */
  private readonly throttles = new Map<string, EventThrottle>();
  private readonly registries = new Map<string, Registry>();
  private readonly version = readVersion();

  constructor(private readonly options: ComponentDependenciesOptions) {}

  /** The connection of the process, for messages that are not requests to the API. */
  get bus(): Bus {
    return this.options.bus;
  }

  get serving(): ServingIdentity | undefined {
    return this.options.serving;
  }

  get postgres(): PostgresServer | undefined {
    return this.options.postgres;
  }

  get publishPort(): ComponentDependenciesOptions['publishPort'] {
    return this.options.publishPort;
  }

  /** The metrics of the scheduler, the controllers and the service proxy in this process, by the names of upstream's programs. */
  get metrics(): ReadonlyMap<string, Registry> {
    return this.registries;
  }

  /**
   * The state of one component, for the dashboard's page of the control plane.
   * @param actsAs the component's users. On a shared bus, only their requests count as its messages
   * @param running the component's running parts
   */
  readState(actsAs: readonly string[], running: readonly RunningComponent[] = []): ReplicaState {
    const { bus, sharesBus, clients, informers, clock } = this.options;
    const queues = running.flatMap((part) => part.countQueued?.() ?? []);
    return {
      ...(sharesBus ? { sent: clients.countResponses(actsAs) } : bus.readTraffic?.()),
      time: clock.now(),
      version: this.version,
      revision: informers.revision?.(),
      queued: queues.length === 0 ? undefined : queues.reduce((sum, length) => sum + length),
      problems: running.flatMap((part) => part.problems?.() ?? []),
    };
  }

  /** For a controller whose service account has the same name. */
  forController(name: string): ControllerDependencies {
    return this.as(users.controller(name), 'kube-controller-manager');
  }

  as(user: string, agent: string): ControllerDependencies {
    const { clients, informers, clock, random, logger, elector } = this.options;
    return {
      client: clients.as(user, agent),
      informers,
      elector: elector(),
      recorder: (component, host) => this.recorder(user, agent, component, host),
      actionRecorder: (component) => this.actionRecorder(user, agent, component),
      clock,
      random,
      logger,
      metrics: this.registryOf(user, agent),
    };
  }

  private registryOf(user: string, agent: string): Registry {
    const known = this.registries.get(agent);
    if (known !== undefined) return known;
    const registry = this.options.metrics();
    const isProgram = programs.has(agent);
    if (isProgram) this.registries.set(agent, registry);
    this.options.clients.countRequests(registry, agent, isProgram ? undefined : user);
    return registry;
  }

  /** A client with the identity of another service account, for apps that run several controllers. */
  readonly clientAs = (name: string): ReturnType<ClientFactory['as']> =>
    this.options.clients.as(users.controller(name), 'kube-controller-manager');

  /** A client with the rights of a release's author. Gateways allow that only to the release controller's user. */
  clientForAuthorOf(user: string, release: ReleaseReference): ReturnType<ClientFactory['forAuthorOf']> {
    return this.options.clients.forAuthorOf(user, release);
  }

  /** A client for what each replica writes about itself, also after it has ceased to lead. */
  replicaClient(user: string, agent: string): ReturnType<ClientFactory['forReplica']> {
    const client = this.options.clients.forReplica(user, agent);
    this.registryOf(user, agent);
    return client;
  }

  /** A client with the identity of upstream's kube-controller-manager itself, for controllers that have no service account. */
  managerClient(agent: string): ReturnType<ClientFactory['as']> {
    return this.options.clients.as(users.informers, agent);
  }

  /** An event recorder with the identity of `clientAs(name)`. */
  readonly recorderAs = (name: string, component: string): EventRecorder =>
    this.recorder(users.controller(name), 'kube-controller-manager', component);

  async stop(): Promise<void> {
    const recorders = [...this.recorders.values(), ...this.actionRecorders.values()];
    await Promise.all(recorders.map((recorder) => recorder.stop()));
  }

  private recorder(user: string, agent: string, component: string, host?: string): EventRecorder {
    const key = `${user} ${component} ${host}`;
    return getOrCreate(this.recorders, key, () =>
      createEventRecorder({ ...this.writerOptions(user, agent, component), host }),
    );
  }

  private actionRecorder(user: string, agent: string, component: string): ActionRecorder {
    const key = `${user} ${component}`;
    const recorder =
      this.actionRecorders.get(key) ??
      createActionRecorder({ ...this.writerOptions(user, agent, component), host: hostname() });
    this.actionRecorders.set(key, recorder);
    return recorder;
  }

  private writerOptions(user: string, agent: string, component: string): EventWriterOptions {
    const { clients, clock, random, logger } = this.options;
    const throttle = getOrCreate(this.throttles, agent, () => new EventThrottle());
    return { client: clients.as(user, agent), component, clock, random, logger, throttle };
  }
}
