import { availableParallelism } from 'node:os';
import { type Clock, type Timer } from '#machinery';
import { type ConfigurationOptions } from './configuration';
import { Generation } from './generation';
import { SocketHolder, type SocketHolderOptions } from './socket-holder';
import { type Plan } from './plan';

/** Worker processes of an nginx. Each needs memory for the whole configuration. */
const maximumWorkers = 4;
/** Former generations that may still have connections. While there are this many, the built-in proxy serves what has changed. */
const maximumLeaving = 3;
const retryMs = 1_000;

export interface GenerationsOptions extends Pick<SocketHolderOptions, 'user' | 'sockets' | 'logger'> {
  /** An existing directory that belongs to `user`. */
  readonly directory: string;
  readonly configuration: Omit<ConfigurationOptions, 'generation' | 'workers'>;
  readonly clock: Clock;
  /** Time between a change and the start of an nginx that knows it. A change that cannot be handed over does not wait. */
  readonly settleMs: number;
  /** How long clients have to leave a generation, before it closes its idle connections. */
  readonly leaveMs: number;
  readonly onRequest: (owner: string, status: number, line: string) => void;
  /** nginx has ended, or cannot be started. */
  readonly onFailure: (error: Error) => void;
}

/** Replaces nginx by one with a new configuration when the plan has changed, without interrupting a request. */
export class Generations {
  private readonly holder: SocketHolder;
  private readonly running = new Map<number, Generation>();
  private readonly timers = new Set<Timer>();
  private current: Generation | undefined;
  private lastNumber = 0;
  private replacing: Promise<void> | undefined;
  private settling: Timer | undefined;
  private isOver = false;
  private resolveExit!: () => void;
  private readonly exited = new Promise<void>((resolve) => (this.resolveExit = resolve));

  constructor(
    private plan: Plan,
    private readonly options: GenerationsOptions,
  ) {
    const { directory, user, sockets, logger } = options;
    this.holder = new SocketHolder({
      directory,
      user,
      sockets,
      logger,
      onRequest: (generation, route, status, line) => {
        const owner = this.running.get(generation)?.plan.owners[route];
        if (owner !== undefined) options.onRequest(owner, status, line);
      },
      onEnded: (number) => this.onEnded(number),
      onExit: () => {
        for (const number of this.running.keys()) this.onEnded(number);
        this.resolveExit();
        this.fail(new Error('the shell that starts nginx has ended'));
      },
    });
  }

  /** Whether nginx has the latest plan. */
  get isCurrent(): boolean {
    return this.current?.isCurrent === true && this.replacing === undefined;
  }

  /** Resolves when the first generation accepts connections. */
  async start(): Promise<void> {
    this.current = await this.launch();
    this.follow(this.plan);
  }

  /** Requests whose rules have changed are handed over before this returns. */
  follow(plan: Plan): void {
    this.plan = plan;
    for (const generation of this.running.values()) generation.follow(plan);
    if (this.current === undefined || this.current.isCurrent || this.isOver) return;
    if (this.isUrgent) this.settling?.cancel();
    else if (this.settling !== undefined) return;
    this.settle(this.isUrgent ? 0 : this.options.settleMs);
  }

  /** Accepts no new connections, so that others can use the ports. Resolves when the last request has ended. */
  async drain(): Promise<void> {
    this.isOver = true;
    this.settling?.cancel();
    await this.replacing;
    this.holder.release();
    const running = [...this.running.values()];
    const areEnding = await Promise.all(running.map((generation) => generation.quit()));
    await Promise.all(running.filter((_, index) => areEnding[index]).map(({ ended }) => ended));
  }

  /** Ends nginx at once. */
  async end(): Promise<void> {
    this.isOver = true;
    this.settling?.cancel();
    for (const timer of this.timers) timer.cancel();
    this.holder.end();
    await this.exited;
  }

  /** Whether nginx applies outdated rules to requests before it can hand them over. */
  private get isUrgent(): boolean {
    return this.current !== undefined && cannotWait(this.plan, this.current.plan);
  }

  private settle(afterMs: number): void {
    this.settling = this.options.clock.setTimer(afterMs, () => {
      this.settling = undefined;
      const isFull = this.running.size > maximumLeaving;
      if (isFull && this.isUrgent) return this.fail(new Error('former processes of nginx still have connections'));
      if (isFull || this.replacing !== undefined) return this.settle(retryMs);
      this.replacing = this.replace()
        .catch((error: unknown) => this.onRefused(error as Error))
        .finally(() => (this.replacing = undefined));
    });
  }

  private onRefused(error: Error): void {
    if (this.isUrgent) return this.fail(error);
    this.options.logger.warn({ err: error }, 'nginx does not accept its new configuration; the former one stays');
  }

  private async replace(): Promise<void> {
    const former = this.current;
    this.current = await this.launch();
    if (former === undefined) return;
    former.leave();
    const timer = this.options.clock.setTimer(this.options.leaveMs, () => {
      this.timers.delete(timer);
      this.quit(former).catch((error: unknown) => this.fail(error as Error));
    });
    this.timers.add(timer);
    this.follow(this.plan);
  }

  private async quit(generation: Generation): Promise<void> {
    const isQuitting = await generation.quit();
    if (!isQuitting && !generation.hasEnded) throw new Error('the main process of nginx has ended');
  }

  private async launch(): Promise<Generation> {
    const { directory, user, clock, configuration } = this.options;
    const generation = ++this.lastNumber;
    const workers = Math.min(maximumWorkers, availableParallelism());
    const launched = new Generation(this.plan, {
      directory,
      user,
      clock,
      configuration: { ...configuration, generation, workers },
    });
    await launched.write();
    if (this.isOver) throw new Error('nginx is being stopped');
    this.running.set(generation, launched);
    // The plan may have changed while the files were written.
    launched.follow(this.plan);
    this.holder.start(generation);
    try {
      await launched.ready();
    } catch (error) {
      await launched.quit();
      throw error;
    }
    return launched;
  }

  private onEnded(number: number): void {
    const generation = this.running.get(number);
    this.running.delete(number);
    generation
      ?.end()
      .catch((error: unknown) => this.options.logger.warn({ err: error }, 'cannot remove the files of nginx'));
    if (generation !== undefined && generation === this.current) this.fail(new Error('nginx has ended'));
  }

  private fail(error: Error): void {
    if (this.isOver) return;
    this.isOver = true;
    this.options.onFailure(error);
  }
}

/** Whether plans differ in certificates or in limits for bodies. */
function cannotWait(plan: Plan, former: Plan): boolean {
  if (String(plan.certificates) !== String(former.certificates)) return true;
  const before = bodyLimits(former);
  return [...bodyLimits(plan)].some(([key, limit]) => (before.get(key) ?? limit) !== limit);
}

function bodyLimits({ servers }: Plan): ReadonlyMap<string, number> {
  return new Map(
    servers.flatMap(({ port, names, locations }) =>
      locations.map(
        ({ type, path, route }) => [`${port} ${names.join()} ${type} ${path}`, route?.limits.bodyBytes ?? 0] as const,
      ),
    ),
  );
}
