import {
  type BeforeApplicationShutdown,
  Inject,
  Injectable,
  type OnApplicationBootstrap,
  type OnApplicationShutdown,
} from '@nestjs/common';
import { type Lease, peerView, resources } from '#api';
import {
  type Bus,
  type BusSubscription,
  type EventMessage,
  type ObjectEvent,
  eventSubject,
  idleSubject,
  isEventMessage,
  nodeSubject,
  smallClusterNodes,
} from '#bus';
import { type LeaderElector, LoopSupervisor, withoutManagedFields } from '#controller';
import { appendTo, type Clock, delay, getOrCreate, scaleTimeout, untilNextPeriod } from '#machinery';
import { CacheFeed } from '../../core/cache/cache-feed';
import { type CacheEvent } from '../../core/cache/resource-cache';
import { ResourceTable } from '../../core/resources/resource-table';
import { type ServedResource } from '../../core/resources/served-resource';
import { BUS, CLOCK, ELECTOR } from '../../core/tokens';
import { concernsPeers, toPeerEvent } from './peer-view';
import { publishedObject } from '../../core/resources/published-object';

/** Interval between heartbeats: empty intervals that show that no event was lost. */
const heartbeatMs = 1000;
const everyEvent = 'nestor.event.>';
const leaseSubject = eventSubject(resources.leases.group, resources.leases.plural);
const nodesSubject = eventSubject('', 'nodes');
const peersSubject = `${nodesSubject}.${peerView}`;
/** The streams that every worker follows. */
const workerSubjects = new Set(
  [resources.services, resources.endpointSlices, resources.serviceCIDRs, resources.networkPolicies]
    .map(({ group, plural }) => eventSubject(group, plural))
    .concat(peersSubject),
);
/** In a large cluster, the streams of workers get one in so many heartbeats. Informers allow five seconds of silence. */
const workerBeatRatio = 3;
/** An idle single server sends one in so many heartbeats. */
const aloneBeatRatio = 3;
/**
 * The most nodes whose own streams get a heartbeat in one second. A round over 5,000 nodes then takes 15 s, and workers of such a
 * cluster request a replay only after 35 s of silence.
 */
const nodesPerBeat = 334;
/** Larger intervals are announced without their events. Informers then request a replay, which comes in parts. */
const maximumBytes = 512 << 10;

/** An event with the size of its object in the store. */
interface SizedEvent {
  readonly event: ObjectEvent;
  readonly bytes: number;
}

/** An event stream: of a resource, or of the part that concerns one node. */
interface Stream {
  readonly subject: string;
  /** The revision since which the stream has had no event. Each heartbeat covers all revisions after it, so a lost heartbeat needs no replay. */
  prev: number;
}

/** A stream has been published up to the store revision `rev`, and had no event between the revisions `prev` and `rev`. */
type StreamPosition = Pick<EventMessage, 'prev' | 'rev'>;

/**
 * Publishes the events of the watch caches as contiguous intervals of revisions.
 *
 * One gateway publishes at a time. The others listen, so that the next publisher continues where the last one stopped.
 * Two publishers at once do no harm: intervals are made of store revisions, and informers drop intervals that they
 * already know.
 */
@Injectable()
export class EventPublisher implements OnApplicationBootstrap, BeforeApplicationShutdown, OnApplicationShutdown {
  private readonly streams: { resource: ServedResource; stream: Stream; unsubscribe: () => void }[] = [];
  /** For pods and for Nodes: the streams by node name. */
  private readonly nodeStreams = new Map<ServedResource, Map<string, Stream>>();
  private beats = 0;
  private idleBeats = 0;
  /** The nodes that still await their heartbeat in this round, and the revision at which the round began. */
  private round = { nodes: [] as string[], revision: 0 };
  /** While on standby: the position of each stream, by subject. */
  private readonly heard = new Map<string, StreamPosition>();
  private listening: BusSubscription | undefined;
  /** Revision of the last heartbeat on every stream. Undefined if the next heartbeat must go to every stream. */
  private lastFullBeat: number | undefined;
  private isStopped = false;
  private publishing: Promise<void> = Promise.resolve();

  constructor(
    @Inject(BUS) private readonly bus: Bus,
    private readonly feed: CacheFeed,
    private readonly table: ResourceTable,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(ELECTOR) private readonly elector: LeaderElector,
    private readonly supervisor: LoopSupervisor,
  ) {}

  /** Starts on standby. */
  onApplicationBootstrap(): void {
    this.listen();
    this.publishing = this.elector.run((term) =>
      this.supervisor.run('the event publisher', term, (signal) => this.publish(signal)),
    );
  }

  /** The next publisher may start before the last events of this one arrive, which does no harm. */
  async beforeApplicationShutdown(): Promise<void> {
    await this.elector.stop();
    await this.publishing;
  }

  onApplicationShutdown(): void {
    this.isStopped = true;
    this.listening?.close();
  }

  /** Publishes until the signal aborts, then returns to standby. */
  private async publish(signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    this.listening?.close();
    const endFollowing = this.table.onChange(() => this.followTable());
    try {
      this.takeOver();
      for (;;) {
        await delay(this.clock, untilNextPeriod(this.clock, heartbeatMs), signal).catch(() => undefined);
        if (signal.aborted) return this.rememberPositions();
        this.beat();
      }
    } finally {
      endFollowing();
      for (const { unsubscribe } of this.streams.splice(0)) unsubscribe();
      this.nodeStreams.clear();
      if (!this.isStopped) this.listen();
    }
  }

  /** Lets this gateway resume its streams if it regains the Lease. Otherwise every informer would see a gap and request a replay. */
  private rememberPositions(): void {
    const ofNodes = [...this.nodeStreams.values()].flatMap((byNode) => [...byNode.values()]);
    this.heard.clear();
    for (const { subject, prev } of [...this.streams.map(({ stream }) => stream), ...ofNodes])
      this.heard.set(subject, { prev, rev: this.feed.revision });
  }

  private listen(): void {
    this.listening = this.bus.subscribe(everyEvent, ({ subject, payload }) => {
      if (!isEventMessage(payload) || payload.rev <= (this.heard.get(subject)?.rev ?? 0)) return;
      const { prev, rev, events } = payload;
      this.heard.set(subject, { prev: events.length > 0 || subject === idleSubject ? rev : prev, rev });
    });
  }

  /**
   * Opens all streams. Each begins with the events after the last interval received on it, if the cache still has them.
   */
  private takeOver(): void {
    this.nodeStreams.set(this.table.require(resources.pods), new Map());
    this.nodeStreams.set(this.table.require(resources.nodes), new Map());
    this.followTable();
    this.followNodes();
    for (const [resource, byNode] of this.nodeStreams) {
      // Group the cached events by node once. Searching them for each node would block the gateway until its Lease expires.
      const history = new Map<string, CacheEvent[]>();
      for (const event of resource.cache.eventsAfter(resource.cache.oldestRevision) ?? [])
        appendTo(history, nodeOf(resource, event.object.object), event);
      for (const [node, stream] of byNode) this.send(stream, this.missed(resource, stream, history.get(node) ?? []));
    }
    // Streams opened later start at the current revision.
    this.heard.clear();
    this.lastFullBeat = undefined;
    this.round.nodes = [];
  }

  /** Node agents read the views only to apply NetworkPolicies. */
  private get hasPolicies(): boolean {
    return this.table.require(resources.networkPolicies).cache.size > 0;
  }

  /** Opens a stream for each resource that is served and needed, and ends the others. */
  private followTable(): void {
    const served = new Map<string, ServedResource>();
    for (const resource of this.table.all) {
      const { group, plural, verbs } = resource.definition;
      const subject = eventSubject(group, plural);
      // All versions of a resource share one stream.
      if (verbs.includes('watch') && !served.has(subject)) served.set(subject, resource);
    }
    served.set(peersSubject, this.table.require(resources.nodes));
    if (this.hasPolicies) {
      for (const view of this.table.views)
        served.set(eventSubject(view.definition.group, view.definition.plural), view);
    }
    for (const one of [...this.streams]) {
      if (served.get(one.stream.subject) === one.resource) {
        served.delete(one.stream.subject);
        continue;
      }
      one.unsubscribe();
      this.streams.splice(this.streams.indexOf(one), 1);
      this.heard.set(one.stream.subject, { prev: one.stream.prev, rev: one.stream.prev });
    }
    for (const [subject, resource] of served) this.publishResource(resource, this.open(subject));
  }

  private publishResource(resource: ServedResource, stream: Stream): void {
    const byNode = stream.subject === peersSubject ? undefined : this.nodeStreams.get(resource);
    const isPolicies = resource === this.table.require(resources.networkPolicies);
    this.send(stream, this.missed(resource, stream));
    const unsubscribe = resource.cache.subscribe({
      onEvents: (events) => {
        // Most writes are Events, which usually have no informer. A later one begins with a list.
        const isWanted = byNode !== undefined || this.bus.hasSubscribers?.(stream.subject) !== false;
        const published = isWanted ? toEvents(resource, stream, events) : undefined;
        if (published?.length === 0) return;
        this.send(stream, published);
        if (byNode && published) this.publishToNodes(resource, published);
        if (isPolicies) this.followTable();
        // A newly elected controller waits until its informers reach the revision of its Lease. Informers of version 0.1.0 do not
        // read `idleSubject`, so send the next heartbeat on every stream.
        if (stream.subject === leaseSubject && events.some(changesHolder)) this.lastFullBeat = undefined;
      },
      // The next interval starts at the caches' current revision. Informers detect the gap and request a replay.
      onReset: () => {
        stream.prev = this.feed.revision;
        for (const node of byNode?.values() ?? []) node.prev = this.feed.revision;
        if (isPolicies) this.followTable();
      },
    });
    this.streams.push({ resource, stream, unsubscribe });
  }

  private open(subject: string): Stream {
    return { subject, prev: this.findPosition(subject).prev };
  }

  /** The revisions at which the previous publisher stopped. If they are unknown or ahead of the watch caches, returns the caches' revision. */
  private findPosition(subject: string): StreamPosition {
    const { revision } = this.feed;
    const own = this.heard.get(subject);
    const idle = [leaseSubject, nodesSubject].includes(subject) ? undefined : this.heard.get(idleSubject);
    const { prev = revision, rev = revision } = ((idle?.rev ?? 0) > (own?.rev ?? 0) ? idle : own) ?? {};
    return { prev: Math.min(prev, revision), rev: Math.min(rev, revision) };
  }

  /**
   * The events since the stream's last interval. Empty if the cache no longer has them; the next interval then leaves a gap.
   * @param ofNode for the stream of a node: all of its events that the cache has
   */
  private missed(
    resource: ServedResource,
    stream: Stream,
    ofNode?: readonly CacheEvent[],
  ): readonly SizedEvent[] | undefined {
    const { rev } = this.findPosition(stream.subject);
    if (rev < resource.cache.oldestRevision) {
      stream.prev = this.feed.revision;
      return [];
    }
    const events = ofNode?.filter(({ revision }) => revision > rev) ?? resource.cache.eventsAfter(rev) ?? [];
    return toEvents(resource, stream, events);
  }

  private beat(): void {
    const { revision, idleSince } = this.feed;
    if (this.lastFullBeat !== undefined && idleSince <= this.lastFullBeat) return this.beatIdle(this.lastFullBeat);
    this.idleBeats = 0;
    const { size } = this.table.require(resources.nodes).cache;
    const ratio = size > smallClusterNodes ? workerBeatRatio : 1;
    if (this.round.nodes.length === 0) {
      this.round = { nodes: this.followNodes(), revision };
      this.beats = 0;
    }
    for (const { stream } of this.streams) if (!workerSubjects.has(stream.subject)) this.send(stream, []);
    // One after the other, so that the broker sends them to a worker in one packet.
    if (this.beats++ % ratio === 0)
      for (const { stream } of this.streams) if (workerSubjects.has(stream.subject)) this.send(stream, []);
    const count = ratio === 1 ? Infinity : Math.min(nodesPerBeat, Math.ceil(size / ratio));
    for (const node of this.round.nodes.splice(0, count))
      for (const resource of this.nodeStreams.keys()) this.send(this.nodeStream(resource, node), []);
    if (this.round.nodes.length === 0) this.lastFullBeat = this.round.revision;
  }

  private beatIdle(since: number): void {
    // With several servers, clients also take these heartbeats as a sign that their broker is alive.
    // NESTOR_TIMEOUT_FACTOR lengthens the interval to 3 s at most, because informers of 0.2.0 assume lost events after 5 s of silence.
    const ratio = this.elector.isAlone?.() ? aloneBeatRatio : Math.min(aloneBeatRatio, scaleTimeout(1));
    if (ratio > 1 && this.idleBeats++ % ratio !== 0) return;
    const active = this.streams.filter(
      ({ stream: { subject, prev } }) => subject === leaseSubject || (subject === nodesSubject && prev > since),
    );
    const interval: EventMessage = { prev: since, rev: this.feed.revision, events: [] };
    const hasNodeReports = active.some(({ stream }) => stream.subject === nodesSubject);
    this.bus.publish(idleSubject, hasNodeReports ? { ...interval, nr: 1 } : interval);
    for (const { stream } of active) this.send(stream, []);
  }

  /** Opens the event streams of new nodes, drops the streams of deleted nodes, and returns the names of all nodes. */
  private followNodes(): string[] {
    const nodes = this.table.require(resources.nodes);
    const names = nodes.cache.range(nodes.cache.prefix).map(({ object }) => object.metadata?.name ?? '');
    for (const [resource, byNode] of this.nodeStreams) {
      for (const name of names) this.nodeStream(resource, name);
      for (const name of byNode.keys()) if (nodes.cache.get(nodes.key('', name)) === undefined) byNode.delete(name);
    }
    return names;
  }

  private nodeStream(resource: ServedResource, node: string, prev?: number): Stream {
    return getOrCreate(this.nodeStreams.get(resource)!, node, () => {
      const stream = this.open(nodeSubject(resource.definition.plural, node));
      return { ...stream, prev: prev ?? stream.prev };
    });
  }

  /** @param sized undefined if readers must request a replay */
  private send(stream: Stream, sized: readonly SizedEvent[] | undefined): void {
    const rev = this.feed.revision;
    const isLarge = sized === undefined || sized.reduce((sum, { bytes }) => sum + bytes, 0) > maximumBytes;
    // An empty interval with `prev` equal to `rev` tells readers that they missed the events before it.
    const message: EventMessage = isLarge
      ? { prev: rev, rev, events: [] }
      : { prev: stream.prev, rev, events: sized.map(({ event }) => this.trim(event)) };
    if (isLarge || sized.length > 0) stream.prev = rev;
    this.bus.publish(stream.subject, message);
  }

  /** Informers in other processes would decode `managedFields` only to drop them. A bus within one process shares whole objects. */
  private trim(event: ObjectEvent): ObjectEvent {
    const isInProcess = this.bus.hasSubscribers !== undefined;
    return isInProcess ? event : { ...event, object: withoutManagedFields(event.object) };
  }

  /** Publishes events on the streams of the nodes that they concern. */
  private publishToNodes(resource: ServedResource, events: readonly SizedEvent[]): void {
    const byNode = new Map<string, SizedEvent[]>();
    for (const sized of events) {
      const node = nodeOf(resource, sized.event.object);
      if (node === '') continue;
      appendTo(byNode, node, sized);
    }
    for (const [node, list] of byNode) {
      const stream = this.nodeStream(resource, node, (list[0]?.event.revision ?? 1) - 1);
      this.send(stream, list);
    }
  }
}

function changesHolder({ object, previous }: CacheEvent): boolean {
  const [before, after] = [previous?.object as Lease | undefined, object.object as Lease];
  return before?.spec?.holderIdentity !== after.spec?.holderIdentity;
}

function nodeOf({ definition }: ServedResource, object: ObjectEvent['object']): string {
  if (definition === resources.nodes) return object.metadata?.name ?? '';
  return (object as { spec?: { nodeName?: string } }).spec?.nodeName ?? '';
}

/** Undefined if a webhook must convert an object before. The replay that readers then request waits for it. */
function toEvents(
  resource: ServedResource,
  { subject }: Stream,
  events: readonly CacheEvent[],
): readonly SizedEvent[] | undefined {
  if (subject === peersSubject)
    return events
      .filter(concernsPeers)
      .map(toPeerEvent)
      .map((event) => ({ event, bytes: Buffer.byteLength(JSON.stringify(event)) }));
  if (!events.every(({ object }) => resource.isPrepared(object))) return undefined;
  return events.map((event) => toEvent(resource, event));
}

function toEvent(resource: ServedResource, { type, revision, object }: CacheEvent): SizedEvent {
  const shown =
    resource.strategy.conversion?.webhook === undefined ? resource.show(object.object) : resource.serve(object).object;
  const event = { type, revision, object: publishedObject(resource, shown) };
  return { event, bytes: object.value.byteLength };
}
