import { Inject, Injectable, type OnApplicationShutdown } from '@nestjs/common';
import { type FlowSchema, type PriorityLevelConfiguration, resources } from '#api';
import { type Clock, type DeepReadonly, type Timer } from '#machinery';
import { type GatewayConfig } from '../../config';
import { type ResourceCache } from '../../core/cache/resource-cache';
import { GatewayMetrics } from '../../core/metrics/gateway-metrics';
import { type ApiRequest } from '../../core/request/api-request';
import { isLongRunning } from '../../core/request/long-running';
import { type RequestInfo, infoOf } from '../../core/request/request-info';
import { ResourceTable } from '../../core/resources/resource-table';
import { CLOCK, CONFIG } from '../../core/tokens';
import { type Classifier, createClassifier, type Flow } from './classification';
import { FlowMetrics, type LevelStatus } from './metrics';
import { PriorityLevel, type Turn } from './priority-level';
import { Seats, seatLimits } from './seats';
import { estimateWork, type ResourceLoad } from './work-estimate';

/** Upstream's default: 400 requests that read and 200 that write. */
const defaultSeats = 600;

/** The decision of flow control about a request. */
export interface Ticket {
  /** Headers that name the flow schema and the priority level in the response. */
  readonly headers: Readonly<Record<string, string>>;
  /** Set if the request is rejected: the number of seconds after which the client may try again. */
  readonly retryAfterSeconds?: number;
  /** Call it when the request is served; for a watch, when it has started. Further calls have no effect. */
  end(): void;
}

/**
 * API Priority and Fairness (KEP-1040): classifies each request by the FlowSchemas, and lets it wait while its priority level has no
 * free seat. Flows of a level get their turn one after the other.
 */
@Injectable()
export class FlowControl implements OnApplicationShutdown {
  private readonly seats = new Seats();
  private readonly levels = new Map<string, PriorityLevel>();
  private readonly metrics: FlowMetrics;
  private classify: Classifier = () => undefined;
  private isOutdated = true;
  /** Requests that keep their seats after the response. */
  private readonly lingering = new Set<Timer>();

  constructor(
    private readonly table: ResourceTable,
    @Inject(CONFIG) private readonly config: GatewayConfig,
    @Inject(CLOCK) private readonly clock: Clock,
    { registry }: GatewayMetrics,
  ) {
    const outdated = (): void => void (this.isOutdated = true);
    for (const resource of [resources.flowSchemas, resources.priorityLevelConfigurations]) {
      table.require(resource).cache.subscribe({ onEvents: outdated, onReset: outdated });
    }
    this.metrics = new FlowMetrics(registry, () => this.status());
  }

  onApplicationShutdown(): void {
    for (const timer of this.lingering) timer.cancel();
  }

  /**
   * Resolves when the request may run, or is rejected. Does not return a promise if it may run at once.
   * @returns undefined for requests without limits
   */
  admit(request: ApiRequest): Ticket | Promise<Ticket> | undefined {
    const info = infoOf(request);
    if (info.verb !== 'watch' && isLongRunning(info)) return undefined;
    if (this.isOutdated) this.configure();
    const flow = this.classify(request.user, info);
    const level = flow && this.levels.get(flow.schema.level);
    if (flow === undefined || level === undefined) return undefined;
    const maximum = level.maximumSeats(this.seats.limitsOf(level.name)?.nominal ?? 0);
    const work = estimateWork(info, request.query, () => loadOf(this.table, info), maximum);
    const turn = level.enter(flow, work.seats, request, work.isList && work.seats > 1);
    return turn instanceof Promise
      ? turn.then((next) => this.ticket(flow, level, next, work.extraMs))
      : this.ticket(flow, level, turn, work.extraMs);
  }

  private ticket({ schema }: Flow, level: PriorityLevel, turn: Turn, extraMs: number): Ticket {
    const headers = {
      'x-kubernetes-pf-flowschema-uid': schema.uid,
      'x-kubernetes-pf-prioritylevel-uid': level.uid,
    };
    if (turn.type === 'rejected') {
      this.metrics.rejected.inc({ priority_level: level.name, flow_schema: schema.name, reason: turn.reason });
      return { headers, retryAfterSeconds: turn.retryAfterSeconds, end: () => undefined };
    }
    this.metrics.countDispatched(schema.name, level.name);
    let hasEnded = false;
    const release = (): void => {
      turn.end();
      this.startWaiting();
    };
    return {
      headers,
      end: () => {
        if (hasEnded) return;
        hasEnded = true;
        if (extraMs === 0) return release();
        const timer = this.clock.setTimer(extraMs, () => {
          this.lingering.delete(timer);
          release();
        });
        this.lingering.add(timer);
      },
    };
  }

  /** Free seats may help any level, because levels lend them. */
  private startWaiting(): void {
    for (const level of this.levels.values()) if (level.waiting > 0) level.startWaiting();
  }

  private configure(): void {
    this.isOutdated = false;
    const schemas = this.table.require(resources.flowSchemas).cache;
    const levels = this.table.require(resources.priorityLevelConfigurations).cache;
    const { clock } = this;
    const found = objectsOf<PriorityLevelConfiguration>(levels);
    this.seats.configure(seatLimits(found, this.config.requestSeats ?? defaultSeats));
    for (const object of found) {
      const name = object.metadata?.name ?? '';
      const level = this.levels.get(name);
      if (level === undefined) {
        this.levels.set(name, new PriorityLevel(object, this.seats, clock, this.metrics.waited));
      } else level.configure(object);
    }
    const names = new Set(found.map(({ metadata }) => metadata?.name));
    // Requests of a removed level still get their turn.
    for (const [name, level] of this.levels) if (!names.has(name) && level.waiting === 0) this.levels.delete(name);
    const usable = objectsOf<FlowSchema>(schemas).filter(({ spec }) =>
      names.has(spec?.priorityLevelConfiguration.name),
    );
    this.classify = createClassifier(usable);
    this.startWaiting();
  }

  private *status(): Generator<LevelStatus> {
    if (this.isOutdated) this.configure();
    for (const { name, executing, waiting } of this.levels.values()) {
      const limits = this.seats.limitsOf(name);
      if (limits !== undefined) yield { name, limits, executing, waiting, occupiedSeats: this.seats.occupiedBy(name) };
    }
  }
}

function objectsOf<T>(cache: ResourceCache): DeepReadonly<T>[] {
  return [...cache.range(cache.prefix)].map(({ object }) => object as DeepReadonly<T>);
}

/** How many objects are measured to estimate the average size. */
const samples = 10;

function loadOf(table: ResourceTable, { group, version, resource }: RequestInfo): ResourceLoad {
  const cache = table.find(group, version, resource)?.cache;
  if (cache === undefined) return { objects: 0, averageBytes: () => 0, watchers: 0 };
  return { objects: cache.size, averageBytes: () => averageBytes(cache), watchers: cache.subscriberCount };
}

function averageBytes(cache: ResourceCache): number {
  const measured = cache.range(cache.prefix, cache.prefix, samples);
  const bytes = measured.reduce((sum, { value }) => sum + value.byteLength, 0);
  return measured.length === 0 ? 0 : bytes / measured.length;
}
