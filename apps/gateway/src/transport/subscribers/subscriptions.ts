import { setImmediate as nextTurn } from 'node:timers/promises';
import { type PublicSubjects } from '../../api/subscribers/public-subjects';
import { type MessageSource } from './message-source';
import { formatMessage, NatsProtocolError } from './nats-protocol';

const maximumSubscriptions = 256;
/** Counts each subject of a wildcard. */
const maximumStreams = 1024;
/** Each subscription to a subject multiplies its traffic. */
const maximumStreamsOfSubject = 4;

interface Subscription {
  readonly id: string;
  readonly pattern: string;
  readonly streams: Map<string, Stream>;
  sent: number;
  /** The subscription ends with this message. */
  lastMessage: number;
  /** The store revision at which the pattern was last expanded. The subject of a later CRD starts at this revision, so its first events are sent. */
  updatedAt: number;
}

/** The position of one subscription in the events of one subject. */
interface Stream {
  readonly subscription: Subscription;
  readonly subject: string;
  /** The revision up to which it has been sent, or at which it has begun. */
  revision: number;
  isAnnounced: boolean;
  readonly unsubscribe: () => void;
}

export interface SubscriptionsOptions {
  readonly subjects: Pick<PublicSubjects, 'find'>;
  readonly source: MessageSource;
  /** The subjects of a pattern that the subscriber may read now. */
  readonly listAllowed: (pattern: string) => readonly string[];
  /** Resolves when the connection can take more, or has ended. */
  readonly write: (parts: readonly (string | Buffer)[]) => Promise<void>;
  readonly onError: (error: unknown) => void;
}

/**
 * The subscriptions of one connection. No message waits here: a change only marks its stream as due, and the stream is read from the watch
 * cache when the connection can take more. So a slow subscriber costs no memory, and a write never waits for one.
 */
export class Subscriptions {
  private readonly byId = new Map<string, Subscription>();
  /** In the order in which they became due. */
  private readonly due = new Set<Stream>();
  private readonly streams = new Set<Stream>();
  private readonly streamsOfSubject = new Map<string, number>();
  private isSending = false;

  constructor(private readonly options: SubscriptionsOptions) {}

  /**
   * As in NATS, an ID that is in use keeps its subscription.
   * @throws NatsProtocolError beyond the limits
   */
  add(id: string, pattern: string): void {
    if (this.byId.has(id)) return;
    if (this.byId.size >= maximumSubscriptions) throw new NatsProtocolError('maximum subscriptions exceeded');
    const subscription: Subscription = {
      id,
      pattern,
      streams: new Map(),
      sent: 0,
      lastMessage: Infinity,
      updatedAt: this.options.source.revision,
    };
    this.byId.set(id, subscription);
    this.updateStreams(subscription);
  }

  /** @param afterMessages ends the subscription only when it has had so many */
  remove(id: string, afterMessages = 0): void {
    const subscription = this.byId.get(id);
    if (subscription === undefined) return;
    subscription.lastMessage = afterMessages;
    if (subscription.sent < afterMessages) return;
    for (const stream of subscription.streams.values()) this.closeStream(stream);
    this.byId.delete(id);
  }

  /**
   * Follows the changes of CRDs and roles.
   * @throws NatsProtocolError if the subscriber may no longer read one of its subjects
   */
  update(): void {
    for (const subscription of this.byId.values()) this.updateStreams(subscription);
  }

  /** Sends the current revision on each subject, like a watch bookmark, so that the subscriber can still resume after a compaction. */
  sendHeartbeats(): void {
    for (const stream of this.streams) this.markDue(stream);
  }

  close(): void {
    for (const id of this.byId.keys()) this.remove(id);
  }

  private updateStreams(subscription: Subscription): void {
    const allowed = new Set(this.options.listAllowed(subscription.pattern));
    for (const stream of subscription.streams.values()) {
      if (allowed.has(stream.subject)) continue;
      if (this.options.subjects.find(stream.subject) !== undefined)
        throw new NatsProtocolError('Authorization Violation');
      this.closeStream(stream);
    }
    for (const subject of allowed) if (!subscription.streams.has(subject)) this.openStream(subscription, subject);
    subscription.updatedAt = this.options.source.revision;
  }

  private openStream(subscription: Subscription, subject: string): void {
    const ofSubject = this.streamsOfSubject.get(subject) ?? 0;
    if (this.streams.size >= maximumStreams || ofSubject >= maximumStreamsOfSubject)
      throw new NatsProtocolError('maximum subscriptions exceeded');
    const markDue = (): void => this.markDue(stream);
    const unsubscribe = this.options.subjects.find(subject)!.cache.subscribe({ onEvents: markDue, onReset: markDue });
    const stream: Stream = {
      subscription,
      subject,
      revision: subscription.updatedAt,
      isAnnounced: false,
      unsubscribe,
    };
    subscription.streams.set(subject, stream);
    this.streams.add(stream);
    this.streamsOfSubject.set(subject, ofSubject + 1);
    markDue();
  }

  private closeStream(stream: Stream): void {
    stream.unsubscribe();
    stream.subscription.streams.delete(stream.subject);
    this.streams.delete(stream);
    this.streamsOfSubject.set(stream.subject, (this.streamsOfSubject.get(stream.subject) ?? 1) - 1);
    this.due.delete(stream);
  }

  private markDue(stream: Stream): void {
    this.due.add(stream);
    if (this.isSending) return;
    this.isSending = true;
    this.sendDue().catch(this.options.onError);
  }

  private async sendDue(): Promise<void> {
    // A stream that becomes due again is added at the end, so this loop takes the streams in turn.
    for (const stream of this.due) {
      // The write that has caused the event is answered first, and other clients are served between two messages.
      await nextTurn();
      if (this.due.delete(stream)) await this.send(stream);
    }
    this.isSending = false;
  }

  private async send(stream: Stream): Promise<void> {
    const { subjects, source, write } = this.options;
    const { subscription, subject, revision, isAnnounced } = stream;
    const resource = subjects.find(subject);
    if (resource === undefined) return;
    const { rev, hasMore, payload } = isAnnounced ? await source.next(resource, revision) : source.beginAt(revision);
    if (!this.streams.has(stream)) return;
    stream.revision = rev;
    stream.isAnnounced = true;
    if (hasMore) this.due.add(stream);
    subscription.sent++;
    if (subscription.sent >= subscription.lastMessage) this.remove(subscription.id);
    await write(formatMessage(subject, subscription.id, payload));
  }
}
