import { type FlowSchema, type PriorityLevelConfiguration } from '#api';
import { type Clock, type DeepReadonly, type Timer } from '#machinery';
import { type Registry } from '#telemetry';
import { type ResourceCache } from '../../core/cache/resource-cache';
import { type ApiRequest } from '../../core/request/api-request';
import { type FlowGate, type Ticket } from '../../core/request/flow-gate';
import { isLongRunning } from '../../core/request/long-running';
import { type RequestInfo, infoOf } from '../../core/request/request-info';
import { type Classifier, createClassifier, type Flow } from './classification';
import { FlowMetrics, type LevelStatus } from './metrics';
import { PriorityLevel, type Turn } from './priority-level';
import { Seats, seatLimits } from './seats';
import { estimateWork, type ResourceLoad } from './work-estimate';

export interface FlowControlOptions {
  readonly schemas: ResourceCache;
  readonly levels: ResourceCache;
  readonly loadOf: (info: RequestInfo) => ResourceLoad;
  /** Upstream's `--max-requests-inflight` plus `--max-mutating-requests-inflight`. */
  readonly seats: number;
  readonly clock: Clock;
  readonly registry: Registry;
}

/** Upstream's default: 400 requests that read and 200 that write. */
export const defaultSeats = 600;

/**
 * API Priority and Fairness (KEP-1040): classifies each request by the FlowSchemas, and lets it wait while its priority level has no
 * free seat. Flows of a level get their turn one after the other.
 */
export class FlowControl implements FlowGate {
  private readonly seats = new Seats();
  private readonly levels = new Map<string, PriorityLevel>();
  private readonly metrics: FlowMetrics;
  private classify: Classifier = () => undefined;
  private isOutdated = true;
  /** Requests that keep their seats after the answer. */
  private readonly lingering = new Set<Timer>();
  private readonly unsubscribe: readonly (() => void)[];

  constructor(private readonly options: FlowControlOptions) {
    const outdated = (): void => void (this.isOutdated = true);
    this.unsubscribe = [options.schemas, options.levels].map((cache) =>
      cache.subscribe({ onEvents: outdated, onReset: outdated }),
    );
    this.metrics = new FlowMetrics(options.registry, () => this.status());
  }

  stop(): void {
    for (const end of this.unsubscribe) end();
    for (const timer of this.lingering) timer.cancel();
  }

  admit(request: ApiRequest): Ticket | Promise<Ticket> | undefined {
    const info = infoOf(request);
    if (info.verb !== 'watch' && isLongRunning(info)) return undefined;
    if (this.isOutdated) this.configure();
    const flow = this.classify(request.user, info);
    const level = flow && this.levels.get(flow.schema.level);
    if (flow === undefined || level === undefined) return undefined;
    const maximum = level.maximumSeats(this.seats.limitsOf(level.name)?.nominal ?? 0);
    const work = estimateWork(info, request.query, () => this.options.loadOf(info), maximum);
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
        const timer = this.options.clock.setTimer(extraMs, () => {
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
    const { schemas, levels, clock } = this.options;
    const found = objectsOf<PriorityLevelConfiguration>(levels);
    this.seats.configure(seatLimits(found, this.options.seats));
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
