import { type Bus } from '#bus';
import { type ClosableObjectClient, createBusClient, type Fence, type ReleaseReference, WriteWindow } from '#client';
import { type Clock, systemClock } from '#machinery';
import { Counter, type Registry } from '#telemetry';
import { RefusedWrites } from './refused-writes';

export interface ClientFactoryOptions {
  readonly bus: Bus;
  readonly clock: Clock;
  readonly random: () => number;
  /** The user that owns the connection, if the bus authenticates clients. */
  readonly sender?: string;
  /** The term in which this process leads, if there is a leader election. */
  readonly fence?: () => Fence | undefined;
}

/** Creates clients over the bus, one for each user and user agent. */
export class ClientFactory {
  readonly refusedWrites: RefusedWrites;
  private readonly clients = new Map<string, ClosableObjectClient>();
  private readonly responses = new Map<string, ResponseCounts>();
  /** Uses real time, so that hanging writes do not block all others while a test has stopped the clock. */
  private readonly window = new WriteWindow(systemClock);

  constructor(private readonly options: ClientFactoryOptions) {
    this.refusedWrites = new RefusedWrites(options.clock);
  }

  as(user: string, agent: string): ClosableObjectClient {
    return this.create(user, agent, this.options.fence);
  }

  /**
   * A client for what each replica writes about itself, whether it leads or not. Its writes are valid after the end of the term.
   * @param agent not that of another client of the user
   */
  forReplica(user: string, agent: string): ClosableObjectClient {
    return this.create(user, agent, undefined);
  }

  /** A client for one release, which is not kept. Refusals concern the release's author, so they are no problem of this process. */
  forAuthorOf(user: string, forAuthorOf: ReleaseReference): ClosableObjectClient {
    return createBusClient({
      ...this.options,
      user,
      forAuthorOf,
      window: this.window,
      userAgent: 'nestor-compose/v1.36.2',
    });
  }

  private create(user: string, agent: string, fence: ClientFactoryOptions['fence']): ClosableObjectClient {
    const key = `${user} ${agent}`;
    let client = this.clients.get(key);
    if (client === undefined) {
      const counts = new ResponseCounts();
      this.responses.set(key, counts);
      client = createBusClient({
        ...this.options,
        fence,
        user,
        window: this.window,
        userAgent: `${agent}/v1.36.2`,
        onResponse: (call, { status, body }) => {
          counts.add(call.method, status);
          this.refusedWrites.responded(user, call, status, body);
        },
        onNoResponse: (call, { message }) => this.refusedWrites.failed(user, call, message),
      });
      this.clients.set(key, client);
    }
    return client;
  }

  /** The number of requests of these users that have got a response. */
  countResponses(users: readonly string[]): number {
    const own = [...this.responses].filter(([key]) => users.some((user) => key.startsWith(`${user} `)));
    return own.flatMap(([, counts]) => counts.list()).reduce((sum, { count }) => sum + count, 0);
  }

  /** Adds client-go's `rest_client_requests_total` for the clients of a user agent, or of one of its users. */
  countRequests(registry: Registry, agent: string, user?: string): void {
    const isMeant = (key: string): boolean =>
      user === undefined ? key.endsWith(` ${agent}`) : key === `${user} ${agent}`;
    const total = new Counter({
      name: 'rest_client_requests_total',
      help: 'Number of HTTP requests, partitioned by status code, method, and host.',
      labelNames: ['code', 'method', 'host'],
      registers: [registry],
      collect: () => {
        total.reset();
        for (const [key, counts] of this.responses) {
          if (!isMeant(key)) continue;
          for (const { method, code, count } of counts.list()) total.inc({ method, code, host: 'gateway' }, count);
        }
      },
    });
  }
}

/** Counts responses by method and status code. */
class ResponseCounts {
  private readonly counts = new Map<string, number>();

  add(method: string, status: number): void {
    const key = `${method} ${status}`;
    this.counts.set(key, (this.counts.get(key) ?? 0) + 1);
  }

  list(): { readonly method: string; readonly code: string; readonly count: number }[] {
    return [...this.counts].map(([key, count]) => {
      const [method = '', code = ''] = key.split(' ');
      return { method, code, count };
    });
  }
}
