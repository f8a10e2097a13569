import { type EventMessage } from '#bus';
import { encodeJson } from '#machinery';
import { type Logger } from '#telemetry';
import { type EventHistory } from '../../api/subscribers/event-history';
import { type CacheFeed } from '../../core/cache/cache-feed';
import { type ServedResource } from '../../core/resources/served-resource';

export interface EncodedMessage {
  readonly rev: number;
  /** The cache may have further events after `rev`. */
  readonly hasMore: boolean;
  readonly payload: Buffer;
}

interface SharedMessage {
  readonly after: number;
  readonly revision: number;
  readonly encoded: Promise<EncodedMessage>;
}

/** Encodes the messages of subscribers from the watch cache. Subscribers that are at the same revision share one. */
export class MessageSource {
  private readonly latest = new WeakMap<ServedResource, SharedMessage>();

  constructor(
    private readonly feed: CacheFeed,
    private readonly history: EventHistory,
    private readonly logger: Logger,
  ) {}

  get revision(): number {
    return this.feed.revision;
  }

  /** A message without events, which announces that changes are sent from this revision on. A subscriber at an older revision must replay. */
  beginAt(revision: number): EncodedMessage {
    return encode({ prev: revision, rev: revision, events: [], more: this.revision > revision });
  }

  /** The message that follows the revision `after`. If those events cannot be read, it skips to the cache's current revision. Never rejects. */
  next(resource: ServedResource, after: number): Promise<EncodedMessage> {
    const { revision } = this;
    const shared = this.latest.get(resource);
    if (shared?.after === after && shared.revision === revision) return shared.encoded;
    const encoded = this.read(resource, after);
    this.latest.set(resource, { after, revision, encoded });
    return encoded;
  }

  private async read(resource: ServedResource, after: number): Promise<EncodedMessage> {
    try {
      const message = await this.history.readCached(resource, after);
      return message === undefined ? this.beginAt(this.revision) : encode(message);
    } catch (error) {
      // Skip these events. The subscriber notices the gap in the revisions, and its replay request over HTTP then fails with the same error.
      this.logger.warn({ err: error, resource: resource.definition.plural }, 'cannot send events to a subscriber');
      return this.beginAt(this.revision);
    }
  }
}

function encode({ prev, rev, events, more }: EventMessage): EncodedMessage {
  return { rev, hasMore: more === true, payload: Buffer.from(encodeJson({ prev, rev, events })) };
}
